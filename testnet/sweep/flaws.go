package sweep

import (
	"strings"

	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/curve"
	"consilium/node/rounds"
)

// flawCautions returns what the results of a study with this final state would say of a useless, unjudged or refused model, in the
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
		if why := l.refusal(known); why != "" {
			cautions = append(cautions, "the figures of the model leave these runs out, because "+words.Printable(why))
		}
		if _, isExact := l.works[0].(rounds.Questions); isExact && !l.LiftsRules && l.ask.BreaksRule(known) {
			cautions = append(cautions, "the disclosure rules have refused a question, as they would in a study. To sweep without them, "+
				"add --lift-rules, or lift_rules = true in a manifest")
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

// refusal returns why a finished study has no model of the network that is scored, or "" if it has one or trains none.
func (q *Questions) refusal(known analysis.Known) string {
	if q.network < 0 {
		return ""
	}
	return q.ask[q.network].Answer(q.ask.Of(known, q.network))[0].Refused
}
