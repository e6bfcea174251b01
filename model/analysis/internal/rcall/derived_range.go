package rcall

import (
	"math"
	"slices"

	"consilium/model/analysis/internal/num"
	"consilium/model/formula"
	"consilium/model/table"
)

// Sums are scaled by public ranges, and differential privacy and secret shares rely on them. The range of a derived number follows
// from the ranges in the dictionary by interval arithmetic (Moore 1966, Interval Analysis).

// extent is the range of an expression. All its values are multiples of step, unless that is 0.
type extent struct{ low, high, step float64 }

func extentOf(step float64, values ...float64) extent {
	return extent{slices.Min(values), slices.Max(values), step}
}

// positive returns the part of the range in which a logarithm or a quotient exists.
func (x extent) positive() extent {
	if x.low <= 0 {
		// The least positive value is one step. A continuous number has none, so its range is cut at a billionth of its upper end.
		x.low = max(x.step, 1e-9*x.high)
	}

	return x
}

// daysPer has the units of time, in days.
var daysPer = map[string]float64{"hours": 1. / 24, "days": 1, "weeks": 7, "months": 365.25 / 12, "years": 365.25}

// setRange gives a derived number its range and step. A time that is converted, as in days/365.25, also gets its unit, from which
// life tables choose their intervals.
func (c Call) setRange(v *table.Variable, e formula.Expr) error {
	x := c.extent(e)
	if !(x.low < x.high) || !(x.high-x.low < 1e100) {
		return e.Errorf("%s has no finite range: narrow the ranges of its variables in the dictionary, so that no divisor can be 0", v.Name)
	}
	v.Range = [2]float64{x.low, x.high}
	v.Step = x.step

	// Infer the days in one unit of the result from the ratio of the steps, or else of the ranges, and name the unit if that is within
	// 5 % of a known one.
	source := c.Dictionary.Find(e.Names()[0])
	// A source without a unit of time is taken to be in days.
	days := daysPer[source.Unit]
	if days == 0 {
		days = 1
	}
	if source.Step > 0 && x.step > 0 {
		days *= source.Step / x.step
	} else if len(e.Names()) == 1 {
		days *= (source.Range[1] - source.Range[0]) / (x.high - x.low)
	}

	for unit, length := range daysPer {
		if math.Abs(days/length-1) < 0.05 {
			v.Unit = unit
		}
	}

	return nil
}

// extent returns the range of an expression that has been evaluated without an error. It has NaN where there is no bound.
func (c Call) extent(e formula.Expr) extent {
	if e.Names() == nil {
		column, _ := e.Evaluate(1, nil)
		// A constant is a multiple of itself, so that is its step.
		return extentOf(math.Abs(column.Values[0]), column.Values[0])
	}

	switch {
	case e.Kind == formula.Name:
		v := c.Dictionary.Find(e.Text)
		if v.Levels == nil {
			return extent{v.Range[0], v.Range[1], v.Step}
		}
		if codes := NumericCodes(v); codes != nil {
			// The step is 1 if all codes are whole numbers, and else 0.
			return extentOf(num.Indicator(!slices.ContainsFunc(codes, func(x float64) bool { return x != math.Trunc(x) })), codes...)
		}
		return extent{0, 1, 1}
	case isCondition(e):
		return extent{0, 1, 1}
	case IsCall(e, "pmin", "pmax"):
		return c.extent(e.Args[0]).combine(e.Text, c.extent(e.Args[1]))
	case e.Kind == formula.Call:
		return c.extent(e.Args[0]).apply(e)
	case len(e.Args) == 1:
		x := c.extent(e.Args[0])
		return extent{-x.high, -x.low, x.step}
	}

	return c.extent(e.Args[0]).combine(e.Text, c.extent(e.Args[1]))
}

// apply returns the range of a function's values. All but abs are increasing.
func (x extent) apply(function formula.Expr) extent {
	step := 0.0
	switch function.Text {
	case "abs":
		return extent{max(0, x.low, -x.high), max(x.high, -x.low), x.step}
	case "sqrt":
		x.low = max(0, x.low)
	case "log", "log2", "log10":
		x = x.positive()
	case "floor", "round":
		step = 1
	}

	function.Args = []formula.Expr{{Kind: formula.Name, Text: "x"}}
	ends, _ := function.Evaluate(2, map[string]formula.Column{"x": {Values: []float64{x.low, x.high}}})

	return extentOf(step, ends.Values...)
}

// combine returns the range of a binary operation on x and y.
func (x extent) combine(operator string, y extent) extent {
	switch operator {
	case "+":
		return extent{x.low + y.low, x.high + y.high, commonStep(x, y)}
	case "-":
		return extent{x.low - y.high, x.high - y.low, commonStep(x, y)}
	case "*":
		return extentOf(x.step*y.step, x.low*y.low, x.low*y.high, x.high*y.low, x.high*y.high)
	case "/":
		return x.over(y)
	case "pmin":
		return extent{min(x.low, y.low), min(x.high, y.high), commonStep(x, y)}
	case "pmax":
		return extent{max(x.low, y.low), max(x.high, y.high), commonStep(x, y)}
	}

	return x.power(y)
}

// commonStep returns the smaller step if the larger one is a multiple of it, and else 0.
func commonStep(x, y extent) float64 {
	small := min(x.step, y.step)
	large := max(x.step, y.step)
	if small == 0 || math.Abs(large/small-math.Round(large/small)) > 1e-9 {
		return 0
	}

	return small
}

// over returns the range of x/y. It is NaN if y can be negative and also 0 or positive; a divisor that starts at 0 is taken from its
// first positive value.
func (x extent) over(y extent) extent {
	step := 0.0
	switch {
	case y.low == y.high:
		step = x.step / y.step
	case y.low == 0:
		y = y.positive()
	case y.low < 0 && y.high >= 0:
		return extentOf(0, math.NaN())
	}

	return extentOf(step, x.low/y.low, x.low/y.high, x.high/y.low, x.high/y.high)
}

// power returns the range of x^y, which is NaN across a pole at 0. A negative base counts only with a constant whole exponent, and
// then an even power has its minimum at 0.
func (x extent) power(y extent) extent {
	if y.low < 0 && x.low < 0 && x.high >= 0 {
		return extentOf(0, math.NaN())
	}
	if y.low < 0 && x.low == 0 {
		x = x.positive()
	}
	if y.low != y.high || y.low != math.Trunc(y.low) {
		x.low = max(0, x.low)
	}

	corners := []float64{math.Pow(x.low, y.low), math.Pow(x.low, y.high), math.Pow(x.high, y.low), math.Pow(x.high, y.high)}
	if x.low < 0 && x.high > 0 {
		corners = append(corners, 0)
	}

	return extentOf(0, corners...)
}

// DefinedFrom returns the lower end of the range in which a function is applied to a number.
func DefinedFrom(v *table.Variable, function string) float64 {
	if function != "log" {
		return v.Range[0]
	}

	return extent{v.Range[0], v.Range[1], v.Step}.positive().low
}
