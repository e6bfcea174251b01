package formula

import (
	"maps"
	"math"
	"slices"
	"strconv"
	"time"

	"consilium/internal/base/strict"
)

// Column holds the values of a name, or the result of an expression.
type Column struct {
	// Values are numbers, days since 1970 of a date, or indices of Levels; NaN is missing.
	Values []float64
	// Levels are the values of a category; nil for a number.
	Levels []string
	// Date says that the numbers are days since 1970.
	Date bool
	// Other says that Levels are the texts found in a file. Comparing with another text is then no mistake.
	Other bool
}

// Truth has the levels of a condition. A category with these two levels is a condition too. In arithmetic a condition counts as 0
// and 1.
var Truth = []string{"no", "yes"}

// Evaluate computes a condition or a value in each row. Columns have that many rows. With 0 rows it only finds mistakes, so
// expressions can be checked before there is data.
//
// A result is missing if it depends on a missing value, but "no and missing" is no. It is also missing where it is undefined,
// such as the logarithm of 0. An error begins with the column in the text, and names what was probably meant.
func (e Expr) Evaluate(rows int, columns map[string]Column) (Column, error) {
	switch e.Kind {
	case Name:
		c, ok := columns[e.Text]
		if !ok {
			return c, e.Unknown("variable", slices.Sorted(maps.Keys(columns)))
		}
		return c, nil
	case Number:
		x, err := strconv.ParseFloat(e.Text, 64)
		return Column{Values: slices.Repeat([]float64{x}, rows)}, err
	case Text:
		if day, ok := e.day(); ok {
			return Column{Values: slices.Repeat([]float64{day}, rows), Date: true}, nil
		}
		return Column{}, e.Errorf("a string can only be compared, as in type == '%s'", e.Text)
	case Call:
		return e.call(rows, columns)
	}
	switch e.Text {
	case "and", "or", "not":
		return e.logic(rows, columns)
	case "==", "!=", "<", "<=", ">", ">=":
		return e.compare(rows, columns)
	case "=":
		return Column{}, e.Errorf("write == to compare")
	case "~", ":", "|":
		return Column{}, e.Errorf("%s can be used only in the formula of a question, and not in a value or a condition", e.Text)
	}
	return e.compute(arithmetic[e.Text], rows, columns)
}

// Condition evaluates an expression that must be a condition. It returns 1 where the condition holds, and 0 where not.
func (e Expr) Condition(rows int, columns map[string]Column) ([]float64, error) {
	c, err := e.Evaluate(rows, columns)
	if err == nil && !slices.Equal(c.Levels, Truth) {
		err = e.Errorf("%s is not a condition such as age >= 18", e)
	}
	return c.Values, err
}

// day returns a date in days since 1970.
func (e Expr) day() (float64, bool) {
	day, err := time.Parse(time.DateOnly, e.Text)
	return float64(day.Unix() / 86400), e.Kind == Text && err == nil
}

// number evaluates an expression that must be a number or a date.
func (e Expr) number(rows int, columns map[string]Column) ([]float64, error) {
	if day, ok := e.day(); ok {
		return slices.Repeat([]float64{day}, rows), nil
	}
	c, err := e.Evaluate(rows, columns)
	if err == nil && c.Levels != nil && !slices.Equal(c.Levels, Truth) {
		err = e.Errorf("%s is a category, not a number", e)
	}
	return c.Values, err
}

// Unknown returns the error for a name that is not among the known ones. It suggests which one was probably meant.
func (e Expr) Unknown(what string, known []string) error {
	return e.Errorf("unknown %s %q%s", what, e.Text, strict.DidYouMean(e.Text, known))
}

var arithmetic = map[string]func(x, y float64) float64{
	"+": func(x, y float64) float64 { return x + y },
	"-": func(x, y float64) float64 { return x - y },
	"*": func(x, y float64) float64 { return x * y },
	"/": func(x, y float64) float64 { return x / y },
	"^": math.Pow,
}

// functions of one number. Dates count in days; months and years have their mean length.
var functions = map[string]func(float64) float64{
	"log": math.Log, "log2": math.Log2, "log10": math.Log10, "exp": math.Exp, "sqrt": math.Sqrt, "abs": math.Abs,
	"floor": math.Floor, "round": math.RoundToEven,
	"days":   func(x float64) float64 { return x },
	"weeks":  func(x float64) float64 { return x / 7 },
	"months": func(x float64) float64 { return x / (365.25 / 12) },
	"years":  func(x float64) float64 { return x / 365.25 },
}

// extremes are the functions of two numbers.
var extremes = map[string]func(x, y float64) float64{"pmin": math.Min, "pmax": math.Max}

