package disclosure

import (
	"math/big"
	"math/rand/v2"
	"testing"
)

func emptyAt(order int, random *rand.Rand, hospitals ...int) []float64 {
	sum := make([]float64, order*order)
	for _, places := range hospitals {
		for i, x := range Empty(places, order, random) {
			sum[i] += x
		}
	}
	return sum
}

// How many places are empty is known exactly if they are few, and is the order otherwise.
func TestEmptyPlaces(t *testing.T) {
	if !big.NewInt(field).ProbablyPrime(20) {
		t.Fatal("the field has no prime order")
	}
	random := rand.New(rand.NewPCG(3, 1))
	for range 300 {
		order := 1 + random.IntN(12)
		empty := 0
		hospitals := make([]int, 1+random.IntN(15))
		for i := range hospitals {
			hospitals[i] = random.IntN(Places + 1)
			empty += hospitals[i]
		}
		if got := EmptyIn(emptyAt(order, random, hospitals...), order); got != min(empty, order) {
			t.Fatalf("%v empty places are %d of order %d", hospitals, got, order)
		}
	}
}

// Where too many places are empty, a sum says nothing of one patient more: neither its remainders nor the rest has another
// distribution. The bounds are 5 standard errors.
func TestEmptyPlacesHideAPatient(t *testing.T) {
	const order, times = 3, 20_000
	mean := func(hospitals ...int) (remainder, zero, whole float64) {
		random := rand.New(rand.NewPCG(5, 1))
		for range times {
			for _, x := range emptyAt(order, random, hospitals...) {
				remainder += float64(uint64(x)%field) / field / times / (order * order)
				zero += float64(uint64(x)%field%2) / times / (order * order)
				whole += x / field / masks / times / (order * order)
			}
		}
		return remainder, zero, whole
	}
	r1, z1, w1 := mean(2, 2, 2, 2)
	r2, z2, w2 := mean(2, 2, 1, 2) // he is there
	for _, d := range []float64{(r1 - r2) / 0.29, (z1 - z2) / 0.5, (w1 - w2) / 0.58} {
		if !(d*d <= 25*2./(times*order*order)) {
			t.Errorf("with him the sum is another one: %v %v %v, and %v %v %v", r1, z1, w1, r2, z2, w2)
		}
	}
}
