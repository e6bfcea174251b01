package adaptive

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestEigenvectorsRebuildTheirMatrix(t *testing.T) {
	const order = 12
	random := rand.New(rand.NewPCG(1, 1))
	want := newMatrix(order)
	var a [][]float64
	for i := range order {
		for j := i; j < order; j++ {
			want[i][j] = random.NormFloat64()
			want[j][i] = want[i][j]
		}
		a = append(a, slices.Clone(want[i]))
	}

	values, vectors := eigen(a)
	for i := range order {
		for j := range order {
			got := 0.0
			for e, value := range values {
				got += value * vectors[e][i] * vectors[e][j]
			}
			if !(math.Abs(got-want[i][j]) <= 1e-8) {
				t.Fatalf("entry %d, %d is %v, want %v", i, j, got, want[i][j])
			}
		}
	}
}
