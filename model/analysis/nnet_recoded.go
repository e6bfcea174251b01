package analysis

import (
	"fmt"
	"math"
	"slices"

	"consilium/internal/model/recoding"
	"consilium/model/table"
)

// This file finds the few patients whom the options ordered and merged of nnet can set apart, beside a study without these options. A
// hospital approves before any sum has shown which levels are rare, so it goes by its own table.

// recodedPatients lists the coding of each input that the options name, and the small groups that it exposes.
func (q *Question) recodedPatients(title string, usable *table.Table) (all []Used) {
	categories := q.categoricalInputs()
	for _, v := range categories {
		coding := q.network().Coding(v.Name)
		if coding.IsPlain() {
			continue
		}
		text := fmt.Sprintf("%q %q", levelTexts(v, coding.Order), levelTexts(v, coding.Merged))
		all = append(all, Used{title, recoding.Coded(v.Name, text), usable.Patients})

		// Under merged even an unlisted level may move, since a rare one follows the reference.
		var groups [][]int
		for level, rows := range rowsByLevel(v, usable.Columns[v.Name]) {
			if coding.Merged != nil || slices.Contains(coding.Order, level) {
				groups = append(groups, rows)
			}
		}
		for _, other := range categories {
			if coding.Merged != nil && other != v {
				groups = append(groups, findExceptions(usable, v, other)...)
			}
		}

		for _, rows := range groups {
			if areFewPatients(usable, rows) {
				patients, _ := usable.Identities(rows)
				all = append(all, Used{title, recoding.Exposed(v.Name), patients})
			}
		}
	}
	return all
}

// categoricalInputs returns the dictionary's categories among the inputs of a network that simplifies.
func (q *Question) categoricalInputs() (categories []*table.Variable) {
	if !q.simplifies() {
		return nil
	}

	for _, name := range q.network().Inputs() {
		if v := q.context.Dictionary.Find(name); v != nil && v.Levels != nil {
			categories = append(categories, v)
		}
	}
	return categories
}

// findExceptions returns, for each level of other that mostly coincides with some levels of v, the rows in which it does not. If one study
// has a column for that level and another has columns for these, their difference is a sum over those rows.
func findExceptions(usable *table.Table, v, other *table.Variable) (groups [][]int) {
	own := fillWithCommonest(v, usable.Columns[v.Name])
	ownRows := rowsByLevel(v, own)
	others := fillWithCommonest(other, usable.Columns[other.Name])

	for level, rows := range rowsByLevel(other, others) {
		shared := make([]int, len(v.Levels))
		for _, row := range rows {
			shared[int(own[row])]++
		}

		var exceptions []int
		for row, x := range own {
			if isExpected := 2*shared[int(x)] > len(ownRows[int(x)]); isExpected != (others[row] == float64(level)) {
				exceptions = append(exceptions, row)
			}
		}

		// Without any relation, the exceptions are about as many as the rows with the level, or without it.
		if 2*len(exceptions) < min(len(rows), usable.Rows-len(rows)) {
			groups = append(groups, exceptions)
		}
	}
	return groups
}

// fillWithCommonest gives the gaps of a category this hospital's commonest level, as an estimate of the study's.
func fillWithCommonest(v *table.Variable, values []float64) []float64 {
	commonest := 0
	rows := rowsByLevel(v, values)
	for level := range rows {
		if len(rows[level]) > len(rows[commonest]) {
			commonest = level
		}
	}

	filled := slices.Clone(values)
	for row, x := range values {
		if math.IsNaN(x) {
			filled[row] = float64(commonest)
		}
	}
	return filled
}

func rowsByLevel(v *table.Variable, values []float64) [][]int {
	rows := make([][]int, len(v.Levels))
	for row, x := range values {
		if !math.IsNaN(x) {
			rows[int(x)] = append(rows[int(x)], row)
		}
	}
	return rows
}

// areFewPatients reports whether some rows, in ascending order, belong to 1 to 9 patients.
func areFewPatients(t *table.Table, rows []int) bool {
	patients := t.CountPatients(func(row int) bool {
		_, found := slices.BinarySearch(rows, row)
		return found
	})
	return 0 < patients && patients < FewestPatients
}

func levelTexts(v *table.Variable, levels []int) (texts []string) {
	for _, level := range levels {
		texts = append(texts, v.Levels[level])
	}
	return texts
}
