package curve

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"sort"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/stat"

	"consilium/internal/base/words"
)

// This file compares the joint model with one that a hospital has trained alone, on that hospital's test patients, or on all its
// patients if the training has held nobody back.

// crossValidatedMargin is what the interval of a stored difference has to clear if release 0.18.0 has found it without test patients. It
// cross-validated the hospital's own model, which thus learned from fewer patients.
const crossValidatedMargin = 0.04

// LeastGain is the smallest difference of two AUCs that matters.
const LeastGain = 0.01

// Scored is a classifier's evaluation on one hospital's test examples. It has patients' values, and is never stored.
type Scored struct {
	Question int // its number in the study, from 1
	Point
	Scores, Labels []float64 // log-odds and outcomes by example; nil unless the outcome is binary
	IsDependent    bool      // some patient has several examples
	IsLeftOut      bool      // the model has learned from these examples, and each is scored as if left out
	Events         *Events   // of a survival model
}

// Events counts one hospital's events up to a time, and those that a survival model expects. It never leaves the hospital.
type Events struct {
	Observed int     `json:"observed"`
	Expected float64 `json:"expected"`
	Until    float64 `json:"until"`
}

// Comparison describes the result beside [Own.Alone], for a binary outcome. It never leaves the hospital.
type Comparison struct {
	// AUC is the result's, and Difference is that minus the AUC of the hospital's own model. With fewer than minOfEachLabel events or
	// non-events these fields are zero, and Own.Alone has no AUC.
	AUC        float64    `json:"auc,omitzero"`
	Difference float64    `json:"difference,omitzero"`
	Interval   [2]float64 `json:"conf.int,omitzero"`   // 95 %, of Difference; zero if Dependent is set
	Dependent  bool       `json:"dependent,omitempty"` // some patient has several test examples
	LeftOut    bool       `json:"left_out,omitempty"`  // see Scored.IsLeftOut, which holds for both models

	// Observed counts the events among those examples, and Expected adds up the risks that the result gives them.
	Observed int     `json:"observed,omitzero"`
	Expected float64 `json:"expected,omitzero"`
}

// Compare returns the figures of both models, for [Report.SetAlone].
func Compare(joint, alone Scored) Own {
	own := Own{Points: []Point{joint.Point}, Alone: maps.Clone(alone.Metrics), Events: joint.Events}
	if alone.Scarcer < minOfEachLabel {
		delete(own.Alone, "concordance")
	}
	if len(joint.Labels) == 0 || !slices.Equal(joint.Labels, alone.Labels) {
		return own
	}

	own.Comparison = &Comparison{Observed: int(floats.Sum(joint.Labels)), LeftOut: alone.IsLeftOut}
	for _, score := range joint.Scores {
		own.Comparison.Expected += 1 / (1 + math.Exp(-score))
	}
	if len(joint.AUC) == 0 || len(alone.AUC) == 0 || min(joint.AUC[0].Events, joint.AUC[0].Others) < minOfEachLabel {
		return own
	}

	c := own.Comparison
	own.Alone["auc"] = alone.AUC[0].Estimate
	c.AUC = joint.AUC[0].Estimate
	c.Difference = c.AUC - own.Alone["auc"]
	if c.Dependent = joint.IsDependent; !c.Dependent {
		variance := delongVariance(joint.Scores, alone.Scores, joint.Labels)
		if c.LeftOut { // each patient has moved every other's score, which doubles the variance where there is no signal
			variance *= 2
		}
		margin := z95 * math.Sqrt(variance)
		c.Interval = [2]float64{c.Difference - margin, c.Difference + margin}
	}
	return own
}

// delongVariance estimates the variance of the difference between the AUCs of two scores of the same examples (DeLong, DeLong and
// Clarke-Pearson, Biometrics 1988). For each label, it adds the squared standard error of the mean difference in placements.
func delongVariance(a, b, labels []float64) (variance float64) {
	for _, label := range []float64{0, 1} {
		differences := concordances(a, labels, label)
		floats.Sub(differences, concordances(b, labels, label))
		floats.Scale(1/float64(len(labels)-len(differences)), differences)
		variance += stat.Variance(differences, nil) / float64(len(differences))
	}
	return max(variance, 0)
}

// concordances counts, for each example with a label, the examples with the other label that score lower. Ties count half.
func concordances(scores, labels []float64, label float64) (counts []float64) {
	var others []float64
	for i, score := range scores {
		if labels[i] == label {
			counts = append(counts, score)
		} else {
			others = append(others, score)
		}
	}

	slices.Sort(others)
	for i, score := range counts {
		below := sort.SearchFloat64s(others, score)
		upTo := sort.Search(len(others), func(j int) bool { return others[j] > score })
		counts[i] = float64(below+upTo) / 2
	}
	return counts
}

// comparison returns that of this hospital, or nil.
func (r Report) comparison() *Comparison {
	if len(r.Own) != 1 {
		return nil
	}
	return r.Own[0].Comparison
}

// ComparesAUCs reports whether [Report.Benefit] is about a binary outcome.
func (r Report) ComparesAUCs() bool { return r.comparison() != nil }

