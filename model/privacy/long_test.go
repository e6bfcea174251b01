//go:build long

package privacy

import (
	"math"
	"testing"
	"time"

	_ "consilium/internal/test/seeds"
)

// The time does not tell what was drawn: fractions of a nanosecond an entry would, if the table were
// left at the first entry that is not reached.
func TestDrawTakesTheSameTimeForAll(t *testing.T) {
	table := cumulativeTable()
	fastest := [2]time.Duration{time.Hour, time.Hour}
	for range 200 {
		for side, high := range []uint64{0, math.MaxUint64} {
			start := time.Now()
			for range 1000 {
				sampleBase(table, high, high, 0)
			}
			fastest[side] = min(fastest[side], time.Since(start))
		}
	}
	if ratio := float64(fastest[0]) / float64(fastest[1]); ratio < 0.9 || ratio > 1.1 {
		t.Errorf("0 takes %v, the largest %v", fastest[0], fastest[1])
	}
}
