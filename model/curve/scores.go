package curve

import (
	"fmt"
	"math"
)

// A model of a binary outcome is judged by its scores and labels. The loss that it was trained by may have class weights or smoothed
// labels, or may be the very thing that is wrong.

// Scores has the joint figures of a model's scores.
type Scores struct {
	AUC          AUC
	Groups       []Group  // behind the AUC
	CrossEntropy float64  // NaN if it was not summed
	Advice       []string // for wrong risks, from a caller that knows their likely cause; nil gives the usual causes in a program
}

// TooFewExamples follows NotCompared for scores that are undecided.
const TooFewExamples = "Its AUC is not clearly above 0.5, and the test examples are too few to show a weak signal."

// Judge returns a flaw if the model has learned nothing, or if it ranks the test examples but gives them wrong risks.
func (s Scores) Judge() []Flaw {
	const maxCalibrationError = 0.1

	isNoBetter := s.constant().relativeGain(s.CrossEntropy) <= tie
	if !s.ranks() {
		if isNoBetter {
			return s.AUC.flaw()
		}
		return s.AUC.Judge()
	}

	if gap, noise := calibrationError(s.Groups); s.CrossEntropy >= s.constant().Loss || gap-noise > maxCalibrationError {
		return s.wrongRisks(gap)
	}
	return nil
}

// IsUndecided reports whether neither the AUC nor the cross-entropy is clearly better than a constant's.
func (s Scores) IsUndecided() bool {
	constant := s.constant()
	return !s.ranks() && !(constant.relativeGain(s.CrossEntropy) >= constant.minGain())
}

// ranks reports whether the AUC is clearly above 0.5: by enough standard errors to allow for the choice of the best of many rounds, and
// by more than its rounding.
func (s Scores) ranks() bool {
	const minErrors, minExcess = 2.5, 0.02
	events, others := s.counts()
	return s.AUC.Estimate >= 0.5+max(minErrors*standardErrorOfAUC(0.5, events, others), minExcess)
}

func (s Scores) counts() (events, others float64) {
	for _, g := range s.Groups {
		events += float64(g.Events)
		others += float64(g.Examples - g.Events)
	}
	return events, others
}

func (s Scores) constant() Constant {
	events, others := s.counts()
	return ConstantOfClasses([]float64{others, events}, 0)
}

// calibrationError returns the mean distance between the predicted and the observed risk of a group, weighted by the groups' sizes,
// and the mean standard error of the observed risks.
func calibrationError(groups []Group) (gap, noise float64) {
	total := 0.0
	for _, g := range groups {
		n := float64(g.Examples)
		observed := float64(g.Events) / n
		gap += n * math.Abs(g.Predicted-observed)
		noise += math.Sqrt(n * observed * (1 - observed))
		total += n
	}
	return gap / total, noise / total
}

func (s Scores) wrongRisks(gap float64) []Flaw {
	events, others := s.counts()
	observed := events / (events + others)
	predicted := 0.0
	for _, g := range s.Groups {
		predicted += g.Predicted * float64(g.Examples) / (events + others)
	}

	advice := s.Advice
	if advice == nil {
		advice = []string{
			"Check the rate, and that the loss suits the model's last layer.",
			"Wrong risks are expected with class weights or oversampling, and then call for recalibration.",
		}
	}

	return []Flaw{{
		Summary: "The result ranks patients by their risk, but the risks themselves are wrong.",
		Details: append([]string{
			fmt.Sprintf("It predicts %s on average, and %s of the test examples have the outcome.", percent(predicted), percent(observed)),
			fmt.Sprintf("In the groups of scores, the risks are off by %.1f percentage points on average.", 100*gap),
		}, advice...),
		HasAdvice: true,
	}}
}

// standardErrorOfAUC is that of Hanley and McNeil (1982), for a true AUC and so many independent examples with and without the outcome.
// At 0.5 it is that of the Mann-Whitney test.
func standardErrorOfAUC(auc, events, others float64) float64 {
	// Their variance has a larger term for the examples without the outcome. A model may as well spread those with it, so the larger
	// term goes to the smaller group.
	smaller := auc/(2-auc) - auc*auc
	larger := 2*auc*auc/(1+auc) - auc*auc
	return math.Sqrt((auc*(1-auc) + (min(events, others)-1)*smaller + (max(events, others)-1)*larger) / (events * others))
}
