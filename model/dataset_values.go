package model

import (
	"strconv"
	"strings"
)

// parseNumber reads a decimal number as people and programs write it into tables. It refuses other forms that Go accepts: NaN,
// Inf, hexadecimal and underscores.
func parseNumber(text string) (x float64, ok bool) {
	x, err := strconv.ParseFloat(text, 64)
	return x, err == nil && strings.Trim(text, "0123456789+-.eE") == ""
}

// sameValue reports whether two levels of a task would match the same cell. It compares numbers by value ("1" equals "1.0"), and
// anything else as text.
func sameValue(a, b string) bool {
	x, isNumber := parseNumber(a)
	y, isToo := parseNumber(b)
	return a == b || isNumber && isToo && x == y
}
