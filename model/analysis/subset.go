package analysis

import (
	"math"
	"slices"

	"consilium/model/formula"
	"consilium/model/table"
)

// takeSubset removes subset = … from the call, and returns its condition, or nil. A subset is a population of one question: all
// that the question counts and sums, its check for small groups included, is about these patients.
func (c *call) takeSubset() (*derivation, error) {
	last := len(c.Args) - 1
	if last < 0 || !isArgument(c.Args[last]) || c.Args[last].Args[0].Text != "subset" {
		return nil, nil
	}

	condition := c.Args[last].Args[1]
	c.Args = c.Args[:last]
	if condition.Names() == nil {
		return nil, condition.Errorf("rows have no numbers across hospitals: a subset is a condition, as in subset = age >= 18")
	}
	if condition.Kind == formula.Name {
		condition = operator("==", condition, formula.Expr{Kind: formula.Text, Text: formula.Truth[1], At: condition.At})
	}

	v, err := c.condition(condition)
	if err != nil {
		return nil, err
	}

	return c.findDerived(v.Name), nil
}

// chosen returns the rows of the subset. As in R, a patient for whom the condition is missing is not in it.
func (q *Question) chosen(rows *table.Table) *table.Table {
	if q.subset == nil {
		return rows
	}

	holds := q.subset.evaluate(rows)
	return rows.Select(func(row int) bool { return holds[row] == 1 })
}

// column returns the values of a name in all rows. NaN is a missing or useless value.
func (q *Question) column(rows *table.Table, name string) []float64 {
	values, useless := rows.Columns[name], q.spec.invalid[name]
	if made := q.scope.findDerived(name); made != nil {
		values = made.evaluate(rows)
	}
	if slices.Contains(q.scope.positive, name) {
		values = slices.Clone(values)
		for i, x := range values {
			if x <= 0 {
				values[i] = math.NaN()
			}
		}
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
