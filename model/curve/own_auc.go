package curve

import (
	"fmt"
	"math"
	"slices"

	"gonum.org/v1/gonum/floats"
)

// A joint AUC also counts pairs of patients from different hospitals. A model that merely recognises a hospital with many ill patients
// therefore has a good one, and one hospital's swapped labels hardly lower it. So each hospital judges the model on its own patients.

// minOfEachLabel is the number of events, and of non-events, that the normal approximation of an AUC needs.
const minOfEachLabel = 5

// OwnAUC is a model's AUC on one hospital's test examples. It never leaves that hospital.
type OwnAUC struct {
	Metric   string  `json:"metric"`
	Estimate float64 `json:"estimate"`
	// Events and Others count the examples with and without the outcome. Where patients have several, both are scaled down so that they
	// add up to the patients.
	Events float64 `json:"events"`
	Others float64 `json:"others"`
}

// MeasureAUC returns the AUC of scores whose labels are 0 or 1, or nothing if they lack either. patients is 0 if unknown.
func MeasureAUC(metric string, scores, labels []float64, patients int) []OwnAUC {
	if !slices.Contains(labels, 0) || !slices.Contains(labels, 1) || slices.ContainsFunc(scores, math.IsNaN) {
		return nil
	}

	concordant := concordances(scores, labels, 1)
	events := float64(len(concordant))
	others := float64(len(labels)) - events
	independent := 1.0
	if patients > 0 {
		independent = min(float64(patients)/(events+others), 1)
	}
	return []OwnAUC{{metric, floats.Sum(concordant) / (events * others), independent * events, independent * others}}
}

// JudgeOwn adds a remark for each hospital at which the result's AUC is clearly below the joint one, and not clearly above 0.5.
func (r *Report) JudgeOwn() {
	if r.End != Finished && r.End != Early {
		return
	}

	for _, own := range r.Own {
		for _, here := range At(own.Points, r.Chosen).AUC {
			at := slices.IndexFunc(r.AUC, func(joint AUC) bool { return joint.Metric == here.Metric })
			if at >= 0 && here.fallsShortOf(r.AUC[at].Estimate, len(r.AUC)) {
				r.Remarks = append(r.Remarks, Remark{own.Hospital, here.describeShortfall(r.AUC[at].Estimate)})
			}
		}
	}
}

// fallsShortOf tests one of so many outcomes, among which the level is divided (Bonferroni).
func (a OwnAUC) fallsShortOf(joint float64, outcomes int) bool {
	const level = 0.01  // one-sided, of a hospital that is like the others
	const minGap = 0.05 // a large hospital can show a difference that does not matter

	if min(a.Events, a.Others) < minOfEachLabel {
		return false
	}
	z := math.Sqrt2 * math.Erfinv(1-2*level/float64(outcomes))
	isBelowJoint := a.Estimate < joint-max(z*standardErrorOfAUC(joint, a.Events, a.Others), minGap)
	return isBelowJoint && a.Estimate < 0.5+a.marginOfChance()
}

// marginOfChance returns how far guessing can stray from 0.5: two standard errors.
func (a OwnAUC) marginOfChance() float64 { return 2 * standardErrorOfAUC(0.5, a.Events, a.Others) }

func (a OwnAUC) describeShortfall(joint float64) string {
	text := fmt.Sprintf("The result's %s here is %.2f, clearly below the joint %.2f. ", a.Metric, a.Estimate, joint)
	if a.Estimate < 0.5-a.marginOfChance() {
		return text + "That is worse than guessing, so check whether this hospital codes the outcome the other way round."
	}
	return text + "That is not clearly above 0.5, which guessing reaches. The model may only recognise the hospitals, or this " +
		"hospital's data may differ."
}
