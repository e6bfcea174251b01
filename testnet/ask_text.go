package testnet

import (
	"fmt"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/node/results"
)

// Text returns the results as `study results` prints them, with what only a rehearsal can add. The table of a model comes first, and
// stands in place of the hospitals' own figures unless isVerbose is set.
func (r *AskReport) Text(isVerbose bool) string {
	text := paragraph(r.resultsText(isVerbose))
	if r.Comparison != nil {
		text = "\n" + r.Comparison.Text(isVerbose) + "\n" + strings.TrimPrefix(text, "\n")
	}
	if !isVerbose && r.poorOptimum != "" {
		text += r.poorOptimum + "\n"
	}
	if r.validation != nil {
		text += strings.Join(r.validation, "\n") + "\n"
	}

	if r.Caveat == "" || isVerbose {
		text += "\n"
	}
	text += r.checkText() + r.Pauses.Text()
	if r.Caveat == "" {
		text += "Counts below 5 are not shown to readers. The hospitals that take part know the totals.\n"
	} else {
		text += r.Caveat + "\n"
	}
	if isVerbose {
		text += r.runText()
	}
	return text
}

// resultsText leaves out the hospitals' own curves, whose columns would not fit a terminal.
func (r *AskReport) resultsText(isVerbose bool) string {
	page := r.Results.Page
	page.Trainings = slices.Clone(page.Trainings)
	for i := range page.Trainings {
		page.Trainings[i].Own = nil
	}
	return results.Text(page, results.Reader{
		Findings: r.localFit, IsVerbose: isVerbose, IsBrief: !isVerbose && r.Caveat != "", HasFigures: r.Comparison != nil,
	})
}

// checkText says what the hospitals saw, and whether their totals were right.
func (r *AskReport) checkText() string {
	s := r.Shares
	if s == nil { // any other sum has failed the run
		return "Every sum equals the one computed in the clear.\n"
	}

	steps := "of regressions, at their end"
	if s.Steps > 0 {
		steps = fmt.Sprintf("in %s of regressions", words.Count(s.Steps, "step"))
	}
	return fmt.Sprintf("The hospitals computed on secret shares: any %s nothing. They saw %s over all hospitals, and %s %s.\n",
		coalitionLearns(r.Threshold-1), words.Count(s.Sums, "total"), words.Count(s.Coefficients, "number"), steps)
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
	return fmt.Sprintf("%s.\nAgain: %s\n", took, r.Replay)
}
