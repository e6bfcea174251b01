// Package nnetcall takes a question's call of nnet apart, for the code that judges a study by its text: which releases can read it, what
// its approvers must know, and whether it repeats an earlier training.
package nnetcall

import (
	"strings"

	"consilium/model/analysis"
	"consilium/model/formula"
)

// Call is a call of nnet, regardless of spacing, quotes, the order of its options and the spelling of optimiser.
type Call struct {
	Outcome, Inputs string // the two sides of its formula
	Options         map[string]string
}

// Of returns the call of a question, and reports whether it trains a network.
func Of(q *analysis.Question) (Call, bool) {
	whole, _ := formula.Parse(q.Text) // the study has read it
	call := whole.Find(func(e formula.Expr) bool { return e.Kind == formula.Call && e.Text == "nnet" })
	if call == nil {
		return Call{}, false
	}

	c := Call{Options: map[string]string{}}
	for _, argument := range call.Args {
		name := ""
		if isBinary(argument, "=") {
			name = strings.Replace(argument.Args[0].Text, "optimizer", "optimiser", 1)
			argument = argument.Args[1]
		}

		switch {
		case isBinary(argument, "~"):
			c.Outcome = argument.Args[0].String()
			c.Inputs = argument.Args[1].String()
		case argument.Kind == formula.Text:
			c.Options[name] = argument.Text
		default:
			c.Options[name] = argument.String()
		}
	}
	return c, true
}

func isBinary(e formula.Expr, operator string) bool {
	return e.Kind == formula.Operator && e.Text == operator && len(e.Args) == 2
}

// All returns the calls of the networks among some questions.
func All(questions analysis.Together) (calls []Call) {
	for _, q := range questions {
		if c, isNetwork := Of(q); isNetwork {
			calls = append(calls, c)
		}
	}
	return calls
}

// Simplifies reports whether the call has simplify = TRUE, in any of its spellings.
func (c Call) Simplifies() bool {
	return strings.HasPrefix(strings.ToUpper(c.Options["simplify"]), "T")
}
