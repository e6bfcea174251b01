package curve

import (
	"fmt"
	"math"
	"slices"
	"strings"
)

// z95 is the number of standard errors in half a 95 % interval.
var z95 = math.Sqrt2 * math.Erfinv(0.95)

// AUC describes the precision of the chosen model's area under the ROC curve, over the test examples of all hospitals. Hospitals cannot
// pool single scores, so it is computed from counts in bins of scores. Bounds covers the error of that binning, and Interval both that
// and the sampling error.
type AUC struct {
	Metric   string  `json:"metric"`
	Estimate float64 `json:"estimate"`
	// Bounds contain the AUC of the pooled test examples. They are zero where the estimate is within 0.01 of it.
	Bounds [2]float64 `json:"bounds,omitzero"`
	// Interval is the 95 % confidence interval. It is zero if Dependent is set, and for the networks of releases up to 0.4.0.
	Interval  [2]float64 `json:"conf.int,omitzero"`
	Widened   bool       `json:"widened,omitempty"`   // sampling alone would give a narrower interval
	Dependent bool       `json:"dependent,omitempty"` // some patient has several test examples
}

// NoisyAUC returns an AUC that was estimated from a histogram of the training examples' scores, whose counts have noise of some standard
// deviation. That adds to the sampling variance. The interval is lengthened upwards because wide bins understate an AUC, and downwards
// because the choice of features overstates it. The constants were chosen in simulations.
func NoisyAUC(estimate, events, others, noise float64) AUC {
	const noiseWeight, overstated, understated = 0.7, 0.01, 0.03

	ofNoise := noise * math.Sqrt(noiseWeight*(1/(events*events)+1/(others*others)))
	margin := z95 * math.Hypot(standardErrorOfAUC(estimate, events, others), ofNoise)
	return AUC{Metric: "auc", Estimate: estimate, Interval: [2]float64{max(0, estimate-margin-overstated), min(1, estimate+margin+understated)}}
}

func (a AUC) name() string {
	if a.Metric == "auc" {
		return "AUC"
	}
	return "AUC " + a.Metric
}

// DescribeBounds returns a sentence on the bounds.
func (a AUC) DescribeBounds() string {
	return fmt.Sprintf("Worst-case bounds: scores are grouped, so the exact %s of this sample is between %.2f and %.2f.",
		a.name(), a.Bounds[0], a.Bounds[1])
}

// hidesBounds reports whether a terminal shows only an AUC's confidence interval.
func (a AUC) hidesBounds() bool {
	return a.Bounds != [2]float64{} && a.Interval != [2]float64{}
}

// forTerminal returns the report without its Details.
func (r Report) forTerminal() Report {
	r.onTerminal = true
	r.AUC = slices.Clone(r.AUC)
	for i, a := range r.AUC {
		if a.hidesBounds() {
			r.AUC[i].Bounds = [2]float64{}
		}
	}
	return r
}

// Details returns what the Text of some reports leaves to --verbose.
func Details(reports []Report) (text string) {
	for _, r := range reports {
		for _, a := range r.AUC {
			if a.hidesBounds() {
				text += a.DescribeBounds() + "\n"
			}
		}
		if r.belowAnswer && r.Other != nil {
			text += r.otherText() + strings.Join(r.describeOther(), "\n") + "\n"
		}
		for _, sentence := range r.cutoffRules() {
			text += sentence + "\n"
		}
	}
	return printable(text)
}

// aucCautions returns the bounds and the confidence interval of each joint AUC.
func (r Report) aucCautions() (sentences []string) {
	for _, a := range r.AUC {
		name := a.name()
		if a.Bounds != [2]float64{} {
			sentences = append(sentences, a.DescribeBounds())
		}

		if a.Interval != [2]float64{} {
			sentences = append(sentences, fmt.Sprintf("Confidence interval, for new patients: the %s of %.2f has the 95 %% interval %.2f to %.2f.",
				name, a.Estimate, a.Interval[0], a.Interval[1]))
		}
		if a.Widened {
			sentences = append(sentences, "That interval is widened to allow for the grouping of the scores.")
		}
		if a.Dependent {
			sentences = append(sentences, "The "+name+" has no 95 % interval.",
				"There are more test examples than test patients, so the examples are not independent.")
		}
	}
	return sentences
}
