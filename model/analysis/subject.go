package analysis

import (
	"strings"

	"consilium/model/analysis/internal/glm"
	"consilium/model/analysis/internal/rcall"
)

// subject describes a question for programs that read its answer: its kind, its variables, and its outcome, family or the names of a
// cross table's two margins.
func (q *Question) subject() Subject {
	e := q.parsed
	a := Subject{Kind: e.Text, Event: q.scope.EventLabel, Variables: q.context.Dictionary.Entries(q.Variables())}
	switch {
	case len(e.Args) > 1 && e.Text == "table":
		a.Names = []string{rcall.Deparse(e.Args[0]), rcall.Deparse(e.Args[1])}
	case len(e.Args) > 0 && e.Args[0].Text == "~" && hasOutcome(e.Text):
		outcome := e.Args[0].Args[0]
		// Of Surv(time, event), the event is the outcome.
		if outcome.Text == "Surv" && len(outcome.Args) > 0 {
			outcome = outcome.Args[len(outcome.Args)-1]
		}
		if names := outcome.Names(); len(names) > 0 {
			a.Outcome = names[0]
		}
	}

	if e.Text == "glm" {
		a.Family = glm.FamilyOf(e)
	}
	return a
}

// hasOutcome reports whether a kind of question has an outcome, which its title then names.
func hasOutcome(name string) bool {
	kind, _ := KindNamed(name)
	return strings.Contains(kind.Title, "{outcome}")
}