// call evaluates a function: is.na, pmin or pmax, or one of functions.
func (e Expr) call(rows int, columns map[string]Column) (Column, error) {
	if e.Text == "is.na" && len(e.Args) == 1 {
		return e.isMissing(rows, columns)
	}

	if f, ok := extremes[e.Text]; ok && len(e.Args) == 2 {
		return e.compute(f, rows, columns)
	} else if ok {
		return Column{}, e.Errorf("%s takes two numbers, as in %[1]s(days, 365)", e.Text)
	}

	f, ok := functions[e.Text]
	if !ok {
		return Column{}, e.Unknown("function", slices.Sorted(maps.Keys(functions)))
	}
	if len(e.Args) != 1 {
		return Column{}, e.Errorf("%s takes one number, as in %s(x)", e.Text, e.Text)
	}
	if e.isSpan() {
		if c, isSpan, err := e.span(rows, columns); err != nil || isSpan {
			return c, err
		}
	}
	return e.compute(func(x, _ float64) float64 { return f(x) }, rows, columns)
}

// compute applies f to one or two arguments. It computes the minus of one number as 0 - x.
func (e Expr) compute(f func(x, y float64) float64, rows int, columns map[string]Column) (Column, error) {
	args := [2][]float64{make([]float64, rows), make([]float64, rows)}
	first := 0
	if len(e.Args) == 1 && e.Kind == Operator {
		first = 1
	}
	for i, a := range e.Args {
		var err error
		if args[first+i], err = a.number(rows, columns); err != nil {
			return Column{}, err
		}
	}
	values := make([]float64, rows)
	for i := range values {
		values[i] = f(args[0][i], args[1][i])
		if missing := math.IsNaN(args[0][i]) || math.IsNaN(args[1][i]); missing || math.IsInf(values[i], 0) {
			values[i] = math.NaN() // missing^0 is missing, too
		}
	}
	return Column{Values: values}, nil
}

// logic evaluates and, or and not.
func (e Expr) logic(rows int, columns map[string]Column) (Column, error) {
	var args [2][]float64
	for i, a := range e.Args {
		var err error
		if args[i], err = a.Condition(rows, columns); err != nil {
			return Column{}, err
		}
	}

	// Three-valued logic, as in R: one operand with this value decides the result, even if the other is missing.
	decides := map[string]float64{"and": 0, "or": 1}[e.Text]
	values := make([]float64, rows)
	for i := range values {
		switch x := args[0][i]; {
		case e.Text == "not":
			values[i] = 1 - x
		case x == decides || args[1][i] == decides:
			values[i] = decides
		default:
			values[i] = x + args[1][i] - (1 - decides) // 1 − decides, or NaN if either is missing
		}
	}
	return Column{Values: values, Levels: Truth}, nil
}

// compare compares two numbers, a date with a text, or a category with a text or number.
func (e Expr) compare(rows int, columns map[string]Column) (Column, error) {
	// Put a literal on the right, since the other side's type says how to read it.
	left := e.Args[0]
	right := e.Args[1]
	swapped := false
	if left.Kind == Text || left.Kind == Number {
		left, right, swapped = right, left, true
	}

	c, err := left.Evaluate(rows, columns)
	if err != nil {
		return Column{}, err
	}
	var other []float64
	switch {
	case c.Levels != nil && (right.Kind == Text || right.Kind == Number):
		if e.Text != "==" && e.Text != "!=" {
			return Column{}, e.Errorf("%s is a category: compare it with == or !=", left)
		}
		var level int
		level, err = right.level(c)
		other = slices.Repeat([]float64{float64(level)}, rows)
	// The message shows the first level as an example. The appended "" serves a column without any.
	case c.Levels != nil:
		err = right.Errorf("a category must be compared with a quoted level, as in %s == %s", left,
			Expr{Kind: Text, Text: append(c.Levels, "")[0]})
	case right.Kind == Text:
		day, ok := right.day()
		if !ok {
			return Column{}, right.Errorf("%s is a number or a date, and '%s' is neither: write 2.5, or '2026-05-31'", left, right.Text)
		}
		other = slices.Repeat([]float64{day}, rows)
	default:
		other, err = right.number(rows, columns)
	}
	if err != nil {
		return Column{}, err
	}

	values := make([]float64, rows)
	for i, x := range c.Values[:rows] {
		y := other[i]
		if swapped {
			x, y = y, x
		}
		values[i] = holds(e.Text, x, y)
	}
	return Column{Values: values, Levels: Truth}, nil
}

// holds returns 1 if the comparison holds, 0 if not, and NaN if one side is missing.
func holds(operator string, x, y float64) float64 {
	if math.IsNaN(x) || math.IsNaN(y) {
		return math.NaN()
	}
	var yes bool
	switch operator {
	case "==":
		yes = x == y
	case "!=":
		yes = x != y
	case "<":
		yes = x < y
	case "<=":
		yes = x <= y
	case ">":
		yes = x > y
	case ">=":
		yes = x >= y
	}
	if yes {
		return 1
	}
	return 0
}

// level returns the level that a text or a number means. It returns -1 for a text of a file that happens to be absent.
func (e Expr) level(c Column) (int, error) {
	at := sameLevel(e.Text, e.Kind, c.Levels)
	if at < 0 && !c.Other {
		return at, e.Unknown("level", c.Levels)
	}
	return at, nil
}
