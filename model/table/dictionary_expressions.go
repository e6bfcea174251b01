package table

import (
	"strings"

	"consilium/model/formula"
)

// Condition turns a condition in a question, such as outcome == 'relapse', into a binary variable that is not part of the dictionary. It
// checks the names and types in the condition, so that [Dictionary.Compute] cannot fail.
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

// Compute evaluates a variable from [Dictionary.Condition] in each row: 0, 1, or NaN where a missing value leaves it undecided.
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
