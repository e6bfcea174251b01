package nnet

import (
	"context"
	"math"

	"gonum.org/v1/gonum/floats"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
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

// Among so few rows that it costs little, a network that is trained alone gets several starts.
const (
	aloneStarts    = 3
	maxRestartRows = 5000
)

// AloneStarts returns the networks with which one hospital's gain is measured, given its number of rows. The best of them counts.
//
// With hidden layers and few patients, L-BFGS crosses long plateaus, on which the loss seems settled. That rule saves a federation its
// rounds, but here it would flatter the joint model. So only the patience ends these trainings.
func (n Network) AloneStarts(rows int) (starts []Network) {
	if n = n.Baseline(); !n.usesLBFGS || n.shape.Hidden == nil || n.Test == 0 {
		return []Network{n}
	}

	n.fixesRounds = true
	for ; n.restarts == 0 || n.restarts < aloneStarts && rows <= maxRestartRows; n.restarts++ {
		starts = append(starts, n)
	}
	return starts
}

// TrainAlone is trainBaseline for the best of AloneStarts.
func (n Network) TrainAlone(ctx context.Context, usable *table.Table) (best engine.State) {
	starts := n.AloneStarts(usable.Rows)
	if len(starts) == 1 {
		return starts[0].trainBaseline(ctx, usable)
	}

	least := math.Inf(1)
	for _, n := range starts {
		state := n.trainBaseline(ctx, usable)
		if state[fit.KeyWeights] == nil || n.refusal(state) != "" {
			continue
		}
		if loss := n.metrics(state, n.chosenRecord(state).evaluation)[metricLoss]; loss < least {
			best, least = state, loss
		}
	}
	return best
}

// ScoreAlone trains on one hospital's patients, and returns ScoreChosen of that network.
func (n Network) ScoreAlone(ctx context.Context, usable *table.Table) curve.Scored {
	if n.Adaptive != nil {
		return n.forComparison(n.scoreInTheClear(ctx, []*table.Table{usable}, nil), usable)
	}
	return n.Baseline().ScoreChosen(n.TrainAlone(ctx, usable), usable)
}

// ScoreChosen evaluates the chosen weights on one hospital's test patients, or with adaptive = TRUE on all its patients. It returns the
// zero value without either.
func (n Network) ScoreChosen(state engine.State, usable *table.Table) curve.Scored {
	if n.Adaptive != nil {
		s := n.scoreAdaptive(state, []*table.Table{usable})
		scored := n.forComparison(s, usable)
		scored.Events = n.countEvents(state, s, usable)
		return scored
	}

	point, _ := n.EvaluateHere(n.AtChosen(state), usable)
	scored := curve.Scored{Point: point}
	if point.Tested > 0 && n.Classifies() && n.classes() == nil {
		test := n.testSet(usable)
		scored.Scores, scored.Labels = n.predict(state, test)
		scored.IsDependent = test.CountPatients(nil) < test.Rows
	}
	return scored
}
