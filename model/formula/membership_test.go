package formula

import (
	"fmt"
	"math"
	"testing"
)

// Conditions are written with R's operators, and treat missing values as R does.
func TestOperatorsOfR(t *testing.T) {
	columns := map[string]Column{
		"stage": {Values: []float64{1, 2, 3, math.NaN()}},
		"sex":   {Values: []float64{0, 1, 0, 1}, Levels: []string{"f", "m"}},
	}

	for text, want := range map[string]string{
		"sex == 'm' & stage > 1":         "[0 1 0 NaN]",
		"stage == 1 | sex == 'm'":        "[1 1 0 1]",
		"!(stage > 2) && !is.na(stage)":  "[1 1 0 0]",
		"stage %in% c(1, 3)":             "[1 0 1 0]",
		"!stage %in% 2:3":                "[1 0 0 1]",
		"trial$sex %in% 'f' || stage==2": "[1 1 1 NaN]",
	} {
		e, err := Parse(text)
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		if got, err := e.Condition(4, columns); err != nil || fmt.Sprint(got) != want {
			t.Errorf("%s is %v, %v; R has %s", text, got, err, want)
		}
	}
}
