package table

import (
	"strings"

	"consilium/model/formula"
)

// Condition makes a variable of a condition that is not in the dictionary, such as outcome == 'relapse'. It uses the dictionary's
// variables.
func (d *Dictionary) Condition(e formula.Expr) (*Variable, error) {
	if unknown := e.Find(func(part formula.Expr) bool { return part.Kind == formula.Name && d.Find(part.Text) == nil }); unknown != nil {
		return nil, unknown.Unknown("variable", d.names())
	}
	if err := d.refuseFiles(e); err != nil { // paths of images and identifiers are no values to compute with
		return nil, err
	}
	if _, err := e.Condition(0, d.columns(e)); err != nil { // evaluating no rows checks the types
		return nil, err
	}
	name := strings.TrimSuffix(strings.TrimPrefix(e.String(), "("), ")")
	return &Variable{Name: name, Levels: formula.Truth, Value: &e}, nil
}

// Compute returns the value of such a condition in each row: 0, 1, or NaN where a missing value leaves it open.
func (d *Dictionary) Compute(condition *Variable, t *Table) []float64 {
	columns := d.columns(*condition.Value)
	for name, c := range columns {
		c.Values = t.Columns[name]
		columns[name] = c
	}
	c, err := evaluate(*condition.Value, t.Rows, columns)
	if err != nil {
		panic(err) // Condition has checked the expression
	}
	return c.Values
}
