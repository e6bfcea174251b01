// Package outcome decides how a column of a table is predicted. [Resolve] chooses the inputs of --outcome for a dictionary and the tables
// at hand, and [Write] chooses its method and writes its call.
//
// The rest tells the reader of a table what networks predict from it. A table often codes classes by numbers, and only the question shows
// that such a column is an outcome. The package passes that on to drafts, and warns where a dictionary has decided otherwise. It also names
// the variables in which a training may not pass over an unknown text.
package outcome

import (
	"slices"
	"strings"

	"consilium/model/analysis"
	"consilium/model/formula"
	"consilium/model/nnetcall"
	"consilium/model/table"
)

// DraftOptions returns what the draft of a dictionary needs to know about questions. It skips those that cannot be parsed.
func DraftOptions(questions []string) table.Options {
	var options table.Options
	for _, text := range questions {
		options.HasDot = options.HasDot || uses(text, ".")

		o, found := ofNetwork(text)
		if !found {
			continue
		}

		o.IsShared = slices.ContainsFunc(questions, func(other string) bool { return usesOtherwise(other, o) })
		if !slices.Contains(options.Outcomes, o) {
			options.Outcomes = append(options.Outcomes, o)
		}
	}
	call, _ := nnetcall.Only(questions)
	options.WithoutRanges = call.IsTrue("adaptive")
	options.ListsCodes = call.IsTrue("adaptive") || call.IsTrue("tolerant")
	SetQuestions(&options, questions, nil)
	return options
}

// factors are the functions that make classes of a number.
var factors = []string{"factor", "as.factor", "ordered", "as.ordered"}

// ofNetwork returns the outcome of a call of nnet, if it is written y, factor(y) or Surv(time, y).
func ofNetwork(question string) (o table.Outcome, found bool) {
	call, _ := nnetcall.Read(question)
	left := call.Outcome
	switch {
	case len(left.Args) == 1 && slices.Contains(factors, left.Text):
		o.IsFactor = true
		left = left.Args[0]
	case len(left.Args) == 2 && left.Text == "Surv":
		left = left.Args[1]
	}
	o.Name = left.Text
	return o, left.Kind == formula.Name
}

// usesOtherwise reports whether a question uses an outcome's column, but not as that same outcome of a network.
func usesOtherwise(question string, o table.Outcome) bool {
	if own, found := ofNetwork(question); found && own == o {
		return false
	}
	return uses(question, o.Name) || uses(question, ".")
}

func uses(question, name string) bool {
	e, err := analysis.Parse(question)
	return err == nil && slices.ContainsFunc(e.Names(), func(used string) bool { return strings.EqualFold(used, name) })
}
