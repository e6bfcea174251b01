package rcall

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"consilium/model/analysis/internal/engine"
	"consilium/model/formula"
	"consilium/model/table"
)

// logicalLevels are those of a condition that is a term, so that its coefficient has R's name.
var logicalLevels = []string{"FALSE", "TRUE"}

// derive makes a variable of a term that is no name, such as I(age/10), factor(stage) or days/365.25. It has the term's text as
// its name.
func (c Call) derive(e formula.Expr) (*table.Variable, error) {
	switch {
	case IsCall(e, "factor", "as.factor", "ordered", "as.ordered"):
		return c.asFactor(e)
	case IsCall(e, "relevel"):
		return c.relevel(e)
	case IsCall(e, "cut"):
		return c.cut(e)
	}

	return c.computed(e)
}

// computed derives a number or a condition by arithmetic. A value outside the range that follows from the dictionary is missing.
func (c Call) computed(e formula.Expr) (*table.Variable, error) {
	value, err := c.arithmetic(e)
	if err != nil {
		return nil, err
	}

	// Evaluating on no rows checks the types, and shows whether the result is a number or a condition.
	column, err := value.Evaluate(0, c.columns(value, &table.Table{}))
	switch {
	case err != nil:
		return nil, err
	case column.Levels != nil && !slices.Equal(column.Levels, formula.Truth):
		return nil, e.Errorf("%s is a category: write its name alone", Deparse(value))
	}

	v := &table.Variable{Name: Deparse(e), Value: &value}
	if column.Levels != nil {
		v.Levels = logicalLevels
	} else if err := c.setRange(v, value); err != nil {
		return nil, err
	}

	d := &Derivation{Variable: v, Reads: value.Names(), Evaluate: func(rows *table.Table) []float64 {
		column, _ := value.Evaluate(rows.Rows, c.columns(value, rows)) // its errors do not depend on the rows
		// slack keeps a value at an end of the range from becoming missing by rounding.
		values := slices.Clone(column.Values)
		slack := 1e-9 * (v.Range[1] - v.Range[0])
		for i, x := range values {
			if v.Levels == nil && (x < v.Range[0]-slack || x > v.Range[1]+slack) {
				values[i] = math.NaN()
			}
		}
		return values
	}}

	// A dictionary cannot use a category's codes as numbers, so such a term has no definition for a model file.
	if !slices.ContainsFunc(d.Reads, func(name string) bool { return usedAsNumber(value, c.Dictionary.Find(name)) }) {
		d.Definitions = []formula.Expr{value}
		if v.Levels != nil {
			d.Definitions = []formula.Expr{Operator("not", value), value}
		}
	}

	if v.Levels == nil {
		if d.Conditions, err = c.innerConditions(e); err != nil {
			return nil, err
		}
	}
	return c.define(d), nil
}

// innerConditions returns the conditions within a derived number, and for each product of several the condition that it is not 0.
// A number such as days + 4000*(age == 28) sets their patients apart as a category would.
func (c Call) innerConditions(e formula.Expr) (conditions []*table.Variable, err error) {
	if isCondition(e) {
		if e.Names() == nil {
			return nil, nil
		}
		v, err := c.computed(e)
		return []*table.Variable{v}, err
	}

	parts := e.Args
	if e.Kind == formula.Operator && e.Text == "*" {
		parts = split(e, "*")
		if switches := slices.DeleteFunc(slices.Clone(parts), func(p formula.Expr) bool { return p.Find(isCondition) == nil }); len(switches) > 1 {
			parts = append(parts, Operator("!=", e, NumberExpr(0, e.At)))
		}
	}

	for _, part := range parts {
		inner, err := c.innerConditions(part)
		if err != nil {
			return nil, err
		}
		conditions = append(conditions, inner...)
	}
	return conditions, nil
}

func isCondition(e formula.Expr) bool {
	return IsCall(e, "is.na") || e.Kind == formula.Operator && slices.Contains(engine.Conditions, e.Text)
}

