//go:build long

package analysis

import (
	"slices"
	"testing"

	"consilium/internal/base/processor"
)

// TestTimeIsLinearInQuestions compares processor times, with room for their scatter: 16 times the questions would take 256 times as long
// if each searched the whole state.
func TestTimeIsLinearInQuestions(t *testing.T) {
	tables := invented()
	q := question(t, "lm(bmi ~ age)", Context{Dictionary: ward})
	seconds := func(questions int) float64 {
		start := processor.Time()
		ask(t, Together(slices.Repeat([]*Question{q}, questions)), tables)
		return (processor.Time() - start).Seconds()
	}
	if few, many := seconds(200), seconds(3200); !(many <= 48*few) {
		t.Errorf("200 questions take %.2f s, and 3,200 take %.2f s", few, many)
	}
}
