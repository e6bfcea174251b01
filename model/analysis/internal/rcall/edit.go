package rcall

import (
	"slices"

	"consilium/model/formula"
)

// This file edits a parsed call, whose first argument is its formula, so that advice can print a call to paste.

// WithOption returns the call with name = value in place of any earlier value. The zero value removes the option.
func WithOption(call formula.Expr, name string, value formula.Expr) formula.Expr {
	call.Args = slices.Clone(call.Args)
	at := slices.IndexFunc(call.Args, func(a formula.Expr) bool { return isArgument(a) && a.Args[0].Text == name })
	if at < 0 {
		at = len(call.Args)
	} else {
		call.Args = slices.Delete(call.Args, at, at+1)
	}

	if value.Kind != formula.End {
		call.Args = slices.Insert(call.Args, at, Argument(name, value))
	}
	return call
}

// Vector returns c(…) of several numbers, a single number by itself, and the zero value for none.
func Vector(numbers []int) formula.Expr {
	var args []formula.Expr
	for _, n := range numbers {
		args = append(args, NumberExpr(float64(n), 0))
	}

	switch len(args) {
	case 0:
		return formula.Expr{}
	case 1:
		return args[0]
	}
	return formula.Expr{Kind: formula.Call, Text: "c", Args: args}
}

// WithoutVariable returns the call without the terms that use a variable, which is subtracted if the formula has a dot.
func WithoutVariable(call formula.Expr, name string) formula.Expr {
	right, remains := withoutTerms(call.Args[0].Args[1], name)
	switch {
	case !remains:
		right = NumberExpr(1, 0)
	case slices.Contains(right.Names(), "."):
		right = Operator("-", right, formula.Expr{Kind: formula.Name, Text: name})
	}

	call.Args = slices.Clone(call.Args)
	call.Args[0] = Operator("~", call.Args[0].Args[0], right)
	return call
}

// withoutTerms removes the summands that use a variable, and reports whether any remains.
func withoutTerms(sum formula.Expr, name string) (rest formula.Expr, remains bool) {
	if sum.Kind != formula.Operator || len(sum.Args) != 2 || sum.Text != "+" && sum.Text != "-" {
		return sum, !slices.Contains(sum.Names(), name)
	}

	left, hasLeft := withoutTerms(sum.Args[0], name)
	right, hasRight := withoutTerms(sum.Args[1], name)
	switch {
	case hasLeft && hasRight:
		return Operator(sum.Text, left, right), true
	case hasLeft:
		return left, true
	}
	return right, hasRight && sum.Text == "+"
}

// Format writes a call so that it can be parsed again. Unlike [Deparse], it puts unusual names in backquotes.
func Format(call formula.Expr) string {
	return Deparse(call.Replace(func(e formula.Expr) formula.Expr {
		if e.Kind == formula.Name && e.Text != "." {
			e.Text = e.String()
		}
		return e
	}))
}
