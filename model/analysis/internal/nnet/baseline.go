package nnet

import (
	"context"

	"gonum.org/v1/gonum/floats"

	"consilium/model/analysis/internal/engine"
	"consilium/model/curve"
	"consilium/model/table"
)

// Baseline returns the network for a training in the clear. Nothing is revealed there, so few patients may train many weights.
func (n Network) Baseline() Network {
	n.IsBaseline = true
	n.Simplifies = false
	return n
}

// trainBaseline returns the state after the last evaluation of a training on these tables, or nil if the method is retired or a
// sum is unusable.
func (n Network) trainBaseline(ctx context.Context, usable ...*table.Table) engine.State {
	if n.Retired != nil {
		return nil
	}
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

// ScoreAlone trains on one hospital's patients, and returns ScoreChosen of that network.
func (n Network) ScoreAlone(ctx context.Context, usable *table.Table) curve.Scored {
	if n.Adaptive != nil { // it has no test patients
		return curve.Scored{}
	}
	return n.Baseline().ScoreChosen(n.trainBaseline(ctx, usable), usable)
}

// ScoreChosen evaluates the chosen weights on one hospital's test patients. It returns the zero value without either.
func (n Network) ScoreChosen(state engine.State, usable *table.Table) curve.Scored {
	point, _ := n.EvaluateHere(n.AtChosen(state), usable)
	scored := curve.Scored{Point: point}
	if point.Tested > 0 && n.Classifies() && n.classes() == nil {
		test := n.testSet(usable)
		scored.Scores, scored.Labels = n.predict(state, test)
		scored.IsDependent = test.CountPatients(nil) < test.Rows
	}
	return scored
}
