package testnet

import (
	"fmt"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/node/results"
)

// Text returns the results as `study results` prints them, and then what only a rehearsal can add. Its table comes last, where a terminal
// still shows it.
func (r *AskReport) Text(isVerbose bool) string {
	text := "\n" + strings.TrimRight(r.resultsText(isVerbose), "\n") + "\n" + r.checkText()
	if r.comparison.Rows == nil {
		text += "Counts below 5 are not shown to readers. The hospitals that take part know the totals.\n"
	}
	return text + r.runText() + r.closingTable() + paragraph(strings.Join(r.validation, "\n")) + paragraph(r.caveat)
}

// resultsText leaves out the hospitals' own curves, whose columns would not fit a terminal.
func (r *AskReport) resultsText(isVerbose bool) string {
	page := r.Results.Page
	page.Trainings = slices.Clone(page.Trainings)
	for i := range page.Trainings {
		page.Trainings[i].Own = nil
	}
	return results.Text(page, results.Reader{Findings: r.localFit, IsVerbose: isVerbose})
}

// checkText says what the hospitals saw, and whether their totals were right.
func (r *AskReport) checkText() string {
	var b strings.Builder
	if s := r.Shares; s != nil {
		steps := "of regressions, at their end"
		if s.Steps > 0 {
			steps = fmt.Sprintf("in %s of regressions", words.Count(s.Steps, "step"))
		}
		fmt.Fprintf(&b, "\nThe hospitals computed on secret shares: any %s nothing. They saw %s over all hospitals, and %s %s.\n",
			coalitionLearns(r.Threshold-1), words.Count(s.Sums, "total"), words.Count(s.Coefficients, "number"), steps)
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
	if len(r.Answers) == 1 && r.trainingSums > 0 { // the lines of progress have numbered only these
		sums := slices.DeleteFunc(slices.Clone(r.Rounds), func(round RoundResult) bool { return round.Unopened != "" })
		took = fmt.Sprintf("%s in %.1f s, of which %d %s", words.Count(len(sums), "sum"), r.Seconds, r.trainingSums,
			words.Plural(r.trainingSums, "was a training step", "were training steps"))
	}
	return fmt.Sprintf("%s.\n%s\nAgain: %s\n", took, r.Pauses.Text(), r.Replay)
}
