package loop

import (
	"errors"
	"slices"

	"consilium/model/curve"
)

// Plateau is PyTorch's ReduceLROnPlateau on the joint test loss, with a relative threshold. A model's loss is summed in the round that
// trains from it, so a reduction takes effect one step later than in PyTorch.
type Plateau struct {
	Factor    float64 `toml:"factor" json:"factor"`
	Patience  int     `toml:"patience" json:"patience"`
	Threshold float64 `toml:"threshold" json:"threshold"`
	MinRate   float64 `toml:"min_rate" json:"min_rate"`
}

func (p *Plateau) check() error {
	if p == nil || isFraction(p.Factor) && p.Patience >= 0 && isFraction(p.Threshold) && isNonNegative(p.MinRate) {
		return nil
	}
	return errors.New("factor and threshold of ReduceLROnPlateau must be below 1, and none of its settings may be negative")
}

// Indices of the numbers in the state of a plateau, which is empty before the first evaluation.
const (
	atFactor = iota // the product of all reductions
	atBest          // the least loss
	atIdle          // evaluations since then, or since the last reduction
	atSet           // the hospitals behind that loss follow
)

// Follow returns the state after an evaluation. Losses over different sets of hospitals cannot be compared, so the first one over
// another set counts neither as an improvement nor as the lack of one.
func (p *Plateau) Follow(state []float64, e curve.Evaluation) []float64 {
	if len(state) < atSet {
		return curve.AppendSet([]float64{atFactor: 1, atBest: e.Value, atIdle: 0}, e.Set)
	}

	next := slices.Clone(state[:atSet])
	switch {
	case !slices.Equal(e.Set, curve.SetOf(state[atSet:])):
		next[atBest] = e.Value
	case e.Value < state[atBest]*(1-p.Threshold):
		next[atBest] = e.Value
		next[atIdle] = 0
	case state[atIdle] < float64(p.Patience):
		next[atIdle]++
	default:
		next[atFactor] *= p.Factor
		next[atIdle] = 0
	}
	return curve.AppendSet(next, e.Set)
}

// Reduce returns what a state leaves of a learning rate. p may be nil.
func (p *Plateau) Reduce(state []float64, rate float64) float64 {
	if p == nil || len(state) < atSet {
		return rate
	}
	return max(float64(rate*state[atFactor]), min(rate, p.MinRate))
}
