package analysis

import (
	"math"
	"slices"

	"consilium/model/formula"
	"consilium/model/table"
)

// derivation is a variable that a question computes from each patient's own row. The question uses it like one of the dictionary,
// under its own text, so the disclosure rules apply to it unchanged.
type derivation struct {
	*table.Variable
	reads   []string // variables of the dictionary
	compute func(rows *table.Table) []float64
}

// condition makes a binary variable of an expression, such as outcome == 'relapse'.
func (c call) condition(e formula.Expr) (*table.Variable, error) {
	v, err := c.Dictionary.Condition(e)
	if err != nil {
		return nil, err
	}

	return c.define(&derivation{v, e.Names(), func(rows *table.Table) []float64 { return c.Dictionary.Compute(v, rows) }}), nil
}

// define adds a derived variable, unless the question has one of that name already.
func (r *reading) define(d *derivation) *table.Variable {
	if same := r.derivation(d.Name); same != nil {
		return same.Variable
	}
	r.made = append(r.made, d)

	return d.Variable
}

// derivation finds the one with that name, or returns nil.
func (r *reading) derivation(name string) *derivation {
	if i := slices.IndexFunc(r.made, func(d *derivation) bool { return d.Name == name }); i >= 0 {
		return r.made[i]
	}

	return nil
}

// named finds a derived variable, or one of the dictionary.
func (c call) named(name string) *table.Variable {
	if d := c.derivation(name); d != nil {
		return d.Variable
	}

	return c.Dictionary.Find(name)
}

// column returns the values of a name in all rows. NaN is a missing or useless value.
func (q *Question) column(rows *table.Table, name string) []float64 {
	values, useless := rows.Columns[name], q.useless[name]
	if made := q.derivation(name); made != nil {
		values = made.compute(rows)
	}
	if useless == nil {
		return values
	}
	values = slices.Clone(values)
	for i := range values {
		if useless(rows, i) {
			values[i] = math.NaN()
		}
	}
	return values
}
