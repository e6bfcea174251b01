package spdz

import (
	"math"
	"testing"

	"consilium/internal/test/long"
)

// TestSigmoid compares the curve on shares with the logistic one, over its whole interval.
func TestSigmoid(t *testing.T) {
	long.SkipIfShort(t)

	for parties, steps := range map[int]int{3: 100, 4: 100, 10: 10} { // the polynomial is the same, and ten parties cost most
		values := make([]float64, 2*steps+1)
		for i := range values {
			values[i] = float64(i-steps) / float64(steps)
		}
		run(t, parties, Config{Threshold: (parties - 1) / 2}, 1, func(e *Engine) error {
			e.SetFraction(e.sigmoidBits())
			x, err := shared(e, len(values), 1, values, 1)
			if err != nil {
				return err
			}
			y, err := e.Sigmoid(x)
			if err != nil {
				return err
			}
			opened, err := e.Open(y)
			if e.Self() > 1 || err != nil {
				return err
			}
			worst := 0.0
			for i, v := range opened {
				worst = max(worst, math.Abs(v-1/(1+math.Exp(-sigmoidReach*values[i]))))
			}
			t.Logf("%d parties: off by %.1e", parties, worst)
			if !(worst <= 2e-4) {
				t.Errorf("%d parties: off by %.1e", parties, worst)
			}
			return nil
		})
	}
}
