package sweep

import (
	"strings"

	"consilium/internal/base/curve"
	"consilium/internal/base/words"
	"consilium/model/analysis"
)

// flawCautions returns the warnings of a useless or refused model that the results of a study with this final state would have, in the
// form of Run.Cautions. A state that cannot be read has none, and Learner.Result reports it.
func flawCautions(learner Learner, state []byte) (cautions []string) {
	var flaws []curve.Flaw
	switch l := learner.(type) {
	case *Program:
		report, _ := l.Plan.Report(state)
		flaws = report.Flaws
	case *Questions:
		var known analysis.Known
		if known.UnmarshalBinary(state) != nil {
			return nil
		}
		for _, training := range l.ask.Trainings(known) {
			report, _ := training.Report()
			flaws = append(flaws, report.Flaws...)
		}
		if why := l.refusal(known); why != "" {
			cautions = append(cautions, "the figures of the model leave these runs out, because "+words.Printable(why))
		}
	}

	for _, flaw := range flaws {
		clause := strings.ToLower(flaw.Summary[:1]) + strings.TrimSuffix(flaw.Summary[1:], ".")
		cautions = words.Add(cautions, words.Printable(clause))
	}
	return cautions
}

// refusal returns why a finished study has no model of the network that is scored, or "" if it has one or trains none.
func (q *Questions) refusal(known analysis.Known) string {
	if q.network < 0 {
		return ""
	}
	return q.ask[q.network].Answer(q.ask.Of(known, q.network))[0].Refused
}
