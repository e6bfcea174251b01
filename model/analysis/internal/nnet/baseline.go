package nnet

import (
	"context"

	"gonum.org/v1/gonum/floats"

	"consilium/model/analysis/internal/engine"
	"consilium/model/table"
)

// Baseline returns the network for a training in the clear. Nothing is revealed there, so few patients may train many weights.
func (n Network) Baseline() Network {
	n.IsBaseline = true
	n.Simplifies = false
	return n
}

// trainBaseline returns the state after the last evaluation of a training on these tables, or nil if a sum is unusable.
func (n Network) trainBaseline(ctx context.Context, usable ...*table.Table) engine.State {
	n = n.Baseline().Cached(usable...)

	state := engine.State{}
	for n.phase(state) <= phaseEvaluate {
		step := n.Step(state)
		sum := make([]float64, step.Len)
		for _, rows := range usable {
			floats.Add(sum, step.Local(rows))
		}

		var err error
		if state, err = step.Apply(state, sum); err != nil || ctx.Err() != nil {
			return nil
		}
	}
	return state
}

// AccuracyAlone trains on one hospital's patients, and returns the accuracy of the chosen network on its test patients.
func (n Network) AccuracyAlone(ctx context.Context, usable *table.Table) (share float64, ok bool) {
	if n.Adaptive != nil { // it has no test patients
		return 0, false
	}
	return n.Baseline().Accuracy(n.trainBaseline(ctx, usable), usable)
}
