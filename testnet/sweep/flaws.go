package sweep

import (
	"strings"

	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/curve"
	"consilium/node/rounds"
)

// flawCautions returns what the results of a study with this final state would say of a useless or unjudged model, in the
// form of Run.Cautions. A state that cannot be read has none, and Learner.Result reports it.
func flawCautions(learner Learner, state []byte) (cautions []string) {
	var reports []curve.Report
	switch l := learner.(type) {
	case *Program:
		report, _ := l.Plan.Report(state)
		reports = append(reports, report)
	case *Questions:
		var known analysis.Known
		if known.UnmarshalBinary(state) != nil {
			return nil
		}
		for _, training := range l.ask.Trainings(known) {
			report, _ := training.Report()
			reports = append(reports, report)
		}
	}

	for _, report := range reports {
		for _, flaw := range report.Flaws {
			cautions = words.Add(cautions, asCaution(flaw.Summary))
		}
		for _, line := range report.Unjudged {
			cautions = words.Add(cautions, asCaution(line))
		}
	}
	return cautions
}

// asCaution lets a sentence follow a colon.
func asCaution(sentence string) string {
	return words.Printable(strings.ToLower(sentence[:1]) + strings.TrimSuffix(sentence[1:], "."))
}

// isWarning reports whether a caution is a sign of a fault. That a model was not judged is not.
func isWarning(caution string) bool {
	return !strings.HasPrefix(caution, asCaution(curve.NotCompared))
}

// headingOf returns the word that introduces a caution.
func headingOf(caution string) string {
	if isWarning(caution) {
		return "Warning"
	}
	return "Note"
}

// refusal returns why a study with this final state has no answer to an exact question, or no model of the network that is scored, or "".
// isByRule tells the disclosure rules from causes that depend on the seed, such as a training that diverges.
func refusal(learner Learner, state []byte) (why string, isByRule bool) {
	var known analysis.Known
	q, asks := learner.(*Questions)
	if !asks || known.UnmarshalBinary(state) != nil { // Learner.Result reports that
		return "", false
	}

	_, isExact := q.works[0].(rounds.Questions)
	for i, question := range q.ask {
		if why == "" && (isExact || i == q.network) {
			why = words.Printable(question.Answer(q.ask.Of(known, i))[0].Refused)
		}
	}
	return why, isExact && !q.LiftsRules && q.ask.BreaksRule(known)
}