// Benefit says whether joining has helped this hospital, and begins with a plain answer. It returns nil unless the hospital has trained a
// question's network alone.
func (r Report) Benefit() []string {
	c := r.comparison()
	if c == nil {
		return r.compareErrors()
	}
	if r.Estimated == nil {
		return append(r.describeComparison(c, "test patients"),
			fmt.Sprintf("The joint model expects %.1f events among the test patients of %s, where %d were observed.",
				c.Expected, words.Name(r.Own[0].Hospital), c.Observed))
	}

	sentences := append(r.describeComparison(c, "patients"), fmt.Sprintf("The joint model expects %.1f events at %s, where %d were observed.",
		c.Expected, words.Name(r.Own[0].Hospital), c.Observed))

	fewer := min(c.Observed, At(r.Own[0].Points, r.Chosen).Tested-c.Observed)
	tolerance := EventTolerance(float64(max(fewer, minOfEachLabel)))
	if fault := Miscalibration(c.Expected, float64(c.Observed), tolerance); fault != "" {
		sentences = append(sentences, "Its risks are "+fault+" here, which is usual where hospitals differ, so recalibrate it before use.")
	}
	return sentences
}

// These formats begin with the hospital's name.
const (
	mayHaveHelped    = "Joining may have helped %s, but the gain is not certain."
	mayNotHaveHelped = "Joining may not have helped %s: its own model is ahead here."
	noDifference     = "Joining has made no clear difference to %s."
)

// bothFigures compares the joint model's value of a metric at this hospital with that of the hospital's own model.
func (r Report) bothFigures(label, joint, alone string) string {
	if r.isBrief {
		return fmt.Sprintf("Here the joint model has %s of %s, against %s alone.", label, joint, alone)
	}
	return fmt.Sprintf("At %s the joint model has %s of %s, and a model of %[1]s's patients alone has %[4]s.",
		words.Name(r.Own[0].Hospital), label, joint, alone)
}

func (r Report) describeComparison(c *Comparison, patients string) []string {
	own := r.Own[0]
	name := words.Name(own.Hospital)
	if _, hasAUC := own.Alone["auc"]; !hasAUC {
		return []string{
			fmt.Sprintf("%s has too few %s to tell whether joining has helped.", name, patients),
			r.bothFigures("a loss", Format(At(own.Points, r.Chosen).Metrics, "loss"), Format(own.Alone, "loss")),
			"Lower is better. There is no AUC, since under five " + patients + " here have the event, or lack it.",
		}
	}

	figures := r.bothFigures("an AUC", formatValue(c.AUC), Format(own.Alone, "auc"))
	if r.isBrief {
		return []string{fmt.Sprintf(r.verdict(c), name), figures}
	}
	rounded := func(x float64) float64 { return math.Round(1000*x)/1000 + 0 } // the sum turns −0 into 0
	difference := rounded(rounded(c.AUC) - rounded(own.Alone["auc"]))         // of the figures as they are printed
	gain := fmt.Sprintf("The gain is %.3f (95 %% interval %.3f to %.3f).", difference, rounded(c.Interval[0]), rounded(c.Interval[1]))
	if c.Dependent {
		gain = fmt.Sprintf("The gain of %.3f has no interval, because some patients have several rows.", difference)
	}
	return []string{fmt.Sprintf(r.verdict(c), name), figures, gain}
}

// verdict returns the plain answer to whether joining has helped, as a format for the hospital's name.
func (r Report) verdict(c *Comparison) string {
	least := 0.0005 // a smaller limit is printed as 0
	if r.Estimated != nil && !c.LeftOut {
		least += crossValidatedMargin
	}

	// A hospital can always guess, so what its own model lacks of an AUC of 0.5 is no gain.
	belowChance := max(0, 0.5-(c.AUC-c.Difference))

	switch {
	case math.Abs(c.Difference) < LeastGain:
		return noDifference
	case c.Interval[0]-belowChance >= least:
		return "Joining has helped %s."
	case c.Interval[1] <= -least:
		return "Joining has not helped %s: its own model is better here."
	case c.Difference > 0:
		return mayHaveHelped
	}
	return mayNotHaveHelped
}

// LeastRelativeGain is the smallest part by which two losses or squared errors must differ to matter.
const LeastRelativeGain = 0.02

// compareErrors is Benefit for a number or several classes. It has no interval.
func (r Report) compareErrors() []string {
	if len(r.Own) != 1 || r.Question == 0 {
		return nil
	}
	if slices.Contains(r.Estimated, "concordance") && r.Own[0].Alone != nil {
		return r.compareConcordances()
	}
	own, name := r.Own[0], words.Name(r.Own[0].Hospital)
	metric, label := "loss", "a loss"
	if _, isNumber := own.Alone["mse"]; isNumber {
		metric, label = "mse", "a mean squared error"
	}
	joint := At(own.Points, r.Chosen).Metrics
	ratio := joint[metric] / own.Alone[metric]
	if !(ratio > 0 && ratio <= math.MaxFloat64) {
		return nil
	}

	verdict := noDifference
	if ratio < 1-LeastRelativeGain {
		verdict = mayHaveHelped
	} else if ratio > 1+LeastRelativeGain {
		verdict = mayNotHaveHelped
	}
	figures := r.bothFigures(label, Format(joint, metric), Format(own.Alone, metric))
	return []string{fmt.Sprintf(verdict, name), figures, "Lower is better."}
}

// aucRow returns the row of a table of figures that has the AUCs of a comparison, or nil.
func (r Report) aucRow(round int) []string {
	c := r.comparison()
	if c == nil || round != r.Chosen {
		return nil
	}

	here := none
	if _, hasAUC := r.Own[0].Alone["auc"]; hasAUC {
		here = formatValue(c.AUC)
	}
	return []string{"AUC", Format(r.Final, "auc"), here, Format(r.Own[0].Alone, "auc")}
}
