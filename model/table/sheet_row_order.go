package table

import (
	"cmp"
	"fmt"
	"math"
)

// row = "first" and "last" go by the order of the file, and some exports list a patient's newest visit first. The rows are not sorted,
// since people also write "first" for the newest.

// reportFallingDate warns of a column of dates that is earlier in the last row of most patients than in their first.
func (o *loader) reportFallingDate() {
	s := o.sheet
	p := s.patients
	for _, column := range s.dateColumns() {
		// Only the whole column shows whether 05/07/2026 begins with the day, so the other order is tried if a date rules one out.
		falling, repeated, isValid := s.countFalling(column, cmp.Or(orderOf(o.mapping.Dates), dayFirst))
		if !isValid && o.mapping.Dates == "" {
			falling, repeated, _ = s.countFalling(column, monthFirst)
		}
		if 2*falling <= repeated {
			continue
		}

		taken, other := "newest", rowLast
		if p.which == rowLast {
			taken, other = "oldest", rowFirst
		}
		o.report.add(Finding{
			Message: fmt.Sprintf("the date %s falls from row to row in most patients, so row = %q takes their %s row",
				s.names[column], p.which, taken),
			Hint: fmt.Sprintf("if you mean the other end, write row = %q", other),
		})
		return
	}
}

// dateColumns returns the columns that have a date in one of the first rows, apart from that of the patients.
func (s *sheet) dateColumns() (columns []int) {
	const sampledRows = 50

	hasDate := map[int]bool{}
	s.sample(s.start, sampledRows, func(cells [][]byte) {
		for column, cell := range cells {
			hasDate[column] = hasDate[column] || !math.IsNaN(daysOf(cell, dayFirst)) || !math.IsNaN(daysOf(cell, monthFirst))
		}
	})
	for column := range s.names {
		if hasDate[column] && column != s.patients.at {
			columns = append(columns, column)
		}
	}
	return columns
}

// countFalling counts the patients with several dates in a column, and those whose last date is before their first. It also reports
// whether all dates exist in that order of day and month.
func (s *sheet) countFalling(column int, order byte) (falling, repeated int, isValid bool) {
	isValid = true
	first := map[uint64]float64{}
	last := map[uint64]float64{}
	_ = s.walk(func(_, line int, cells [][]byte) { // the file has been read before
		if column >= len(cells) || line >= len(s.patients.keyAt) {
			return
		}

		days := daysOf(cells[column], order)
		patient := s.patients.patientAt(line)
		if math.IsNaN(days) {
			isValid = isValid && math.IsNaN(daysOf(cells[column], monthFirst))
		} else if _, isKnown := first[patient]; isKnown {
			last[patient] = days
		} else {
			first[patient] = days
		}
	})

	for patient, days := range last {
		if days < first[patient] {
			falling++
		}
	}
	return falling, len(last), isValid
}

// daysOf returns a cell's date in days since 1970-01-01, or NaN.
func daysOf(cell []byte, order byte) float64 {
	cell = trim(cell)
	if days, isCommon := parseCommonDate(cell); isCommon {
		return days
	}
	if parts, isDate := splitDate(cell); isDate {
		days, _ := parts.days(order)
		return days
	}
	return math.NaN()
}
