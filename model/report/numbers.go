package report

import (
	"math"
	"strconv"
	"strings"

	"consilium/model/analysis"
)

// none stands in a table for a number that is undefined or suppressed.
const none = "–"

// maxPlain is the size from which numbers are written with an exponent.
const maxPlain = 1e10

// digits writes a number with n significant digits, and at least its whole part.
func digits(x analysis.Number, n int) string {
	v := float64(x)
	if math.IsNaN(v) || math.IsInf(v, 0) {
		return none
	}
	if v == 0 {
		return "0"
	}
	behind := max(0, n-1-int(math.Floor(math.Log10(math.Abs(v)))))
	if behind > 8 || math.Abs(v) >= maxPlain {
		return strconv.FormatFloat(v, 'e', n-1, 64)
	}
	return strconv.FormatFloat(v, 'f', behind, 64)
}

// short writes a number without zeros at its end.
func short(x analysis.Number, n int) string {
	text := digits(x, n)
	if strings.Contains(text, ".") && !strings.Contains(text, "e") {
		text = strings.TrimRight(strings.TrimRight(text, "0"), ".")
	}
	return text
}

// fixed writes a number with a fixed count of decimals, or with an exponent where that would take too many digits.
func fixed(x analysis.Number, behind int) string {
	if behind > 8 || math.Abs(float64(x)) >= maxPlain {
		return digits(x, 3)
	}
	if v := float64(x); !math.IsNaN(v) && !math.IsInf(v, 0) {
		return strconv.FormatFloat(v, 'f', behind, 64)
	}
	return none
}

// probability writes a p value as journals print it.
func probability(p analysis.Number) string {
	switch {
	case math.IsNaN(float64(p)):
		return none
	case p < 0.001:
		return "<0.001"
	}
	return fixed(p, 3)
}

// interval writes a confidence interval with n significant digits.
func interval(low, high analysis.Number, n int) string {
	if math.IsNaN(float64(low)) && math.IsNaN(float64(high)) { // both are NaN
		return none
	}
	return digits(low, n) + " to " + digits(high, n)
}

// exact writes a number for CSV. It is empty where the number is undefined.
func exact(x analysis.Number) string {
	if v := float64(x); !math.IsNaN(v) && !math.IsInf(v, 0) {
		return strconv.FormatFloat(v, 'g', -1, 64)
	}
	return ""
}

// optional writes a number that may be missing, as exact does.
func optional(x *analysis.Number) string {
	if x == nil {
		return ""
	}
	return exact(*x)
}
