package studytext

import "consilium/model/formula"

// Name returns a variable's name as a formula has it, in backticks if need be.
func Name(variable string) string { return formula.Expr{Kind: formula.Name, Text: variable}.String() }
