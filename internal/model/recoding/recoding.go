// Package recoding names the groups by which a hospital remembers how a network has coded its categories. Two networks on the same
// patients that code a category differently reveal the totals of the patients who change columns.
//
// The names are stored in every home's memory of earlier studies, so they never change.
package recoding

import "strings"

const (
	coded   = " is coded as "
	exposed = " may be read differently"
)

// Coded returns the condition that records a variable's coding. Equal texts of coding stand for equal columns.
func Coded(variable, coding string) string { return variable + coded + coding }

// Exposed returns the condition of a few patients whom another coding of the variable could set apart.
func Exposed(variable string) string { return variable + exposed }

// CutCoded is the inverse of [Coded].
func CutCoded(condition string) (variable, coding string, found bool) {
	return strings.Cut(condition, coded)
}

// CutExposed is the inverse of [Exposed].
func CutExposed(condition string) (variable string, found bool) {
	return strings.CutSuffix(condition, exposed)
}

// IsCondition reports whether this package has named a condition.
func IsCondition(condition string) bool {
	return strings.Contains(condition, coded) || strings.HasSuffix(condition, exposed)
}
