package holdout

import (
	"fmt"
	"math"

	"consilium/model"
	"consilium/model/table"
)

// minGroups is the number of equally large groups of rows below which the test fraction has a standard deviation above 0.07.
const minGroups = 50

// Warning returns sentences on a table whose test rows are no fair sample because equal rows were drawn together, or "".
func Warning(rows *table.Table, isTest func(row int) bool) string {
	if rows.Subjects != nil || !splitsFewGroups(rows.Patients, isTest) {
		return ""
	}

	tested := 0
	for row := range rows.Rows {
		if isTest(row) {
			tested++
		}
	}
	return fmt.Sprintf("The table has few distinct rows and no patient identifier, so equal rows are held out together. Here %d of %d "+
		"rows are test rows, and the model never trains on their values. Add a column that identifies each patient.", tested, rows.Rows)
}

// TaskWarning is Warning for the examples of a task. It compares their values, by which a private task draws even with an identifier.
func TaskWarning(train, test *model.Dataset) string {
	keys := append(hashExamples(train), hashExamples(test)...)
	isTest := func(row int) bool { return row >= train.Rows() }
	if test.Rows() == 0 || !splitsFewGroups(keys, isTest) {
		return ""
	}
	return fmt.Sprintf("The table has few distinct rows, and equal rows are held out together. Here %d of %d rows are test rows, and "+
		"the model never trains on their values, which biases it. A study with test_fraction = 0 trains on all rows.", test.Rows(), len(keys))
}

func hashExamples(d *model.Dataset) []uint64 {
	hashes := make([]uint64, d.Rows())
	for row := range hashes {
		hashes[row] = model.SplitMix64(0, math.Float64bits(d.Y[row]))
		for _, x := range d.Row(row) {
			hashes[row] = model.SplitMix64(hashes[row], math.Float64bits(x))
		}
	}
	return hashes
}

// splitsFewGroups reports whether the rows with equal keys form only a few groups, each of which lies wholly on one side.
func splitsFewGroups(keys []uint64, isTest func(row int) bool) bool {
	if len(keys) == 0 {
		return false
	}

	copies := map[uint64]float64{}
	sides := map[uint64]bool{}
	for row, key := range keys {
		if copies[key] > 0 && sides[key] != isTest(row) {
			return false
		}
		copies[key]++
		sides[key] = isTest(row)
	}

	squares := 0.0
	for _, n := range copies {
		squares += float64(n * n)
	}

	// This is Kish's effective sample size. A table that is merely small has as many groups as rows.
	n := float64(len(keys))
	groups := n * n / squares
	return groups < minGroups && groups < n/2
}
