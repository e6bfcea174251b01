package nnet

import (
	"cmp"
	"context"
	"math"
	"slices"

	"gonum.org/v1/gonum/blas/blas64"
	"gonum.org/v1/gonum/floats"

	"consilium/model"
	"consilium/model/analysis/internal/adaptive"
	"consilium/model/analysis/internal/engine"
	"consilium/model/curve"
	"consilium/model/neural"
	"consilium/model/table"
)

// A network with adaptive = TRUE holds nobody back. So whoever has some of its patients scores each as if left out: by taking that
// patient's influence out of the joint model, and by cross-validation for a model of their own. None of this is summed or sent.

const folds = 5

// EvaluateAdaptive is EvaluatePooled for adaptive = TRUE, on all rows of the tables. If the model has learned from them, it must be
// finished, and each patient's own influence is taken out of that patient's score.
func (n Network) EvaluateAdaptive(state engine.State, usable []*table.Table, hasLearned bool) (curve.Point, bool) {
	all, point := n.scoreAdaptive(state, usable, hasLearned)
	if point.Tested == 0 {
		return curve.Point{}, false
	}
	return n.describePooled(point.Round, point.Metrics, all)
}

// scoreAdaptive returns the scores for EvaluateAdaptive, and their metrics. It returns zero values without a model or without rows.
func (n Network) scoreAdaptive(state engine.State, usable []*table.Table, hasLearned bool) (all scored, _ curve.Point) {
	f, _ := n.loadFit(state) // its error is a refusal
	if n.adaptiveRefusal(state) != "" || hasLearned && !f.Done() {
		return scored{}, curve.Point{}
	}
	unit := 1.0 // of the network's scores
	if n.Linear {
		_, unit = f.OutcomeScale()
	}

	var predicted []float64
	all.evaluation = make([]float64, evalLength)
	for _, rows := range usable {
		scores := n.adaptiveScores(state, f, rows)
		predicted = append(predicted, scores.Data...)
		if hasLearned {
			floats.AddScaled(scores.Data, unit, slices.Concat(f.OwnInfluence(rows)...))
		}
		all.add(n.evaluated(scores, rows))
	}
	if len(all.outcomes) == 0 {
		return scored{}, curve.Point{}
	}

	if n.isBinary() {
		keepTies(all.scores, predicted)
	}
	point := n.describeScored(all)
	point.Round = int(state.Scalar(keyRound)) - 1
	point.Metrics[metricLoss] /= unit * unit // the loss of a number has the unit of its spread
	return all, point
}

// adaptiveScores returns the outputs of a fit's model for some rows.
func (n Network) adaptiveScores(state engine.State, f adaptive.Fit, rows *table.Table) blas64.General {
	network := n.adaptiveModel(state, f).Network
	return network.Perceptron().Scores(network.Weights, f.Design(rows).X)
}

// evaluated returns the scores of some rows with their evaluation, and overwrites them.
func (n Network) evaluated(scores blas64.General, rows *table.Table) scored {
	kept, outcomes := slices.Clone(scores.Data), rows.Columns[n.Outcome.Name]
	return scored{kept, outcomes, n.evaluateScores(scores, outcomes, nil)}
}

func (n Network) describeScored(s scored) curve.Point {
	rows := s.evaluation[evalPatients]
	metrics := map[string]float64{metricLoss: s.evaluation[evalLoss] / rows, n.metricNames()[1]: s.evaluation[evalNumerator] / rows}
	return curve.Point{Metrics: metrics, Tested: len(s.outcomes)}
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

// crossValidate scores each of a hospital's rows by the same method without noise, fitted to the folds that lack its patient. It returns
// zero values if ctx ends, or if the table is too small for a model of a number.
func (n Network) crossValidate(ctx context.Context, usable *table.Table) (scored, curve.Point) {
	if usable.Rows == 0 || n.Retired != nil {
		return scored{}, curve.Point{}
	}

	fold := n.assignFolds(usable)
	all := model.NewMatrix(usable.Rows, max(1, len(n.classes())))
	for k := range slices.Max(fold) + 1 {
		f, isDone := n.Adaptive.FitInTheClear(ctx, usable.Select(func(row int) bool { return fold[row] != k }))
		isRefused := f.Refusal != adaptive.NotRefused // as when the other folds have no event
		if !isDone || isRefused && n.Linear {
			return scored{}, curve.Point{}
		}

		test := usable.Select(func(row int) bool { return fold[row] == k })
		scores := f.ConstantScores(test.Rows).Data
		if !isRefused {
			scores = n.adaptiveScores(nil, f, test).Data
		}
		for row := range usable.Rows {
			if fold[row] == k {
				scores = scores[copy(neural.Row(all, row), scores):]
			}
		}
	}

	s := n.evaluated(all, usable)
	point := n.describeScored(s)
	if n.Linear { // its unit is the spread that a model has learned
		delete(point.Metrics, metricLoss)
	}
	return s, point
}

// assignFolds returns the fold of each row. It deals the patients in the order of their first outcomes, so that the folds are alike.
func (n Network) assignFolds(usable *table.Table) []int {
	outcomes := usable.Columns[n.Outcome.Name]
	patients := engine.RowsByPatient(usable)
	slices.SortStableFunc(patients, func(a, b []int) int { return cmp.Compare(outcomes[a[0]], outcomes[b[0]]) })

	fold := make([]int, usable.Rows)
	for i, rows := range patients {
		for _, row := range rows {
			fold[row] = i % folds
		}
	}
	return fold
}

// forComparison completes the scores of all usable rows for [curve.Compare].
func (n Network) forComparison(s scored, point curve.Point, usable *table.Table) curve.Scored {
	if point.Tested == 0 || !n.isBinary() {
		return curve.Scored{Point: point}
	}

	patients := usable.CountPatients(nil)
	point.AUC = curve.MeasureAUC("auc", s.scores, s.outcomes, patients)
	return curve.Scored{Point: point, Scores: s.scores, Labels: s.outcomes, IsDependent: patients < usable.Rows}
}
