package studytext

import (
	"strings"

	"consilium/model/formula"
)

// Name returns a variable's name as a formula has it, in backticks if need be.
func Name(variable string) string { return formula.Expr{Kind: formula.Name, Text: variable}.String() }

// DotWithout returns the right side of a formula with all variables but some.
func DotWithout(variables []string) string {
	return strings.Join(append([]string{"."}, names(variables)...), " - ")
}

// Sum returns the right side of a formula with some variables.
func Sum(variables []string) string { return strings.Join(names(variables), " + ") }

func names(variables []string) (all []string) {
	for _, v := range variables {
		all = append(all, Name(v))
	}
	return all
}
