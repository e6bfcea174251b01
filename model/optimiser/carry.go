package optimiser

import (
	"maps"
	"slices"
	"strconv"
	"strings"
)

// This file keeps an absent hospital's last gradient in the steps of a full-batch training, with a weight that fades.
//
// Let gᵢ(t) be the gradient of hospital i in round t, and sᵢ the last round whose sum included it. Then
//
//	fade(s, t) = 0.98^(t−s) · (s/t)²
//	hospital i sends  gᵢ(t) − fade(sᵢ, t) · gᵢ(sᵢ)
//	all step along    Y(t) = sum + fade(t−1, t) · Y(t−1)
//
// so Y has the gradients of those present, and the faded ones of those absent. The shared state holds Y, each sᵢ and the weights of
// those rounds. A hospital can recompute gᵢ(sᵢ) from them, so it has nothing to lose in a crash or a restore. Its number cannot change,
// because a study does not resume under another roster.
//
// [TakeCarriedByDistance] has another fade, which depends on how far the weights have moved.
//
// Stale updates in place of absent ones are from MIFA (Gu et al., NeurIPS 2021), and giving them less weight is from FedStale (arXiv
// 2405.04171). The fade, its constants and the recomputation are this project's. Carrying adds no secrecy: consecutive sums still
// reveal an absent hospital's gradient.
//
// The package lies outside nnet because the node names the hospital that computes, and cleans the state of a stopped training.

// Keys of the state. Studies store them, so they never change.
const (
	carryPrefix = "carried "
	keyTotal    = carryPrefix + "total"    // Y
	keyRounds   = carryPrefix + "rounds"   // sᵢ by hospital; 0 for one that has been in no sum
	keyWeights  = carryPrefix + "weights " // followed by a round

	keyHospital = "computing hospital" // never stored
)

const fadePerRound = 0.98

// fade returns the weight that a gradient of round from has in round to. Adam follows a stale gradient at its full rate wherever the
// other hospitals' patients do not resist, so the weight must fall, and faster for an early gradient, which the model soon outruns.
// The factors of successive spans multiply, which lets the total fade as a whole.
func fade(from, to int) float64 {
	return float64(Power(fadePerRound, to-from) * Power(float64(from)/float64(to), 2))
}

func keyWeightsOf(round int) string { return keyWeights + strconv.Itoa(round) }

// CarryAt returns the state from which the hospital with this number, from 1, computes its [CarriedPart].
func CarryAt(state Replicated, hospital int) Replicated {
	own := Replicated{keyHospital: {float64(hospital)}}
	maps.Copy(own, state)
	return own
}

// CarryingHospital returns the number that [CarryAt] has added, or 0.
func CarryingHospital(state Replicated) int {
	if number := state[keyHospital]; len(number) == 1 {
		return int(number[0])
	}
	return 0
}

// lastRound returns the latest round whose sum included a hospital, or 0.
func lastRound(state Replicated, hospital int) int {
	if rounds := state[keyRounds]; hospital <= len(rounds) {
		return int(rounds[hospital-1])
	}
	return 0
}

// CarriedPart returns what a hospital adds to the sum of a round, in which the model has these weights. It reports false if that depends on
// which hospital it is, and the state is not [CarryAt] one.
func CarriedPart(state Replicated, round int, weights []float64, gradientAt func(weights []float64) []float64) (part []float64, ok bool) {
	hospital := CarryingHospital(state)
	if hospital == 0 {
		return gradientAt(weights), state[keyRounds] == nil
	}
	last := lastRound(state, hospital)
	if last == 0 {
		return gradientAt(weights), true
	}

	// The earlier gradient comes first, while a cache of the latest one still has it.
	earlier := gradientAt(state[keyWeightsOf(last)])
	part = gradientAt(weights)

	faded := fade(last, round)
	if state[keyFades] != nil {
		faded = CarriedWeight(state, hospital) * fadeByDistance(state, round, weights)
	}
	for i, g := range earlier {
		part[i] -= float64(faded * g)
	}
	return part, true
}

// TakeCarried returns the state after the sum of some hospitals' parts. It must be called for every round.
func TakeCarried(state Replicated, round int, weights, sum []float64, hospitals []int) Replicated {
	return take(state, round, weights, sum, hospitals, fade(round-1, round))
}

// take is Take for a total of which the share faded remains from the round before.
func take(state Replicated, round int, weights, sum []float64, hospitals []int, faded float64) Replicated {
	total := slices.Clone(sum)
	for i, y := range state[keyTotal] {
		total[i] += float64(faded * y) // the conversion rules out a fused multiply-add, which only some processors have
	}

	rounds := make([]float64, max(len(state[keyRounds]), slices.Max(hospitals)))
	copy(rounds, state[keyRounds])
	for _, hospital := range hospitals {
		rounds[hospital-1] = float64(round)
	}

	next := maps.Clone(state)
	next[keyTotal] = total
	next[keyRounds] = rounds
	next[keyWeightsOf(round)] = weights
	for _, earlier := range state[keyRounds] {
		if !slices.Contains(rounds, earlier) {
			delete(next, keyWeightsOf(int(earlier)))
		}
	}
	return next
}

// CarriedTotal returns the total to step along, or nil if nothing is carried. Store no copy of it, because [ForgetCarried] would miss that.
func CarriedTotal(state Replicated) []float64 { return state[keyTotal] }

// IsCarrying reports whether a state carries any gradient.
func IsCarrying(state Replicated) bool {
	for key := range state {
		if isOwnKey(key) {
			return true
		}
	}
	return false
}

// ForgetCarried returns the state without the total and the earlier weights, for a training that takes no further step.
func ForgetCarried(state Replicated) Replicated {
	state = maps.Clone(state)
	maps.DeleteFunc(state, func(key string, _ []float64) bool { return isOwnKey(key) })
	return state
}

func isOwnKey(key string) bool {
	return strings.HasPrefix(key[strings.LastIndex(key, "/")+1:], carryPrefix)
}
