package curve

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"consilium/internal/base/words"
)

// Cutoff describes the rule that calls a test example positive if its score is above one of the groups of scores. Its figures follow
// from the groups' counts alone, and are exact unless those have noise.
type Cutoff struct {
	Metric string `json:"metric,omitempty"` // the AUC of its outcome, if there are several
	Group  int    `json:"group"`            // the highest that counts as negative, from 1
	// Risk is the predicted probability at the upper border of that group. It is 0 if the study has not stored the borders.
	Risk        float64 `json:"risk,omitempty"`
	Sensitivity float64 `json:"sensitivity"`
	Specificity float64 `json:"specificity"`
	PPV         float64 `json:"ppv"`
	NPV         float64 `json:"npv"`
}

// Cutoffs returns a cutoff between any two neighbouring groups, none of which may be empty. borders has the log-odds at which each group
// but the last ends, or is nil.
func Cutoffs(groups []Group, borders []float64) (all []Cutoff) {
	var events, others float64
	for _, g := range groups {
		events += float64(g.Events)
		others += float64(g.Examples - g.Events)
	}
	if events <= 0 || others <= 0 {
		return nil
	}

	var falseNegatives, trueNegatives float64
	for i, g := range groups[:len(groups)-1] {
		falseNegatives += float64(g.Events)
		trueNegatives += float64(g.Examples - g.Events)
		truePositives := events - falseNegatives
		falsePositives := others - trueNegatives

		c := Cutoff{
			Group:       i + 1,
			Sensitivity: truePositives / events,
			Specificity: trueNegatives / others,
			PPV:         truePositives / max(truePositives+falsePositives, 1),
			NPV:         trueNegatives / max(trueNegatives+falseNegatives, 1),
		}
		if i < len(borders) {
			c.Risk = 1 / (1 + math.Exp(-borders[i]))
		}
		all = append(all, c)
	}
	return all
}

// cutoffTable returns nil for a report without cutoffs.
func (r Report) cutoffTable() *table {
	if len(r.Cutoffs) == 0 {
		return nil
	}

	t := &table{
		Caption: "If a predicted risk above a threshold counts as positive",
		Head:    []string{"sensitivity", "specificity", "positive predictive value", "negative predictive value"},
	}
	if r.Estimated != nil {
		t.Caption += " (estimates through noise)"
	}
	for _, c := range r.Cutoffs {
		name := fmt.Sprint("above group ", c.Group)
		if c.Risk > 0 {
			name = "above " + formatRisk(c.Risk)
		}
		if c.Metric != "" {
			name = "outcome " + outcomeOf(c.Metric) + " " + name
		}
		t.Rows = append(t.Rows, []string{name, percent(c.Sensitivity), percent(c.Specificity), percent(c.PPV), percent(c.NPV)})
	}
	return t
}

// formatRisk writes a percentage with one decimal, or with as many as give its distance from 0 or 100 two digits.
func formatRisk(risk float64) string {
	distance := max(100*min(risk, 1-risk), 1e-6)
	return fmt.Sprintf("%.*f %%", max(1, 1-int(math.Floor(math.Log10(distance)))), 100*risk)
}

// outcomeOf returns the number in the name of one of several AUCs.
func outcomeOf(metric string) string { return strings.TrimPrefix(metric, "auc_") }

// cutoffCautions explains why an outcome with an AUC has no cutoffs.
func (r Report) cutoffCautions() []string {
	var outcomes []string
	for _, a := range r.AUC {
		if a.Metric != "auc" && !slices.ContainsFunc(r.Cutoffs, func(c Cutoff) bool { return c.Metric == a.Metric }) {
			outcomes = append(outcomes, outcomeOf(a.Metric))
		}
	}
	if r.ScoreGroups != 1 && outcomes == nil {
		return nil
	}

	missing := "There is no table of sensitivity and specificity"
	if outcomes != nil {
		missing += " for " + words.Plural(len(outcomes), "outcome ", "outcomes ") + words.And(outcomes)
	}
	return []string{missing + ". The disclosure rules need more test examples of each outcome on both sides of a threshold."}
}

// cutoffRules follows cutoffCautions on a page, and with --verbose.
func (r Report) cutoffRules() []string {
	if r.cutoffCautions() == nil || r.onTerminal {
		return nil
	}
	return []string{
		"The disclosure rules ask for 10 examples with the outcome, and 10 without, in each group.",
		"These must come from three hospitals or more, and the hospital with the most does not count towards the 10.",
	}
}

// Deciles are those of the standard normal distribution. Standardised scores are binned at them, and a group is a run of such bins.
var Deciles = []float64{-1.2816, -0.8416, -0.5244, -0.2533, 0, 0.2533, 0.5244, 0.8416, 1.2816}

// Border returns the score at which one of the first nine bins ends, numbered from 0, with the same bits on every processor.
func Border(mean, sd float64, bin int) float64 { return mean + float64(sd*Deciles[bin]) }