// split returns the operands of a chain of one binary operator.
func split(e formula.Expr, operator string) []formula.Expr {
	if e.Kind == formula.Operator && e.Text == operator {
		return append(split(e.Args[0], operator), split(e.Args[1], operator)...)
	}
	return []formula.Expr{e}
}

// isUnknownFunction reports whether e calls a function that is neither listed here nor known to package formula, which a trial call
// with the argument 1 shows.
func isUnknownFunction(e formula.Expr) bool {
	if e.Kind != formula.Call || IsCall(e, "I", "as.numeric", "as.integer", "unclass", "log1p", "pmin", "pmax") {
		return false
	}

	e.Args = []formula.Expr{NumberExpr(1, e.At)}
	_, err := e.Evaluate(0, nil)
	return err != nil
}

// arithmetic returns a term as package formula evaluates it, and checks its names.
func (c Call) arithmetic(e formula.Expr) (value formula.Expr, err error) {
	if unknown := e.Find(isUnknownFunction); unknown != nil {
		advice := cmp.Or(Nearest[unknown.Text], "a term can use arithmetic, comparisons, log, sqrt, exp, pmin, pmax, factor, relevel and cut")
		return e, unknown.Errorf("%s(…) is not offered: %s", unknown.Text, advice)
	}
	if e.Names() == nil {
		return e, e.Errorf("%s is a constant, but a variable is needed here", Deparse(e))
	}

	value = e.Replace(func(part formula.Expr) formula.Expr {
		one := formula.Expr{Kind: formula.Number, Text: "1", At: part.At}
		if part.Kind == formula.Name && err == nil {
			_, err = c.Variable(part)
		}

		switch {
		case len(part.Args) != 1:
		case IsCall(part, "I"):
			return part.Args[0]
		case IsCall(part, "as.numeric", "as.integer", "unclass") && c.isTextCategory(part.Args[0]):
			return levelNumber(part.Args[0], c.Dictionary.Find(part.Args[0].Text).Levels)
		case IsCall(part, "as.integer", "unclass"):
			err = cmp.Or(err, part.Errorf("%s(…) is for a category whose levels are strings: write as.numeric(…)", part.Text))
		case IsCall(part, "as.numeric"):
			// Multiplying by 1 makes a number of a condition, and of a category with numeric codes: see usedAsNumber.
			return Operator("*", part.Args[0], one)
		case IsCall(part, "log1p"):
			part.Text = "log"
			part.Args = []formula.Expr{Operator("+", part.Args[0], one)}
		}
		return part
	})

	return value, err
}

// isTextCategory reports whether an expression names a category whose levels stand for no numbers, and not for FALSE and TRUE.
func (c Call) isTextCategory(e formula.Expr) bool {
	v := c.Dictionary.Find(e.Text)
	if e.Kind != formula.Name || v == nil || v.Levels == nil || len(v.Levels) > maxFactorLevels {
		return false
	}

	isCondition := v.Value != nil && slices.Equal(v.Levels, formula.Truth)
	return NumericCodes(v) == nil && !isCondition && !slices.EqualFunc(v.Levels, logicalLevels, strings.EqualFold)
}

// levelNumber returns the position of a patient's level, from 1, as R's as.numeric does for a factor.
func levelNumber(category formula.Expr, levels []string) formula.Expr {
	position := NumberExpr(1, category.At)
	for i, level := range levels[1:] {
		is := Operator("==", category, formula.Expr{Kind: formula.Text, Text: level, At: category.At})
		position = Operator("+", position, Operator("*", is, NumberExpr(float64(i+1), category.At)))
	}

	return position
}

// columns returns the variables of an expression. A category that is coded by numbers has these where it is used as a number.
func (c Call) columns(e formula.Expr, rows *table.Table) map[string]formula.Column {
	columns := map[string]formula.Column{}
	for _, name := range e.Names() {
		v := c.Dictionary.Find(name)
		column := formula.Column{Values: rows.Columns[name], Levels: v.Levels, Date: v.Date}
		if usedAsNumber(e, v) {
			column = formula.Column{Values: recode(column.Values, NumericCodes(v))}
		}
		columns[name] = column
	}

	return columns
}

