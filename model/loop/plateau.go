package loop

import (
	"errors"
	"slices"

	"consilium/model/curve"
)

// Plateau is PyTorch's ReduceLROnPlateau on a joint test metric, with a relative threshold. A model's metrics are summed in the round that
// trains from it, so a reduction takes effect one step later than in PyTorch.
type Plateau struct {
	Factor    float64 `toml:"factor" json:"factor"`
	Patience  int     `toml:"patience" json:"patience"`
	Threshold float64 `toml:"threshold" json:"threshold"`
	MinRate   float64 `toml:"min_rate" json:"min_rate"`
	Maximises bool    `toml:"maximises,omitempty" json:"maximises"` // mode="max"
}

func (p *Plateau) check() error {
	if p == nil || isFraction(p.Factor) && p.Patience >= 0 && isFraction(p.Threshold) && isNonNegative(p.MinRate) {
		return nil
	}
	return errors.New("factor and threshold of ReduceLROnPlateau must be below 1, and none of its settings may be negative")
}

// PlateauMetric returns which of some metrics the script's plateau follows: the loss, or with mode="max" the one that best maximises. It
// returns "" without a plateau.
func (l *Loop) PlateauMetric(metrics []string) (string, error) {
	switch rule, err := l.Rule(metrics); {
	case l.Plateau == nil || err != nil:
		return "", err
	case !l.Plateau.Maximises && !slices.Contains(metrics, "loss"):
		return "", errors.New(`ReduceLROnPlateau has no loss to follow: let measure return "loss"`)
	case !l.Plateau.Maximises:
		return "loss", nil
	case rule.Metric == "" || rule.Least:
		return "", errors.New(`ReduceLROnPlateau with mode="max" follows the metric that best= maximises: name one, as in best="auc", ` +
			`or write mode="min" to follow the loss`)
	default:
		return rule.Metric, nil
	}
}

// Indices of the numbers in the state of a plateau, which is empty before the first evaluation.
const (
	atFactor = iota // the product of all reductions
	atBest          // the best value
	atIdle          // epochs since then, or since the last reduction
	atSet           // the hospitals behind that value follow
)

// Follow returns the state after an evaluation, which stands for so many epochs and has noise of that standard error. Values over
// different sets of hospitals cannot be compared, so the first one over another set counts neither as an improvement nor as the lack of
// one. Nor does a value that misses an improvement by less than its noise.
func (p *Plateau) Follow(state []float64, e curve.Evaluation, epochs, standardError float64) []float64 {
	if len(state) < atSet {
		return curve.AppendSet([]float64{atFactor: 1, atBest: e.Value, atIdle: 0}, e.Set)
	}

	gain := float64(state[atBest]*(1-p.Threshold)) - e.Value
	if p.Maximises {
		gain = e.Value - float64(state[atBest]*(1+p.Threshold))
	}

	next := slices.Clone(state[:atSet])
	switch {
	case !slices.Equal(e.Set, curve.SetOf(state[atSet:])):
		next[atBest] = e.Value
	case gain > 0:
		next[atBest] = e.Value
		next[atIdle] = 0
	case gain > -standardError:
	case state[atIdle]+epochs <= float64(p.Patience):
		next[atIdle] += epochs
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
