package optimiser

import "math"

// Steps of L-BFGS vary in length from 1 to 10⁻⁶, so the age of a gradient says little about its error. Under [TakeCarriedByDistance] a gradient
// fades as the weights move instead, and keeps its weight while they stand still.

// Further keys of the state.
const (
	keyFades    = carryPrefix + "fades"    // by hospital: see [CarriedWeight]
	keyReturned = carryPrefix + "returned" // see [LastReturn]
)

// halvingStep is the length of a step that halves the weight of a carried gradient. It suits weights of standardised inputs.
const halvingStep = 1.5

// briefAbsence is the most rounds that a hospital may miss without its return counting as one. Otherwise frequent short outages would
// leave L-BFGS no step to learn from.
const briefAbsence = 3

// fadeByDistance returns the share of a gradient that remains after the step to the weights of a round.
func fadeByDistance(state Replicated, round int, weights []float64) float64 {
	var squares float64
	for i, earlier := range state[keyWeightsOf(round-1)] {
		squares += float64((weights[i] - earlier) * (weights[i] - earlier))
	}
	return halvingStep / (halvingStep + math.Sqrt(squares))
}

// TakeCarriedByDistance is [TakeCarried] for gradients that fade with the length of the steps. A training uses the same of the two in all its rounds.
func TakeCarriedByDistance(state Replicated, round int, weights, sum []float64, hospitals []int) Replicated {
	faded := fadeByDistance(state, round, weights)
	next := take(state, round, weights, sum, hospitals, faded)

	fades := make([]float64, len(next[keyRounds]))
	for i, earlier := range state[keyFades] {
		fades[i] = earlier * faded
	}
	for _, hospital := range hospitals {
		fades[hospital-1] = 1
		if last := lastRound(state, hospital); last == 0 || round-1-last > briefAbsence {
			next[keyReturned] = []float64{float64(round)}
		}
	}
	next[keyFades] = fades
	return next
}

// CarriedWeight returns the weight of a hospital's last gradient in the total of [TakeCarriedByDistance]: 1 if it was in the latest sum, and 0 if it
// has been in none.
func CarriedWeight(state Replicated, hospital int) float64 {
	if fades := state[keyFades]; hospital <= len(fades) {
		return fades[hospital-1]
	}
	return 0
}

// LastReturn returns the latest round in which the total of [TakeCarriedByDistance] has jumped, because a hospital was in its first sum or came
// back from more than a brief absence.
func LastReturn(state Replicated) int {
	if round := state[keyReturned]; round != nil {
		return int(round[0])
	}
	return 0
}
