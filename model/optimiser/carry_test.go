package optimiser

import (
	"math"
	"math/rand/v2"
	"testing"
)

func TestTheTotalIsThatOfEveryHospitalsFadedGradient(t *testing.T) {
	const hospitals = 6
	gradientOf := func(hospital int, weight float64) float64 { return math.Sin(float64(hospital) * weight) }

	for seed := range uint64(5) {
		random := rand.New(rand.NewPCG(seed, 0))
		state := Replicated{}
		weights := []float64{0} // by round
		last := map[int]int{}

		for round := 1; round <= 300; round++ {
			weights = append(weights, random.NormFloat64())
			sum := []float64{0}
			var present []int
			for h := 1; h <= hospitals; h++ {
				// The first is always there, the second is lost for good, and the last joins late.
				if h > 1 && random.IntN(3) == 0 || h == 2 && round > 100 || h == hospitals && round < 20 {
					continue
				}
				part, _ := CarriedPart(CarryAt(state, h), round, weights[round:], func(w []float64) []float64 { return []float64{gradientOf(h, w[0])} })
				sum[0] += part[0]
				present = append(present, h)
				last[h] = round
			}

			state = TakeCarried(state, round, weights[round:], sum, present)
			total := CarriedTotal(state)

			var want float64
			for h, s := range last {
				want += math.Pow(0.98, float64(round-s)) * math.Pow(float64(s)/float64(round), 2) * gradientOf(h, weights[s])
			}
			if !(math.Abs(total[0]-want) <= 1e-12) {
				t.Fatalf("seed %d, round %d: the total is %v, want %v", seed, round, total[0], want)
			}
			if copies := len(state) - 2; copies > 1+hospitals-len(present) {
				t.Fatalf("seed %d, round %d: %d copies of the weights are kept with %v present", seed, round, copies, present)
			}
		}

		if left := ForgetCarried(state); len(left) > 0 || !IsCarrying(state) {
			t.Errorf("%v is left of %v", left, state)
		}
	}
}

// docs/data-protection.md gives this figure.
func TestWhatRemainsOfAWithdrawnGradient(t *testing.T) {
	if got := fade(200, 300); math.Round(100*got) != 6 {
		t.Errorf("%v remains, want 6 %%", got)
	}
}
