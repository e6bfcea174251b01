package trainer

import (
	"math"
	"slices"
	"strconv"
)

// mixesInPlace reports whether raising some patients' numbers changes the examples of others. The rows keep their places and their
// categories, so a program's own split stays the same, as it does not in the parts of a table.
func mixesInPlace(whole trialTable, all examples, run trial) bool {
	all = all.withTests()
	if all.count > whole.rows() {
		return false
	}
	raised, raisedRows := whole.withRaisedNumbers()
	found, err := run(raised)
	if found = found.withTests(); err != nil || len(found.fingerprints) != len(all.fingerprints) {
		return false
	}

	// A split that follows these numbers can also exchange examples for the rows that it does not pass on.
	changed := math.Round((1 - all.shareAmong(found)) * float64(len(all.fingerprints)))
	if changed <= float64(raisedRows+whole.rows()-all.count) {
		return false
	}
	again, err := run(whole)
	return err == nil && again.withTests().equal(all) // or chance has changed them
}

// withRaisedNumbers gives every fifth training patient the largest number of each column. It also returns how many rows these have.
func (t trialTable) withRaisedNumbers() (_ trialTable, rows int) {
	largest := t.largestNumbers()
	t.training = slices.Clone(t.training)
	for i := 0; i < len(t.training); i += 5 {
		for column, number := range largest {
			if t.training[i][0][column] != "" { // a program may drop incomplete rows
				t.training[i] = t.training[i].with(column, number)
			}
		}
		rows += len(t.training[i])
	}
	return t, rows
}

// largestNumbers returns the maximum of each numeric column that is no category.
func (t trialTable) largestNumbers() map[int]string {
	largest := map[int]string{}
	rows := slices.Concat(t.training...)
	for column := range t.header {
		most := math.Inf(-1)
		for _, row := range rows {
			if x, err := strconv.ParseFloat(row[column], 64); err == nil && x > most {
				most, largest[column] = x, row[column]
			}
		}
	}
	for column := range t.fewValued() {
		delete(largest, column)
	}
	return largest
}
