package nnet

import (
	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/stat"

	"consilium/internal/base/curve"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/table"
)

// EvaluatePooled evaluates the chosen weights on the test patients of several hospitals. It adds the exact AUC or R², which are no means
// over hospitals. It reports false without weights or test patients.
func (n Network) EvaluatePooled(state engine.State, usable []*table.Table) (curve.Point, bool) {
	if state[fit.KeyWeights] == nil || n.Test == 0 {
		return curve.Point{}, false
	}

	all := scored{evaluation: make([]float64, evalLength)}
	for _, rows := range usable {
		s := n.score(state, n.chosen(state), n.testSet(rows))
		all.scores = append(all.scores, s.scores...)
		all.outcomes = append(all.outcomes, s.outcomes...)
		floats.Add(all.evaluation, s.evaluation)
	}

	metrics := n.metrics(state, all.evaluation)
	if n.Linear {
		metrics["r.squared"] = stat.RSquaredFrom(all.scores, all.outcomes, nil)
	} else if n.hasPlainOutcome() {
		for _, auc := range curve.MeasureAUC("auc", all.scores, all.outcomes, 0) {
			metrics[auc.Metric] = auc.Estimate
		}
	}
	return curve.Point{Round: int(n.chosenRecord(state).round), Metrics: metrics, Tested: len(all.outcomes)}, len(all.outcomes) > 0
}
