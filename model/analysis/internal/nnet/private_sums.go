package nnet

import (
	"consilium/model/analysis/internal/engine"
	"consilium/model/privacy"
	"consilium/model/table"
)

// Training takes the sums of a network with differential privacy, in place of [Network.Step]. It is a [Fitting] or a [Private]. Every
// number in its state is a function of noisy sums.
type Training interface {
	// Next describes the sum after a state, which does not depend on any hospital's patients.
	Next(state engine.State) (NoisySum, error)
	// Add returns a hospital's words without their noise, for a round that is revealed only if its set has surplus more hospitals than the
	// smallest. The seed draws any batch.
	Add(state engine.State, usable *table.Table, seed [32]byte, surplus int) []int64
	// Take returns the state after a noisy sum, to which so many helpers without patients have added only noise.
	Take(state engine.State, sum []int64, helpers int) (engine.State, error)
	// Size returns about the length of the longest sum, and the largest magnitude of a hospital's word with its noise, at any surplus.
	Size() (length int, limit int64)
}

// NoisySum describes a sum of a [Training].
type NoisySum struct {
	Length  int // in words; 0 at the end
	Number  int // from 1, among the sums that the training is charged for
	LastSet int // the number of hospitals in the sum before it, or 0 if that is unknown

	Cost        float64 // its ρ; 0 under DP-SGD, whose sampled steps are charged together
	HasOwnNoise bool    // its words have passed a noisy threshold, and further noise would destroy them

	Gives        string // what it is for, or ""
	Preparations int    // if Gives is set and it comes before the first gradient, the number of such sums
}

// Calibrate chooses the training of a network that was read with differential privacy, and finds its noise. The settings give ε, δ and
// the number of noises.
func (n Network) Calibrate(s privacy.Settings, hospitals int) (Training, *privacy.SGD, error) {
	if n.Adaptive != nil {
		t, err := n.newFitting(s, hospitals)
		return t, t.mechanism, err
	}
	p, err := n.newPrivate(s, hospitals)
	return p, p.mechanism, err
}

// federation has what both trainings need in order to agree on who was in a sum, and on its scale.
type federation struct {
	hospitals int
	mechanism *privacy.SGD // calibrated for the smallest set
}

// withSurplus returns the mechanism of a round that has the noise of surplus more hospitals than the study is sure of. Its words are
// finer, so that the same noise weighs less.
func (f federation) withSurplus(surplus int) *privacy.SGD {
	raised := *f.mechanism
	raised.Noises += surplus
	return &raised
}

// presenceWord returns the first word of a hospital's vector: presenceUnit·(1 + (hospitals+1)·(1+surplus)). In units, the sum over c
// hospitals has the two digits c and c·(1+surplus) in base hospitals+1. The protocol makes both public anyway.
func (f federation) presenceWord(surplus int) int64 {
	return f.presenceUnit() * int64(1+(f.hospitals+1)*(1+surplus))
}

// presenceUnit is more than twice the largest noise of all hospitals together, so that rounding to it removes the noise.
func (f federation) presenceUnit() int64 { return 2*privacy.Most*int64(f.hospitals) + 2 }

// presenceLimit returns the largest presence word, with its noise.
func (f federation) presenceLimit() int64 { return f.presenceWord(f.hospitals) + privacy.Most }

// attendance checks that a sum has the length that is due, and decodes its first word.
func (f federation) attendance(sum []int64, length int) (hospitals, surplus int, err error) {
	if length == 0 || len(sum) != length {
		return 0, 0, engine.ErrBadSum
	}

	units := (sum[0] + f.presenceUnit()/2) / f.presenceUnit()
	count := units % int64(f.hospitals+1)
	levels := units / int64(f.hospitals+1)
	if count < 1 || levels < count || levels > count*count || levels%count != 0 { // the surplus is below the count
		return 0, 0, engine.ErrBadSum
	}
	return int(count), int(levels/count) - 1, nil
}

// withLastSet returns a state that notes the size of a sum's set, and the study's guarantee.
func (f federation) withLastSet(state engine.State, hospitals int) engine.State {
	return state.With(keyLastSet, float64(hospitals)).With(keyEpsilon, f.mechanism.Epsilon, f.mechanism.Delta)
}

func (f federation) lastSet(state engine.State) int {
	return max(0, min(int(state.Scalar(keyLastSet)), f.hospitals))
}

// appendEncoded appends the words of a sum. A finer scale has a higher limit than the training's, and saturating brings two sums no
// further apart.
func appendEncoded(words []int64, scale privacy.Scale, sum []float64, limit int64) []int64 {
	most := limit - privacy.Most
	for _, word := range scale.Encode(sum) {
		words = append(words, max(-most, min(most, word)))
	}
	return words
}
