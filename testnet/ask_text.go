package testnet

import (
	"fmt"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/curve"
	"consilium/model/report"
	"consilium/model/table"
)

// Text returns the answers for people.
func (r *AskReport) Text(d *table.Dictionary) string {
	if r.endsWithModel {
		return r.modelText(d)
	}

	var b strings.Builder
	for i, answer := range r.Answers {
		fmt.Fprintf(&b, "\n%s", curve.Annotate(report.Text(answer, d), i+1, r.Training))
	}
	for _, training := range r.Training {
		for _, line := range slices.Concat(training.Unjudged, training.RemarkCautions()) {
			fmt.Fprintf(&b, "\nQuestion %d. %s\n", training.Question, line)
		}
	}

	b.WriteString(r.withLocalFit(""))
	b.WriteString(r.checkText())
	b.WriteString("Counts below 5 are not shown to readers. The hospitals that take part know the totals.\n")
	return b.String() + "\n" + r.runText() + paragraph(r.caveat)
}

// checkText says what the hospitals saw, and whether their totals were right.
func (r *AskReport) checkText() string {
	var b strings.Builder
	if s := r.Shares; s != nil {
		steps := "of regressions, at their end"
		if s.Steps > 0 {
			steps = fmt.Sprintf("in %s of regressions", words.Count(s.Steps, "step"))
		}
		fmt.Fprintf(
			&b,
			"\nThe hospitals computed on secret shares: any %s nothing. They saw %s over all hospitals, and %s %s.\n",
			coalitionLearns(
				r.Threshold-1,
			),
			words.Count(s.Sums, "total"),
			words.Count(s.Coefficients, "number"),
			steps,
		)
	} else if r.Noise {
		fmt.Fprintf(&b, "\nCheck: all totals are those of the hospitals' numbers with their noise. The largest difference is %d.\n",
			r.AggregateError)
	} else {
		fmt.Fprintf(&b, "\nCheck: all totals are exact. The largest difference from the plain totals is %d.\n", r.AggregateError)
	}
	return b.String()
}

// runText says how long the run took, and how to repeat it.
func (r *AskReport) runText() string {
	rounds := len(r.Rounds)
	if r.Shares != nil {
		rounds = r.Shares.Rounds
	}

	took := fmt.Sprintf("%s in %.1f s", words.Count(rounds, "round"), r.Seconds)
	if r.endsWithModel && r.trainingSums > 0 { // the lines of progress have numbered only these
		sums := slices.DeleteFunc(slices.Clone(r.Rounds), func(round RoundResult) bool { return round.Unopened != "" })
		took = fmt.Sprintf("%s in %.1f s, of which %d %s", words.Count(len(sums), "sum"), r.Seconds, r.trainingSums,
			words.Plural(r.trainingSums, "was a training step", "were training steps"))
	}
	return fmt.Sprintf("%s.\n%s\nAgain: %s\n", took, r.Pauses.Text(), r.Replay)
}
