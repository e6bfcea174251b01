package outcome

import (
	"fmt"
	"slices"

	"consilium/model/formula"
	"consilium/model/nnetcall"
	"consilium/model/table"
)

// Selection has the keys of a study that choose its patients.
type Selection struct {
	Population string
	Complete   any // nil, a bool, or a list of variables as TOML decodes it
}

// ToleranceOf returns how nodes and rehearsals read a table for a network with tolerant = TRUE or adaptive = TRUE, or nil for any other
// questions. It is also nil if all variables have to be complete, since a value that became a gap would then cost its row without a
// decision.
func ToleranceOf(questions []string, s Selection) *table.Tolerance {
	call, _ := nnetcall.Only(questions)
	isPrivate := call.IsTrue("adaptive")
	if !call.IsTrue("tolerant") && !isPrivate || s.Complete == true {
		return nil
	}

	t := &table.Tolerance{Outcome: call.Outcome.Names(), Population: s.Population, IsPrivate: isPrivate, OpenLevels: isPrivate}
	if subset, has := call.Arguments["subset"]; has {
		t.Selecting = subset.Names()
	}
	listed, _ := s.Complete.([]any)
	for _, name := range listed {
		t.Selecting = append(t.Selecting, fmt.Sprint(name))
	}

	event, times, isClass := unwrap(call.Outcome)
	t.Event = event.String()
	t.Times = times
	switch {
	case event.Kind == formula.Operator && slices.Contains([]string{"==", "!=", "<", "<=", ">", ">=", "and", "or", "not"}, event.Text):
		t.Role = table.AsCompared
	case isClass:
		t.Role = table.AsClasses
	}
	return t
}

// unwrap takes Surv(), factor() and I() off the left side of a formula. It also returns the names in a survival time, and reports whether
// the rest stands for classes, whatever the dictionary says.
func unwrap(left formula.Expr) (event formula.Expr, times []string, isClass bool) {
	switch {
	case left.Kind != formula.Call || len(left.Args) == 0:
		return left, nil, false
	case left.Text == "I":
		return unwrap(left.Args[0])
	case slices.Contains(factors, left.Text):
		event, _, _ = unwrap(left.Args[0])
		return event, nil, true
	case left.Text == "Surv" && len(left.Args) == 2:
		time, status := left.Args[0], left.Args[1]
		if nameOf(time) == "event" || nameOf(status) == "time" {
			time, status = status, time
		}
		event, _, _ = unwrap(valueOf(status))
		return event, valueOf(time).Names(), true
	}
	return left, nil, false
}

// nameOf returns the name of an argument, or "".
func nameOf(argument formula.Expr) string {
	if argument.Kind == formula.Operator && argument.Text == "=" {
		return argument.Args[0].Text
	}
	return ""
}

func valueOf(argument formula.Expr) formula.Expr {
	if nameOf(argument) != "" {
		return argument.Args[1]
	}
	return argument
}
