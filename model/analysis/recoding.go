package analysis

import (
	"fmt"
	"strings"
)

// This file names the groups by which a hospital remembers how a network has coded its inputs. Two networks on the same patients
// that code an input differently reveal the totals of the patients who change columns.
//
// The names are stored in every home's memory of earlier studies, so they never change.

const (
	coded   = " is coded as "
	exposed = " may be read differently"
	listed  = " is listed with the levels "
	rare    = " may be read differently under other levels"
)

// CodedCondition returns the condition that records what a call says about a variable's levels. Equal texts of coding stand for equal columns.
func CodedCondition(variable, coding string) string { return variable + coded + coding }

// ExposedCondition returns the condition of a few patients whom a call with another coding of the variable could set apart.
func ExposedCondition(variable string) string { return variable + exposed }

// ListedCondition returns the condition that records a variable's levels in the dictionary. A number has none.
func ListedCondition(variable string, levels []string) string {
	return variable + listed + fmt.Sprintf("%q", levels)
}

// RareCondition returns the condition of a few patients whom a dictionary with other levels of the variable, or with none, could set apart.
func RareCondition(variable string) string { return variable + rare }

// CutCoded is the inverse of [CodedCondition].
func CutCoded(condition string) (variable, coding string, found bool) {
	return strings.Cut(condition, coded)
}

// CutExposed is the inverse of [ExposedCondition].
func CutExposed(condition string) (variable string, found bool) {
	return strings.CutSuffix(condition, exposed)
}

// CutListed is the inverse of [ListedCondition], but returns the levels as one text.
func CutListed(condition string) (variable, levels string, found bool) {
	return strings.Cut(condition, listed)
}

// CutRare is the inverse of [RareCondition].
func CutRare(condition string) (variable string, found bool) {
	return strings.CutSuffix(condition, rare)
}

// IsListing reports whether a condition is one of [ListedCondition]. Releases up to 0.13.0 stored none.
func IsListing(condition string) bool { return strings.Contains(condition, listed) }

// IsRecoding reports whether this package has named a condition.
func IsRecoding(condition string) bool {
	return strings.Contains(condition, coded) || strings.Contains(condition, exposed) || IsListing(condition)
}
