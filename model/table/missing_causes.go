package table

import (
	"fmt"
	"math"
	"strings"

	"consilium/internal/base/words"
)

// These are the reasons of a [MissingCause] that counts gaps, or a category's other texts.
const (
	missingValue = "missing"
	notListed    = "not a listed level"
)

// MissingCause counts the rows in which a variable has no value for one reason.
type MissingCause struct {
	Variable string
	Reason   string // completes "age is …"
	Rows     int
}

// MissingCauses counts the NaNs among a variable's values by their reason.
func MissingCauses(variable string, values []float64) (causes []MissingCause) {
	gaps := MissingCause{Variable: variable, Reason: missingValue}
	outside := MissingCause{Variable: variable, Reason: "out of range"}
	unlisted := MissingCause{Variable: variable, Reason: notListed}
	others := MissingCause{Variable: variable, Reason: "invalid"}
	for _, x := range values {
		switch {
		case !math.IsNaN(x):
		case IsUnlisted(x):
			unlisted.Rows++
		case IsGap(x):
			gaps.Rows++
		case IsOutOfRange(x):
			outside.Rows++
		default:
			others.Rows++
		}
	}

	for _, c := range []MissingCause{gaps, outside, unlisted, others} {
		if c.Rows > 0 {
			causes = append(causes, c)
		}
	}
	return causes
}

// DescribeCauses lists causes: "age is missing in 2 rows, sex in 1, bmi is out of range in 3 rows".
func DescribeCauses(causes []MissingCause) string {
	var parts []string
	for i, c := range causes {
		if i > 0 && c.Reason == causes[i-1].Reason {
			parts = append(parts, c.Variable+" in "+words.Thousands(c.Rows))
		} else {
			parts = append(parts, fmt.Sprintf("%s is %s in %s", c.Variable, c.Reason, words.Count(c.Rows, "row")))
		}
	}
	return strings.Join(parts, ", ")
}
