package nnet

import (
	"context"
	"math"
	"slices"

	"gonum.org/v1/gonum/blas/blas64"
	"gonum.org/v1/gonum/floats"

	"consilium/model/analysis/internal/adaptive"
	"consilium/model/analysis/internal/engine"
	"consilium/model/curve"
	"consilium/model/table"
)

// A network with adaptive = TRUE holds nobody back. So whoever has some of its patients scores each as if left out, by taking that
// patient's influence out of the model. A model that is fitted in the clear is scored in the same way. None of this is summed or sent.

// adaptiveScored has a model's scores of some rows, and their metrics. The zero value stands for no model, or no rows.
type adaptiveScored struct {
	scored
	point curve.Point
}

// EvaluateInTheClear fits the model to some tables without noise, and is then EvaluatePooled on these and on others.
func (n Network) EvaluateInTheClear(ctx context.Context, learned, others []*table.Table) (curve.Point, bool) {
	return n.describeAdaptive(n.scoreInTheClear(ctx, learned, others))
}

func (n Network) describeAdaptive(s adaptiveScored) (curve.Point, bool) {
	if s.point.Tested == 0 {
		return curve.Point{}, false
	}
	pooled, isTested := n.describePooled(s.point.Round, s.point.Metrics, s.scored)
	pooled.Examples = s.point.Examples
	return pooled, isTested
}

// scoreAdaptive scores the latest model of a study on the tables from which it learns.
func (n Network) scoreAdaptive(state engine.State, learned []*table.Table) adaptiveScored {
	if n.adaptiveRefusal(state) != "" {
		return adaptiveScored{}
	}
	f, _ := n.loadFit(state) // its error is a refusal

	s := n.scoreFit(state, f, learned, nil)
	s.point.Round = int(state.Scalar(keyRound)) - 1
	return s
}

// scoreInTheClear returns the zero value if ctx ends, or if the tables are too small for a model of a number.
func (n Network) scoreInTheClear(ctx context.Context, learned, others []*table.Table) adaptiveScored {
	if n.Retired != nil || !slices.ContainsFunc(learned, func(rows *table.Table) bool { return rows.Rows > 0 }) {
		return adaptiveScored{}
	}
	f, isDone := n.Adaptive.FitInTheClear(ctx, learned...)
	if !isDone || f.Refusal != adaptive.NotRefused && n.Linear {
		return adaptiveScored{}
	}
	return n.scoreFit(nil, f, learned, others)
}

// scoreFit scores the rows from which a fit has learned, and then others. A classifier that is refused, as for lack of any event, knows
// only the count of its classes.
func (n Network) scoreFit(state engine.State, f adaptive.Fit, learned, others []*table.Table) (s adaptiveScored) {
	unit := 1.0 // of the network's scores
	if n.Linear {
		_, unit = f.OutcomeScale()
	}

	var predicted []float64
	examples := 0
	s.evaluation = make([]float64, evalLength)
	for i, rows := range slices.Concat(learned, others) {
		hasLearned, isConstant := i < len(learned), f.Refusal != adaptive.NotRefused
		scores := f.ConstantScores(rows.Rows)
		if !isConstant {
			scores = n.adaptiveScores(state, f, rows)
		}
		predicted = append(predicted, scores.Data...)

		if hasLearned {
			examples += rows.Rows
		}
		if hasLearned && !isConstant {
			floats.AddScaled(scores.Data, unit, slices.Concat(f.OwnInfluence(rows)...))
		}
		s.add(n.evaluated(scores, rows))
	}
	if len(s.outcomes) == 0 {
		return adaptiveScored{}
	}

	if n.isBinary() || n.time != nil {
		keepTies(s.scores, predicted)
	}
	if n.time != nil {
		n.scoreSurvival(s.scored, slices.Concat(learned, others))
	}

	s.point = n.describeScored(s.scored)
	s.point.Examples = examples
	if n.Linear { // its unit is the spread that a model has learned, so two models' losses do not compare
		delete(s.point.Metrics, metricLoss)
	}
	return s
}

// adaptiveScores returns the outputs of a fit's model for some rows.
func (n Network) adaptiveScores(state engine.State, f adaptive.Fit, rows *table.Table) blas64.General {
	network := n.adaptiveModel(state, f).Network
	return network.Perceptron().Scores(network.Weights, f.Design(rows).X)
}

// evaluated returns the scores of some rows with their evaluation, and overwrites them.
func (n Network) evaluated(scores blas64.General, rows *table.Table) scored {
	kept, outcomes := slices.Clone(scores.Data), rows.Columns[n.Outcome.Name]
	return scored{kept, outcomes, n.evaluateScores(scores, outcomes, rows)}
}

func (n Network) describeScored(s scored) curve.Point {
	p := curve.Point{Metrics: map[string]float64{metricLoss: s.evaluation[evalLoss] / s.evaluation[evalPatients]}, Tested: len(s.outcomes)}
	if judged := s.evaluation[evalDenominator]; judged > 0 { // survival times without an event have no pair
		p.Metrics[n.metricNames()[1]] = s.evaluation[evalNumerator] / judged
	}
	return p
}

// keepTies gives rows with the same prediction the mean of their scores. Without a patient's own influence, every event would otherwise
// rank below its equals, and a model of a few categories would seem worse than guessing.
func keepTies(scores, predicted []float64) {
	equals := map[float64][]int{}
	for row, x := range predicted {
		key := math.Round(1e9 * x) // the last bits of a matrix product can depend on the row's position
		equals[key] = append(equals[key], row)
	}

	for _, rows := range equals {
		mean := 0.0
		for _, row := range rows {
			mean += scores[row] / float64(len(rows))
		}
		for _, row := range rows {
			scores[row] = mean
		}
	}
}

// countEvents compares the events among some scored rows with those that a survival model expects, as far as its baseline reaches.
func (n Network) countEvents(state engine.State, s adaptiveScored, usable *table.Table) *curve.Events {
	if n.time == nil || s.point.Tested == 0 {
		return nil
	}
	f, _ := n.loadFit(state) // it has scored the rows
	baseline := n.adaptiveModel(state, f).Baseline
	if len(baseline.Times) == 0 {
		return nil
	}

	events := &curve.Events{Until: baseline.Times[len(baseline.Times)-1]}
	for row, time := range usable.Columns[n.time.Name] {
		events.Expected += baseline.Cumulative(min(time, events.Until)) * math.Exp(s.scores[row])
		if time <= events.Until {
			events.Observed += int(s.outcomes[row])
		}
	}
	return events
}

// forComparison completes the scores of all usable rows for [curve.Compare].
func (n Network) forComparison(s adaptiveScored, usable *table.Table) curve.Scored {
	point := s.point
	point.Examples = 0 // in a hospital's own curve they are those of a round
	if n.time != nil {
		point.Scarcer = int(floats.Sum(s.outcomes))
	}
	if point.Tested == 0 || !n.isBinary() {
		return curve.Scored{Point: point}
	}

	patients := usable.CountPatients(nil)
	point.AUC = curve.MeasureAUC("auc", s.scores, s.outcomes, patients)
	return curve.Scored{Point: point, Scores: s.scores, Labels: s.outcomes, IsDependent: patients < usable.Rows, IsLeftOut: true}
}
