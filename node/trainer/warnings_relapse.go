package trainer

import (
	"math"

	"consilium/model/curve"
)

// findRelapse returns a flaw if the last model fails the comparison with a constant, which the result has passed. A model that learns
// from noise wanders, and in some round may happen to point the way of a true signal.
func (j judge) findRelapse() []curve.Flaw {
	if j.report.Chosen == j.report.Round() {
		return nil
	}

	j.kept = curve.At(j.report.Points, j.report.Round())
	hasRelapsed := j.byLoss().flaws != nil
	if j.plan.Scores { // the groups are the result's, and serve only to count the events
		auc, isKnown := j.kept.Metrics[metricAUC]
		scores := curve.Scores{AUC: curve.AUC{Estimate: auc}, Groups: j.report.Calibration, CrossEntropy: math.NaN()}
		hasRelapsed = isKnown && scores.IsUndecided()
	}
	if !hasRelapsed {
		return nil
	}

	return []curve.Flaw{{
		Summary:   "The result beats a constant, but its gain did not last until the end of the training.",
		Details:   []string{"That happens with overfitting, with too high a rate, and with labels that do not belong to their inputs."},
		HasAdvice: true,
	}}
}
