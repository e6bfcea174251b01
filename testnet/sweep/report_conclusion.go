package sweep

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/node/trainer"
)

// conclusion returns the paragraphs with which a report begins: what each variant shows, and what limits that. It states figures and
// no cause, since a few seeds can differ by chance. The report must have a run.
func (r *Report) conclusion() (paragraphs []string) {
	metric := ""
	if metrics := r.metrics(); len(metrics) > 0 {
		metric = metrics[0]
	}

	if slices.ContainsFunc(r.runs, func(run *Run) bool { return slices.Contains(run.Setting.Warnings, trainer.SameExamples) }) {
		paragraphs = append(paragraphs, trainer.SameExamples)
	}

	for _, choice := range r.choices() {
		paragraph := strings.Join(r.of(choice).findings(metric), " ")
		if r.compares() {
			paragraph = words.Capital(choice.String()) + ": " + paragraph
		}
		paragraphs = append(paragraphs, paragraph)
	}

	if caveats := r.caveats(); caveats != nil {
		paragraphs = append(paragraphs, strings.Join(caveats, " "))
	}
	return paragraphs
}

// findings compares the lowest and the highest rate at which a run has finished, and counts the runs that its figures leave out.
// The report must have a single variant. The metric is empty if the sweep scores no model.
func (r *Report) findings(metric string) []string {
	var usable []group
	var omissions []string
	for _, away := range slices.Sorted(slices.Values(r.sweptRates())) {
		g := r.at(away)
		if len(g.sample(seconds)) > 0 {
			usable = append(usable, g)
		}
		omissions = append(omissions, g.omissions(metric)...)
	}

	if len(usable) == 0 {
		return []string{"No run finished."}
	}
	low, high := usable[0], usable[len(usable)-1]
	return slices.Concat(high.describeTime(low), high.describeMetric(low, metric), omissions)
}

// describeTime says how long a group's study waits and takes, beside the group of the lowest rate, which may be the same. Some run has
// finished in each. A short study that has waited for all sees far fewer absences than its rate, so the real share follows.
func (g group) describeTime(low group) (sentences []string) {
	text := fmt.Sprintf("At %s absence, the median run ", percent(g.away))
	if g.hasOnlyGivenAbsences() {
		text = "With the given absences, the median run "
	}
	if wait := g.sample(startSeconds).quantile(0.5); wait > 0 {
		text += fmt.Sprintf("waits %s for all hospitals, and then ", words.Duration(wait))
	}

	duration, before := words.Duration(g.medianSeconds()), words.Duration(low.medianSeconds())
	switch text += "takes " + duration; {
	case g.away == low.away:
	case duration == before:
		text += ", as at " + percent(low.away)
	default:
		text += fmt.Sprintf(" instead of %s at %s", before, percent(low.away))
	}

	if g.away > 0 || g.hasOnlyGivenAbsences() {
		text += "; the real absence meanwhile is " + formatShares(g.sample((*Run).awayShare))
	}

	sentences = []string{text + "."}
	if g.away != low.away && low.hasOnlyGivenAbsences() {
		sentences = append(sentences, "The runs at 0 % have absences too.")
	}
	return sentences
}

// describeMetric is like describeTime. It returns nil unless both groups have the metric.
func (g group) describeMetric(low group, metric string) []string {
	before, after := low.sample(overall(metric)), g.sample(overall(metric))
	if len(before) == 0 || len(after) == 0 {
		return nil
	}

	from, to := formatScore(before.mean()), formatScore(after.mean())
	change := fmt.Sprintf("rises from %s to %s", from, to)
	switch {
	case g.away == low.away:
		change = "is " + to
	case from == to:
		change = "stays at " + to
	case after.mean() < before.mean():
		change = fmt.Sprintf("falls from %s to %s", from, to)
	}
	if from != to && math.Abs(after.mean()-before.mean()) < max(before.sd(), after.sd()) {
		change += ", within the variation between seeds"
	}
	return []string{fmt.Sprintf("The mean %s %s.", metric, change)}
}

// omissions returns the sentences on a group's runs that lack a duration or the metric. These tend to be the worst runs, so the
// figures of the others would mislead on their own.
func (g group) omissions(metric string) (sentences []string) {
	where := "At " + percent(g.away)
	if g.hasOnlyGivenAbsences() {
		where = "With the given absences alone"
	}

	finished := len(g.sample(seconds))
	switch {
	case finished == 0:
		return []string{fmt.Sprintf("%s, no run finished.", where)}
	case finished < len(g.runs):
		sentences = append(sentences, fmt.Sprintf("%s, only %d of %d runs finished, and the figures leave out the rest.", where, finished, len(g.runs)))
	}

	if unscored := finished - len(g.sample(overall(metric))); metric != "" && unscored > 0 {
		sentences = append(sentences, fmt.Sprintf("%s, the %s is missing for %s.", where, metric, words.Count(unscored, "finished run")))
	}
	return sentences
}

// caveats returns the sentences that qualify the findings of all variants.
func (r *Report) caveats() (sentences []string) {
	if r.Done < r.Planned {
		sentences = append(sentences, fmt.Sprintf("These are %d of %d runs: other shards have the rest.", r.Done, r.Planned))
	}
	if len(r.runs) == len(r.groups()) {
		sentences = append(sentences, "Each result comes from a single run, and another seed may change it.")
	}
	hasOtherScheme := func(run *Run) bool { return run.choice.Scheme != r.runs[0].choice.Scheme }
	if len(r.metrics()) > 0 && slices.ContainsFunc(r.runs, hasOtherScheme) {
		sentences = append(sentences, "All schemes add exactly, but their timing can change which hospitals are in a sum.")
	}

	trained := group{runs: r.runs}.sample(func(run *Run) float64 { return float64(run.trainingRounds()) })
	if len(trained) > 0 && slices.Min(trained) < slices.Max(trained) {
		sentences = append(sentences, fmt.Sprintf("The trainings stopped after %.0f to %.0f rounds, so a short duration may mean an early stop.",
			slices.Min(trained), slices.Max(trained)))
	}

	warned := 0
	for _, run := range r.runs {
		if slices.ContainsFunc(run.Cautions, isWarning) {
			warned++
		}
	}
	if warned > 0 {
		sentences = append(sentences, fmt.Sprintf("There is a warning below for %d of %s.", warned, words.Count(len(r.runs), "run")))
	}
	return sentences
}

// hasOnlyGivenAbsences reports whether hospitals are away although the swept rate is 0: by a fault, a pattern, a trace or a rate of
// their own.
func (g group) hasOnlyGivenAbsences() bool {
	return g.away == 0 && slices.ContainsFunc(g.runs, func(run *Run) bool { return !run.hasNoAbsence() })
}

func (g group) medianSeconds() float64 { return g.sample(seconds).quantile(0.5) }

// formatScore writes one value of a metric with the digits that the table gives its mean.
func formatScore(value float64) string { return formatMetric(sample{value}) }
