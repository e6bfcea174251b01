// Package nnetcall reads and edits the text of a call of nnet, for all code that handles such a question without a dictionary: flags,
// sweeps, drafts, the texts for approvers, and the checks of releases and repetitions.
//
// [Read] sees a call as the study will, so also inside summary(…) or with(data, …). The edits leave the typed text as it is, because
// generated names hash it.
package nnetcall

import (
	"slices"
	"strconv"
	"strings"

	"consilium/model/analysis"
	"consilium/model/formula"
)

// Call is a call of nnet, regardless of spacing, quotes, the order of its options and the spelling of optimiser.
type Call struct {
	Outcome, Inputs formula.Expr            // the two sides of its formula; zero if it has none
	Arguments       map[string]formula.Expr // by the option's name, including subset

	text string
	at   int // the column of the word nnet in text, in characters from 1
}

// Read returns the call in a question, and reports whether it trains a network. It leaves the call's mistakes to the study.
func Read(question string) (Call, bool) {
	e, _ := analysis.Parse(question)
	if e.Kind != formula.Call || e.Text != "nnet" {
		return Call{}, false
	}

	c := Call{Arguments: map[string]formula.Expr{}, text: question, at: e.At}
	for i, argument := range e.Args {
		switch {
		case i == 0 && isBinary(argument, "~"):
			c.Outcome = argument.Args[0]
			c.Inputs = argument.Args[1]
		case isBinary(argument, "="):
			name := strings.Replace(argument.Args[0].Text, "optimizer", "optimiser", 1)
			c.Arguments[name] = argument.Args[1]
		}
	}
	return c, true
}

// Only returns the call of a network that is the only one of some questions.
func Only(questions []string) (Call, bool) {
	if len(questions) != 1 {
		return Call{}, false
	}
	return Read(questions[0])
}

// All returns the calls of the networks among some questions.
func All(questions analysis.Together) (calls []Call) {
	for _, q := range questions {
		if c, isNetwork := Read(q.Text); isNetwork {
			calls = append(calls, c)
		}
	}
	return calls
}

func isBinary(e formula.Expr, operator string) bool {
	return e.Kind == formula.Operator && e.Text == operator && len(e.Args) == 2
}

// Has reports whether the call sets any of some options.
func (c Call) Has(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		_, has := c.Arguments[name]
		return has
	})
}

// Option returns an option's value without quotes, or "" if the call does not set it.
func (c Call) Option(name string) string {
	value, has := c.Arguments[name]
	if !has || value.Kind == formula.Text {
		return value.Text
	}
	return value.String()
}

// IsTrue reports whether an option is TRUE, in any of its spellings.
func (c Call) IsTrue(name string) bool {
	return strings.HasPrefix(strings.ToUpper(c.Option(name)), "T")
}

// DependsOnSeed reports whether the seed draws the initial weights of every network among some questions. A regression starts from
// zero, unless it redraws.
func DependsOnSeed(questions analysis.Together) bool {
	return !slices.ContainsFunc(All(questions), func(c Call) bool {
		return !c.Has("hidden") && !c.IsTrue("redraw") && c.Option("optimiser") != "carried-lbfgs"
	})
}

// IsWrapped reports whether the question has another call around this one, such as summary(…).
func (c Call) IsWrapped() bool {
	whole, _ := formula.Parse(c.text) // Read has parsed it
	return whole.At != c.at
}

// Subtracted returns the names that end the formula after a minus each, in their order, and the inputs before them.
func (c Call) Subtracted() (names []string, rest formula.Expr) {
	for rest = c.Inputs; isBinary(rest, "-") && rest.Args[1].Kind == formula.Name; rest = rest.Args[0] {
		names = append(names, rest.Args[1].Text)
	}
	slices.Reverse(names)
	return names, rest
}

// NamesInOptions returns the names in the values of the options, such as the variables of subset, sorted.
func (c Call) NamesInOptions() (names []string) {
	for option, value := range c.Arguments {
		if !slices.Contains(ListOptions, option) { // their variables are ordinary inputs
			names = append(names, value.Names()...)
		}
	}
	slices.Sort(names)
	return names
}

// IsGenerated reports whether the call has the form that --outcome writes for a study by sums. Such a call takes all patients, and all
// variables but the subtracted ones, so a sentence can stand for it.
func (c Call) IsGenerated() bool {
	_, rest := c.Subtracted()
	isExact := c.Has("decay") && c.Option("missing") == "typical" && c.IsTrue("simplify") && c.Has("split")
	isPrivate := c.IsTrue("adaptive") && c.Has("revision")
	return (isExact || isPrivate) && rest.Text == "." && !c.Has("subset") && !c.IsWrapped()
}

// Two of the names that [Call.Model] returns.
const (
	Regression    = "a regression"
	NeuralNetwork = "a neural network"
)

// Model names what the call trains, with its article. Only a hidden layer that is trained makes a neural network. From revision 4 on,
// adaptive = TRUE selects its hidden units among fixed shapes, and trains only their output weights.
func (c Call) Model() string {
	switch revision, _ := strconv.ParseFloat(strings.TrimSuffix(c.Option("revision"), "L"), 64); {
	case !c.Has("hidden"):
		return Regression
	case c.IsTrue("adaptive") && revision >= 4:
		return "a regression with selected curves and interactions"
	}
	return NeuralNetwork
}
