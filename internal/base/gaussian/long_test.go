//go:build long

package gaussian

import (
	"math"
	"testing"
	"time"
)

// The time of a trial does not depend on its value, or on whether it is accepted.
func TestATrialTakesTheSameTimeForAllValues(t *testing.T) {
	table := tables()
	trials := [2]*[trialBytes]byte{trialOf(fraction{}, 1<<40, 0, 1), trialOf(fraction{math.MaxUint64, math.MaxUint64}, 1<<46, 1, stride-1)}
	fastest := [2]time.Duration{time.Hour, time.Hour}
	for range 200 {
		for side, random := range trials {
			start := time.Now()
			for range 10_000 {
				table.trial(random, nil)
			}
			fastest[side] = min(fastest[side], time.Since(start))
		}
	}
	if ratio := float64(fastest[0]) / float64(fastest[1]); !(ratio >= 0.9 && ratio <= 1.1) {
		t.Errorf("1 takes %v, the largest value %v", fastest[0], fastest[1])
	}
}
