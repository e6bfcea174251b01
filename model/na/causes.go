package na

import (
	"fmt"
	"math"
	"strings"

	"consilium/internal/base/words"
)

// Missing is the reason of a [Cause] that counts gaps.
const Missing = "missing"

// Cause counts the rows in which a variable has no value for one reason.
type Cause struct {
	Variable string
	Reason   string // completes "age is …"
	Rows     int
}

// Causes counts the NaNs among a variable's values by their reason.
func Causes(variable string, values []float64) (causes []Cause) {
	gaps := Cause{Variable: variable, Reason: Missing}
	outside := Cause{Variable: variable, Reason: "out of range"}
	others := Cause{Variable: variable, Reason: "invalid"}
	for _, x := range values {
		switch {
		case !math.IsNaN(x):
		case IsGap(x):
			gaps.Rows++
		case IsOutOfRange(x):
			outside.Rows++
		default:
			others.Rows++
		}
	}

	for _, c := range []Cause{gaps, outside, others} {
		if c.Rows > 0 {
			causes = append(causes, c)
		}
	}
	return causes
}

// Describe lists causes: "age is missing in 2 rows, sex in 1, bmi is out of range in 3 rows".
func Describe(causes []Cause) string {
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
