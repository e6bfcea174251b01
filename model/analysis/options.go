package analysis

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"consilium/internal/words"
	"consilium/model/formula"
	"consilium/model/table"
)

// options are the arguments behind the formula of a question: name = value. The first error is kept in err. [call.formula] has
// checked their names.
type options struct {
	call
	example string
	err     error
}

// fail keeps the first error.
func (o *options) fail(e formula.Expr, format string, args ...any) {
	if o.err == nil {
		o.err = e.Errorf(format, args...)
	}
}

// value returns an option's value. It is not ok without the option.
func (o *options) value(name string) (value formula.Expr, ok bool) {
	for _, a := range o.Args[1:] {
		switch {
		case a.Kind == formula.Name && a.Text == name:
			o.fail(a, "%s says nothing: write %s = and what it is, as in %s", name, name, o.example)
		case a.Kind != formula.Operator || a.Text != "=" || a.Args[0].Text != name:
		case ok:
			o.fail(a.Args[0], "%s is said twice", name)
		default:
			value, ok = a.Args[1], true
		}
	}
	return value, ok
}

// choice reads one of some words, in quotes or without, or returns otherwise.
func (o *options) choice(name, otherwise string, allowed ...string) string {
	v, ok := o.value(name)
	if !ok {
		return otherwise
	}
	if v.Kind != formula.Name && v.Kind != formula.Text || !slices.Contains(allowed, v.Text) {
		o.fail(v, "%s is %s, and not %s", name, words.Or(allowed), v)
	}
	return v.Text
}

// flag reports whether an option is TRUE.
func (o *options) flag(name string) bool {
	v, ok := o.value(name)
	said := strings.ToUpper(v.Text)
	if ok && (v.Kind != formula.Name || !slices.Contains([]string{"TRUE", "FALSE", "T", "F"}, said)) {
		o.fail(v, "%s is TRUE or FALSE, and not %s", name, v)
	}
	return ok && strings.HasPrefix(said, "T")
}

// variableOf reads one of the dictionary, or returns nil.
func (o *options) variableOf(name string) *table.Variable {
	v, ok := o.value(name)
	if !ok {
		return nil
	}
	found, err := o.call.variable(v)
	if o.err == nil {
		o.err = err
	}
	return found
}

// number reads one in steps from low to high, or returns otherwise.
func (o *options) number(name string, otherwise, low, high, step float64) float64 {
	switch list := o.numbers(name, low, high, step); len(list) {
	case 0:
		return otherwise
	case 1:
		return list[0]
	}
	o.fail(o.Expr, "%s is one number, as in %s", name, o.example)
	return otherwise
}

// numbers reads those of name = c(…), or of name = 1.
func (o *options) numbers(name string, low, high, step float64) (list []float64) {
	v, ok := o.value(name)
	if !ok {
		return nil
	}
	values := []formula.Expr{v}
	if v.Kind == formula.Call && v.Text == "c" {
		values = v.Args
	}
	for _, v := range values {
		x, ok := constant(v)
		if !ok || x < low || x > high || step > 0 && x != math.Trunc(x) {
			kind := "a number"
			if step > 0 {
				kind = "a whole number"
			}
			o.fail(v, "%s is %s from %v to %v, and not %s", name, kind, low, high, v)
		}
		list = append(list, x)
	}
	return list
}

// constant reads a number as it is written, such as -2.5.
func constant(e formula.Expr) (x float64, ok bool) {
	if e.Kind == formula.Operator && e.Text == "-" && len(e.Args) == 1 {
		x, ok = constant(e.Args[0])
		return -x, ok
	}
	x, err := strconv.ParseFloat(e.Text, 64)
	return x, e.Kind == formula.Number && err == nil
}

// has reports whether an option is given.
func (o *options) has(name string) bool {
	_, ok := o.value(name)
	return ok
}
