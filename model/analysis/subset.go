package analysis

import (
	"math"
	"slices"

	"consilium/model/table"
)

// chosen returns the rows of the subset. As in R, a patient for whom the condition is missing is not in it.
func (q *Question) chosen(rows *table.Table) *table.Table {
	if q.subset == nil {
		return rows
	}

	holds := q.subset.Evaluate(rows)
	return rows.Select(func(row int) bool { return holds[row] == 1 })
}

// column returns the values of a name in all rows. NaN is a missing or useless value.
func (q *Question) column(rows *table.Table, name string) []float64 {
	values, useless := rows.Columns[name], q.spec.Invalid[name]
	if made := q.scope.FindDerived(name); made != nil {
		values = made.Evaluate(rows)
	}
	if slices.Contains(q.scope.Positive, name) {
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
