//go:build !purego

package trainer

import (
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"consilium/internal/test/long"
)

// results runs every function on n values of many magnitudes, and prints the results exactly. Each output has a guard behind its end.
func results(n int) string {
	source := rand.NewChaCha8([32]byte{byte(n)})
	random := rand.New(source)
	dice := make([]byte, diceSize*n)
	_, _ = source.Read(dice)

	var values []byte
	floats := make([]float32, n+1)
	for i := range n {
		x := math.Ldexp(2*random.Float64()-1, -random.IntN(150)*random.IntN(2))
		x = []float64{0, 1, -1, x, x, x, x, x}[random.IntN(8)]
		values = binary.LittleEndian.AppendUint32(values, math.Float32bits(float32(x)))
		floats[i] = float32(random.NormFloat64())
	}

	words := make([]int64, n+1)
	scaled := make([]float64, n+1)
	wide := make([]float64, n+1)
	negateValues(values)
	roundValues(words[:n], values, math.MaxInt32, dice)
	scaleValues(scaled[:n], words, 1/3.0)
	before, added := addScaledValues(floats[:n], values, 0.7)
	widenValues(wide[:n], floats)
	return fmt.Sprint(values, words, scaled, floats, before, added, wide, largestBits(dice[:len(dice)&^3]))
}

func TestVectorsAndPortableLoopsGiveTheSameBits(t *testing.T) {
	if !hasVectors {
		long.SkipInapplicable(t, "this processor has no AVX2")
	}
	defer func() { hasVectors = true }()

	for n := range 70 {
		hasVectors = true
		got := results(n)
		hasVectors = false
		if want := results(n); got != want {
			t.Fatalf("%d values give\n%s, and the portable loops\n%s", n, got, want)
		}
	}
}
