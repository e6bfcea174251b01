package rcall

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/formula"
	"consilium/model/table"
)

// Options reads the named arguments after the formula of a call, whose names [Call.Formula] has checked. It keeps the first error in
// Err.
type Options struct {
	Call
	Example string
	Err     error
}

// Fail keeps the first error.
func (o *Options) Fail(e formula.Expr, format string, args ...any) {
	if o.Err == nil {
		o.Err = e.Errorf(format, args...)
	}
}

// Value returns an option's value. It is not ok without the option.
func (o *Options) Value(name string) (value formula.Expr, ok bool) {
	for _, a := range o.Args[1:] {
		switch {
		case a.Kind == formula.Name && a.Text == name:
			o.Fail(a, "%s lacks a value: write %s = followed by its value, as in %s", name, name, o.Example)
		case a.Kind != formula.Operator || a.Text != "=" || a.Args[0].Text != name:
		case ok:
			o.Fail(a.Args[0], "%s is said twice", name)
		default:
			value = a.Args[1]
			ok = true
		}
	}
	return value, ok
}

// Choice reads one of some words, in quotes or without, or returns otherwise.
func (o *Options) Choice(name, otherwise string, allowed ...string) string {
	v, ok := o.Value(name)
	if !ok {
		return otherwise
	}
	if v.Kind != formula.Name && v.Kind != formula.Text || !slices.Contains(allowed, v.Text) {
		o.Fail(v, "%s must be %s, got %s", name, words.Or(allowed), v)
		return otherwise // callers may go on before they look at the error
	}
	return v.Text
}

// Flag reports whether an option is TRUE.
func (o *Options) Flag(name string) bool {
	v, ok := o.Value(name)
	said := strings.ToUpper(v.Text)
	if ok && (v.Kind != formula.Name || !slices.Contains([]string{"TRUE", "FALSE", "T", "F"}, said)) {
		o.Fail(v, "%s must be TRUE or FALSE, got %s", name, v)
	}
	return ok && strings.HasPrefix(said, "T")
}

// VariableOf reads an option whose value is a variable, or returns nil without the option.
func (o *Options) VariableOf(name string) *table.Variable {
	v, ok := o.Value(name)
	if !ok {
		return nil
	}
	found, err := o.Call.Variable(v)
	if o.Err == nil {
		o.Err = err
	}
	return found
}

// Number reads an option that is one number from low to high, or returns otherwise. With a positive step it must be a whole number.
func (o *Options) Number(name string, otherwise, low, high, step float64) float64 {
	switch list := o.Numbers(name, low, high, step); len(list) {
	case 0:
		return otherwise
	case 1:
		return list[0]
	}
	o.Fail(o.Expr, "%s is one number, as in %s", name, o.Example)
	return otherwise
}

// Numbers reads name = c(…), or name = 1.
func (o *Options) Numbers(name string, low, high, step float64) (list []float64) {
	v, ok := o.Value(name)
	if !ok {
		return nil
	}

	values := []formula.Expr{v}
	if v.Kind == formula.Call && v.Text == "c" {
		values = v.Args
	}

	for _, v := range values {
		x, ok := Constant(v)
		if !ok || x < low || x > high || step > 0 && x != math.Trunc(x) {
			kind := "a number"
			if step > 0 {
				kind = "a whole number"
			}
			o.Fail(v, "%s must be %s from %v to %v, got %s", name, kind, low, high, v)
			return nil // callers may go on with the default before they look at the error
		}
		list = append(list, x)
	}

	return list
}

// Constant reads a number as it is written, such as -2.5.
func Constant(e formula.Expr) (x float64, ok bool) {
	if e.Kind == formula.Operator && e.Text == "-" && len(e.Args) == 1 {
		x, ok = Constant(e.Args[0])
		return -x, ok
	}
	x, err := strconv.ParseFloat(e.Text, 64)
	return x, e.Kind == formula.Number && err == nil
}

// Has reports whether an option is given.
func (o *Options) Has(name string) bool {
	_, ok := o.Value(name)
	return ok
}
