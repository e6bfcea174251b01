package optimiser

import (
	"math"
	"slices"
	"testing"
)

func TestAGradientFadesWithTheLengthOfTheSteps(t *testing.T) {
	gradientOf := func(hospital int, weight float64) float64 { return float64(10*hospital) + weight }
	state := Replicated{}
	var left float64 // the weight at which the second hospital took its last gradient

	for i, c := range []struct {
		weight   float64
		present  []int
		fade     float64 // of the second hospital
		returned int
	}{
		{0, []int{1}, 0, 1},
		{1, []int{1, 2}, 1, 2}, // its first sum
		{2.5, []int{1}, 0.5, 2},
		{2.5, []int{1}, 0.5, 2},
		{1, []int{1}, 0.25, 2},
		{2, []int{1, 2}, 1, 2}, // after a brief absence
		{2, []int{1}, 1, 2},
		{2, []int{1}, 1, 2},
		{2, []int{1}, 1, 2},
		{6.5, []int{1}, 0.25, 2},
		{3, []int{1, 2}, 1, 11},
	} {
		round, weights := i+1, []float64{c.weight}
		sum := []float64{0}
		for _, h := range c.present {
			part, _ := CarriedPart(CarryAt(state, h), round, weights, func(w []float64) []float64 { return []float64{gradientOf(h, w[0])} })
			sum[0] += part[0]
		}
		if slices.Contains(c.present, 2) {
			left = c.weight
		}
		state = TakeCarriedByDistance(state, round, weights, sum, c.present)

		if CarriedWeight(state, 2) != c.fade || LastReturn(state) != c.returned {
			t.Errorf("round %d: weight %v and a return in round %d, want %v and %d", round, CarriedWeight(state, 2), LastReturn(state), c.fade, c.returned)
		}
		if got, want := CarriedTotal(state)[0], gradientOf(1, c.weight)+c.fade*gradientOf(2, left); !(math.Abs(got-want) <= 1e-12) {
			t.Errorf("round %d: the total is %v, want %v", round, got, want)
		}
	}

	if rest := ForgetCarried(state); len(rest) > 0 {
		t.Errorf("%v is not forgotten", rest)
	}
}
