package outcome

import (
	"slices"

	"consilium/internal/base/reading"
	"consilium/model/analysis"
	"consilium/model/formula"
)

// TrainingOf returns how nodes and rehearsals read a table for some questions, or nil unless all of them are networks. used has their
// variables, or is nil if no dictionary has said yet what a dot stands for.
func TrainingOf(questions, used []string) *reading.Training {
	if len(questions) == 0 {
		return nil
	}

	training := &reading.Training{Used: used}
	for _, text := range questions {
		e, err := analysis.Parse(text)
		if err != nil || !isNetwork(e) {
			return nil
		}
		training.Decisive = append(training.Decisive, namesBesideInputs(e)...)
	}
	return training
}

// Subtracted returns the variables that a single network with filled gaps only subtracts from its dot. Their values do not matter.
func Subtracted(questions []string) (names []string) {
	if len(questions) != 1 {
		return nil
	}
	e, err := analysis.Parse(questions[0])
	fillsGaps := func(argument formula.Expr) bool {
		return isOperator(argument, "=") && argument.Args[0].Text == "missing"
	}
	if err != nil || !isNetwork(e) || !slices.ContainsFunc(e.Args, fillsGaps) {
		return nil
	}

	inputs := e.Args[0].Args[1]
	for ; isOperator(inputs, "-") && inputs.Args[1].Kind == formula.Name; inputs = inputs.Args[0] {
		names = append(names, inputs.Args[1].Text)
	}
	needed := append(namesBesideInputs(e), inputs.Names()...)
	return slices.DeleteFunc(names, func(name string) bool { return slices.Contains(needed, name) })
}

// namesBesideInputs returns the names in a network's outcome, and in the values of its options, such as subset.
func namesBesideInputs(network formula.Expr) []string {
	names := network.Args[0].Args[0].Names()
	for _, argument := range network.Args[1:] {
		if isOperator(argument, "=") {
			argument = argument.Args[1]
		}
		names = append(names, argument.Names()...)
	}
	return names
}

func isNetwork(e formula.Expr) bool {
	return e.Kind == formula.Call && e.Text == "nnet" && len(e.Args) > 0 && isOperator(e.Args[0], "~")
}

// isOperator reports whether e applies an operator to two operands.
func isOperator(e formula.Expr, operator string) bool {
	return e.Kind == formula.Operator && e.Text == operator && len(e.Args) == 2
}
