package screening

import (
	"math"
	"slices"

	"consilium/model/formula"
	"consilium/model/table"
)

// Leak is an input that may be known only after the outcome.
type Leak struct {
	Input      string
	Sign       string // a clause that names the input
	IsFollowUp bool   // by its name, it is the time until the event or the censoring
}

// Leaks screens the inputs of a network on the pooled tables. outcome is the left side of a valid formula. Each input is judged alone, so
// it misses a leak that takes two, such as a start and an end.
func Leaks(d *table.Dictionary, tables []*table.Table, outcome formula.Expr, inputs []string) (leaks []Leak) {
	y := newTarget(d, tables, outcome)
	for _, name := range inputs {
		v := d.Find(name)
		x := pool(tables, name)

		leak := Leak{Input: name, IsFollowUp: y.isStatus() && namesFollowUp(v, y.variable)}
		switch {
		case leak.IsFollowUp:
			leak.Sign = name + " seems to be a time of follow-up"
		case y.isDecidedByAbsence(x):
			leak.Sign = "whether " + name + " is recorded nearly decides the outcome"
		case y.isDecidedByValue(v, x):
			leak.Sign = name + " alone nearly decides the outcome"
		default:
			continue
		}
		leaks = append(leaks, leak)
	}
	return leaks
}

// maxStatuses is the number of values up to which a numeric outcome is screened as classes, such as censored, transplanted and dead.
const maxStatuses = 4

// target is an outcome in the pooled tables. Of a survival time, it is the event.
type target struct {
	variable *table.Variable // the column from which it comes
	values   []float64
	classes  []float64 // nil for a quantity
}

func newTarget(d *table.Dictionary, tables []*table.Table, e formula.Expr) target {
	if e.Kind == formula.Call && e.Text == "Surv" {
		e = e.Args[len(e.Args)-1]
	}
	if e.Kind == formula.Operator && e.Text == "=" { // a named argument
		e = e.Args[1]
	}

	y := target{variable: &table.Variable{}}
	for _, name := range slices.Backward(e.Names()) {
		if v := d.Find(name); v != nil {
			y.variable = v
		}
	}

	if condition, err := d.Condition(e); err == nil && e.Kind == formula.Operator {
		for _, t := range tables {
			y.values = append(y.values, d.Compute(condition, t)...)
		}
	} else {
		y.values = pool(tables, y.variable.Name)
	}

	distinct := slices.Compact(slices.DeleteFunc(slices.Sorted(slices.Values(y.values)), math.IsNaN))
	if y.variable.Levels != nil || len(distinct) <= maxStatuses || e.Kind == formula.Call {
		y.classes = append([]float64{}, distinct...)
	}
	return y
}

func (y target) isStatus() bool { return y.classes != nil && len(y.classes) <= maxStatuses }

func pool(tables []*table.Table, name string) (values []float64) {
	for _, t := range tables {
		values = append(values, t.Columns[name]...)
	}
	return values
}
