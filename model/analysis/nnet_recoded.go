package analysis

import (
	"fmt"
	"math"
	"slices"

	"consilium/model/analysis/internal/num"
	"consilium/model/table"
)

// This file finds the few patients whom a network can set apart, beside a study that codes an input differently: by the options ordered and
// merged, or by its dictionary. A hospital approves before any sum has shown which levels are rare, so it goes by its own table.

// recodedPatients lists how a network that simplifies codes each input, and the small groups that another coding would expose.
func (q *Question) recodedPatients(title string, read, usable *table.Table) (all []Used) {
	if !q.simplifies() {
		return nil
	}

	addFew := func(condition string, groups [][]int) {
		for i, rows := range groups {
			if slices.ContainsFunc(groups[:i], func(earlier []int) bool { return slices.Equal(earlier, rows) }) {
				continue
			}
			for _, few := range q.fewPatients(usable, rows) {
				all = append(all, Used{title, condition, few})
			}
		}
	}

	for _, name := range q.network().Inputs() {
		v := q.context.Dictionary.Find(name)
		if v == nil { // it is a term
			continue
		}

		all = append(all, Used{title, ListedCondition(name, v.Levels), usable.Patients})
		if v.Levels != nil {
			addFew(RareCondition(name), append(rowsByValue(v, usable.Columns[name]), unlistedRows(read, usable, name)))
		}

		if coding := q.network().Coding(name); !coding.IsPlain() {
			text := fmt.Sprintf("%q %q", levelTexts(v, coding.Order), levelTexts(v, coding.Merged))
			all = append(all, Used{title, CodedCondition(name, text), usable.Patients})
			addFew(ExposedCondition(name), q.recodedRows(usable, v))
		}
	}
	return all
}

// recodedRows returns the groups of rows that the options ordered and merged of an input may move to another column.
func (q *Question) recodedRows(usable *table.Table, v *table.Variable) (groups [][]int) {
	coding := q.network().Coding(v.Name)
	if coding.Merged == nil {
		byLevel := rowsByLevel(v, usable.Columns[v.Name])
		for _, level := range coding.Order {
			groups = append(groups, byLevel[level])
		}
		return groups
	}

	// Any level may move, since a rare one follows the reference. So may the gaps, since the merged levels together may be the commonest.
	groups = rowsByValue(v, usable.Columns[v.Name])
	for _, other := range q.categoricalInputs() {
		if other != v {
			groups = append(groups, findExceptions(usable, v, other, slices.Contains(coding.MergedBy, other.Name))...)
		}
	}
	return groups
}

// fewPatients returns the patients of some rows if they are 1 to 9. Otherwise it returns those of each side that has so few, since
// training and test patients are summed separately.
func (q *Question) fewPatients(usable *table.Table, rows []int) (groups [][]uint64) {
	parts := [][]int{rows}
	if !areFewPatients(usable, rows) && q.network().Test > 0 && usable.HeldBack != nil {
		parts = make([][]int, 2)
		for _, row := range rows {
			side := int(num.Indicator(usable.HeldBack[row]))
			parts[side] = append(parts[side], row)
		}
	}

	for _, part := range parts {
		if areFewPatients(usable, part) {
			patients, _ := usable.Identities(part)
			groups = append(groups, patients)
		}
	}
	return groups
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
// has a column for that level and another has columns for these, their difference is a sum over those rows. If the call
// says that the two inputs are related, this table need not show it: its only patient with that level may be the exception.
func findExceptions(usable *table.Table, v, other *table.Variable, areRelated bool) (groups [][]int) {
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
		if areRelated || 2*len(exceptions) < min(len(rows), usable.Rows-len(rows)) {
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

// rowsByValue is rowsByLevel with a last group for the gaps.
func rowsByValue(v *table.Variable, values []float64) [][]int {
	var gaps []int
	for row, x := range values {
		if math.IsNaN(x) {
			gaps = append(gaps, row)
		}
	}
	return append(rowsByLevel(v, values), gaps)
}

// unlistedRows returns the usable rows whose gap in a category is a value in the export, which another dictionary may have read.
func unlistedRows(read, usable *table.Table, variable string) (rows []int) {
	isUnlisted := map[uint64]bool{}
	for row, fate := range read.Replaced[variable] {
		if fate.IsGap() && read.Patients != nil {
			isUnlisted[read.Patients[row]] = true
		}
	}

	for row, patient := range usable.Patients {
		if isUnlisted[patient] {
			rows = append(rows, row)
		}
	}
	return rows
}

// areFewPatients reports whether some rows belong to 1 to 9 patients.
func areFewPatients(t *table.Table, rows []int) bool {
	patients := map[uint64]bool{}
	for _, row := range rows {
		patient := uint64(row)
		if t.Repeats {
			patient = t.Subjects[row]
		}
		if patients[patient] = true; len(patients) == FewestPatients {
			return false
		}
	}
	return len(patients) > 0
}

func levelTexts(v *table.Variable, levels []int) (texts []string) {
	for _, level := range levels {
		texts = append(texts, v.Levels[level])
	}
	return texts
}
