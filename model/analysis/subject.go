package analysis

import (
	"strings"

	"consilium/model/table"
)

// Subject says what a question is about, for programs that read its answer.
type Subject struct {
	Kind      string        `json:"kind,omitempty"`      // R's function: glm
	Family    string        `json:"family,omitempty"`    // of a glm: binomial
	Outcome   string        `json:"outcome,omitempty"`   // a variable
	Event     string        `json:"event,omitempty"`     // what a binary outcome or a survival time counts: status = recurred
	Names     []string      `json:"names,omitempty"`     // of a table: the variables of its rows and of its columns
	Variables []table.Entry `json:"variables,omitempty"` // that the question uses
}

// subject finds the parts of the question.
func (q *Question) subject() Subject {
	e := q.parsed
	a := Subject{Kind: e.Text, Event: q.scope.eventLabel, Variables: q.context.Dictionary.Entries(q.Variables())}
	switch {
	case len(e.Args) > 1 && e.Text == "table":
		a.Names = []string{deparse(e.Args[0]), deparse(e.Args[1])}
	case len(e.Args) > 0 && e.Args[0].Text == "~" && hasOutcome(e.Text):
		outcome := e.Args[0].Args[0]
		if outcome.Text == "Surv" && len(outcome.Args) > 0 {
			outcome = outcome.Args[len(outcome.Args)-1]
		}
		if names := outcome.Names(); len(names) > 0 {
			a.Outcome = names[0]
		}
	}
	if e.Text == "glm" {
		a.Family = familyOf(e)
	}
	return a
}

func hasOutcome(name string) bool {
	kind, _ := KindNamed(name)
	return strings.Contains(kind.Title, "{outcome}")
}
