package study

import "consilium/model/formula"

// FormulaName returns a variable's name as a formula has it, in backticks if need be.
func FormulaName(variable string) string {
	return formula.Expr{Kind: formula.Name, Text: variable}.String()
}