// recode replaces the index of each level.
func recode(levels, by []float64) []float64 {
	values := slices.Clone(levels)
	for i, level := range values {
		if !math.IsNaN(level) {
			values[i] = by[int(level)]
		}
	}

	return values
}

// NumericCodes returns the numbers that a category's levels, or else its codes, stand for. It is nil if they are no numbers.
func NumericCodes(v *table.Variable) []float64 {
	for _, texts := range [][]string{v.Levels, v.Codes} {
		var codes []float64
		for _, text := range texts {
			if x, err := strconv.ParseFloat(text, 64); err == nil && !math.IsNaN(x) && !math.IsInf(x, 0) {
				codes = append(codes, x)
			}
		}
		if len(codes) > 0 && len(codes) == len(texts) {
			return codes
		}
	}

	return nil
}

// usedAsNumber reports whether an expression needs the numeric codes of a category, as status > 0 does, or died == 1 where the
// levels are no and yes.
func usedAsNumber(e formula.Expr, v *table.Variable) bool {
	codes := NumericCodes(v)
	if codes == nil || IsCall(e, "is.na") {
		return false
	}

	for i, a := range e.Args {
		if a.Kind != formula.Name || a.Text != v.Name {
			if usedAsNumber(a, v) {
				return true
			}
			continue
		}

		switch e.Text {
		case "and", "or", "not":
		case "==", "!=":
			// A comparison needs the codes if its other side is a variable, or a number that is a code and no level's text.
			x, isNumber := Constant(e.Args[1-i])
			return e.Args[1-i].Names() != nil || isNumber && slices.Contains(codes, x) && !slices.Contains(v.Levels, e.Args[1-i].Text)
		default:
			return true
		}
	}

	return false
}

// rOperators has R's spelling of each operator, with its blanks, and its precedence.
var rOperators = map[string]struct {
	text  string
	binds int
}{
	"=": {" = ", 1}, "~": {" ~ ", 2}, "|": {" | ", 3}, "or": {" | ", 3}, "and": {" & ", 4}, "not": {"!", 5},
	"==": {" == ", 6}, "!=": {" != ", 6}, "<": {" < ", 6}, "<=": {" <= ", 6}, ">": {" > ", 6}, ">=": {" >= ", 6},
	"+": {" + ", 7}, "-": {" - ", 7}, "*": {" * ", 8}, "/": {"/", 8}, ":": {":", 9}, "^": {"^", 11},
}

const unaryMinusBinds = 10

// Deparse writes a term as R does in the name of a coefficient.
func Deparse(e formula.Expr) string {
	operand := func(a formula.Expr, least int) string {
		if a.Kind == formula.Operator && precedence(a) < least {
			return "(" + Deparse(a) + ")"
		}
		return Deparse(a)
	}

	binds := precedence(e)
	switch {
	case e.Kind == formula.Text:
		return strconv.Quote(e.Text)
	case e.Kind == formula.Call:
		args := make([]string, len(e.Args))
		for i, a := range e.Args {
			args[i] = Deparse(a)
		}
		return e.Text + "(" + strings.Join(args, ", ") + ")"
	case e.Kind != formula.Operator:
		return e.Text
	case len(e.Args) == 1:
		return strings.TrimSpace(rOperators[e.Text].text) + operand(e.Args[0], binds)
	case e.Text == "^":
		return operand(e.Args[0], binds+1) + "^" + operand(e.Args[1], unaryMinusBinds)
	default:
		return operand(e.Args[0], binds) + rOperators[e.Text].text + operand(e.Args[1], binds+1)
	}
}

func precedence(e formula.Expr) int {
	if e.Text == "-" && len(e.Args) == 1 {
		return unaryMinusBinds
	}

	return rOperators[e.Text].binds
}
