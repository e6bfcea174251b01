// Package localfit compares one hospital's patients with a finished joint nnet. No reader can tell that a partner's glucose has another
// unit, or that its flag is reversed, but the model then fits some hospital badly.
//
// The findings describe that hospital's patients, and never leave it.
package localfit

import (
	"cmp"
	"math"
	"slices"

	"consilium/internal/base/words"
	"consilium/model/fitted"
	"consilium/model/nnetcall"
	"consilium/model/screening"
	"consilium/model/table"
)

const (
	minValues   = 20     // of an input, for either rule
	maxPatients = 20_000 // bounds the time of a check
)

// Finding is an input that does not fit the model.
type Finding struct {
	Input string
	Text  string // for lay readers, with the number here and the model's
	Sign  string // of another unit, as a question on a table words it; only from [Scales]

	strength   float64 // orders the findings of one rule
	isReversed bool    // it is one of the rule on directions
}

func newFinding(input, text string, strength float64) Finding {
	return Finding{Input: input, Text: words.Printable(text), strength: math.Abs(strength)} // labels and levels come from another hospital
}

// Check applies the rules on scales and on directions to a table that was read for the model's study. An input has at most one finding.
func Check(m *fitted.Model, t *table.Table) []Finding {
	t = sample(m, t)
	findings := Scales(m, t)
	for _, f := range directions(m, t) {
		if !slices.ContainsFunc(findings, func(earlier Finding) bool { return earlier.Input == f.Input }) {
			f.isReversed = true
			findings = append(findings, f)
		}
	}
	return findings
}

// sample returns the first row of each patient in the call's subset, because the tests assume independent rows. It thins a large table.
func sample(m *fitted.Model, t *table.Table) *table.Table {
	call, _ := nnetcall.Read(m.Question)
	if subset, has := call.Arguments["subset"]; has {
		within, err := evaluate(subset, t)
		t = t.Select(func(row int) bool { return err == nil && within.Values[row] == 1 })
	}

	if t.Subjects != nil {
		first := map[uint64]int{}
		for row, subject := range slices.Backward(t.Subjects) {
			first[subject] = row
		}
		t = t.Select(func(row int) bool { return first[t.Subjects[row]] == row })
	}
	return thin(t)
}

// thin returns at most maxPatients evenly spaced rows.
func thin(t *table.Table) *table.Table {
	stride := 1 + t.Rows/maxPatients
	return t.Select(func(row int) bool { return row%stride == 0 })
}

func sortByStrength(findings []Finding) {
	slices.SortStableFunc(findings, func(a, b Finding) int { return cmp.Compare(b.strength, a.strength) })
}

// isMeasurement reports whether a number describes patients. Dates and the numbers of rows or centres differ between hospitals anyway.
func isMeasurement(v *table.Variable, t *table.Table) bool {
	if screening.Unsuited(v, []*table.Table{t}) != "" || screening.IsCalendarYear(v) {
		return false
	}
	return !v.IsNumbering() && !isSerial(recorded(t.Columns[v.Name]))
}

// isSerial reports whether sorted values are whole and all different, although measurements as close together would have many ties.
func isSerial(sorted []float64) bool {
	const minExpectedTies = 10

	isFraction := func(x float64) bool { return x != math.Trunc(x) }
	if len(sorted) == 0 || countDistinct(sorted) < len(sorted) || slices.ContainsFunc(sorted, isFraction) {
		return false
	}
	n := float64(len(sorted))
	return n*n/2 >= minExpectedTies*(sorted[len(sorted)-1]-sorted[0])
}

// recorded returns the values that are not missing, sorted.
func recorded(column []float64) []float64 {
	return slices.DeleteFunc(slices.Sorted(slices.Values(column)), math.IsNaN)
}

func countDistinct(sorted []float64) int { return len(slices.Compact(slices.Clone(sorted))) }
