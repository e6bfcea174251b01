package analysis

import (
	"math"
	"slices"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/privacy"
)

// Without noise, a training whose rounds have a surplus reaches the same weights as one at the floor, from words that are finer by the
// root of the ratio of the noises.
func TestAPrivateNetworkScalesItsWordsToTheSurplus(t *testing.T) {
	const rounds, noises = 5, 1
	tables := similarHospitals(1, 1200, 1, 0.1)
	asked := Together{question(t, "nnet(died ~ age + marker, rounds = 5, sampling = 0.5)", Context{Dictionary: riskFactors, Private: true})}
	n, err := asked.WithSampling(privacy.Settings{Epsilon: 8, Delta: 1e-5, Noises: noises}, len(tables))
	require.NoError(t, err)
	_, limit := n.Size()

	// A presence word without a level is that of no member.
	levelless := make([]int64, n.Next(Known{}))
	levelless[0] = int64(len(tables)) * (2*privacy.Most*int64(len(tables)) + 2)
	if _, err := n.Take(Known{}, levelless, 0); err == nil {
		t.Error("a sum that does not state its surplus is taken")
	}

	take := func(known Known, surplus int) (last []int64, next Known) {
		sum := make([]int64, n.Next(known))
		for h, rows := range tables {
			last = n.Add(known, rows, [32]byte{byte(h)}, surplus)
			for i, word := range last {
				sum[i] += word
			}
		}
		next, err := n.Take(known, sum, 0)
		require.NoError(t, err)
		return last, next
	}

	var numbers []int
	for known := (Known{}); n.Next(known) > 0; {
		number, lastSet, err := n.PrivateStep(known)
		require.NoError(t, err)
		numbers = append(numbers, number)
		if lastSet != min(number-1, 1)*len(tables) {
			t.Errorf("sum %d follows a set of %d", number, lastSet)
		}

		surplus := len(tables) - 1
		coarse, atFloor := take(known, 0)
		fine, raised := take(known, surplus)
		for i := 1; i < len(fine); i++ {
			want := float64(coarse[i]) * math.Sqrt(float64(noises+surplus)/noises)
			if !(math.Abs(float64(fine[i])-want) <= 2+1e-3*math.Abs(want)) || fine[0]+privacy.Most > limit {
				t.Fatalf("sum %d: word %d is %d, want %.0f", number, i, fine[i], want)
			}
		}
		for i, want := range n.state(atFloor)["weights"] {
			if got := n.state(raised)["weights"][i]; !(math.Abs(got-want) <= 1e-3) {
				t.Fatalf("sum %d: weight %d is %v, and %v at the floor", number, i, got, want)
			}
		}
		known = raised
	}

	if want := []int{1, 2, 3, 4, 5, 1 + rounds, 2 + rounds, 3 + rounds}; !slices.Equal(numbers, want) {
		t.Errorf("the sums have the numbers %v", numbers)
	}
}
