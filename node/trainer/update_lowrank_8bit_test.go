package trainer

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"consilium/internal/test/long"
	"consilium/node/trainer/quantise"
)

// At rank 16 the projections of a wide matrix fill one block of the 8-bit codec, and those of a narrow one do not.
const wideRows, wideColumns, wideSize = 96, 160, wideRows * wideColumns

func withWideMatrices() *Bundle {
	return &Bundle{Method: methodFit, Matrices: []string{"w", "tied", "narrow"}, Tensors: []Tensor{
		{Name: "w", DType: "F32", Shape: []int{wideRows, wideColumns}},
		{Name: "tied", DType: "F32", Shape: []int{wideRows, wideColumns}},
		{Name: "narrow", DType: "F32", Shape: []int{wideRows, wideColumns / 2}},
		{Name: "bias", DType: "F32", Shape: []int{3}},
	}}
}

// wideGradient returns a matrix of rank 1 that all hospitals and steps share, plus noise that depends on the seeds.
func wideGradient(step, number int) []float64 {
	shared := rand.New(rand.NewPCG(0, 0))
	own := rand.New(rand.NewPCG(uint64(step), uint64(number)))
	matrix := make([]float64, wideSize)
	for row := range slices.Chunk(matrix, wideColumns) {
		factor := shared.NormFloat64()
		for j := range row {
			row[j] = (factor*float64(1-j%2*2) + own.NormFloat64()/2) / 100
		}
	}
	return slices.Concat(matrix, matrix, matrix[:wideSize/2], matrix[:3])
}

// firstOf returns the first step's gradients of so many hospitals.
func firstOf(hospitals int) func(number int, _ []byte) []float64 {
	return func(number int, _ []byte) []float64 {
		return map[bool][]float64{true: wideGradient(0, number)}[number <= hospitals]
	}
}

// countWide counts the examples of so many hospitals, whose first gradients give the first scale. The model is the sum of the joint
// gradients so far.
func countWide(t *testing.T, settings Settings, hospitals int) *compressing {
	settings.Optimiser = Average
	settings.Rate = 1
	c := &compressing{federation: newFederation(t, settings, withWideMatrices())}
	c.plan.Rounds = 100
	c.step(firstOf(hospitals))
	return c
}

// A hospital misses a step, and another restarts. No step is clipped, although the projections grow manifold after the first.
func TestEightBitProjectionsFollowExactSums(t *testing.T) {
	long.SkipIfShort(t)

	for name, settings := range map[string]Settings{"plain": {}, "norm": {NormKey: 1.0}} {
		exact := countWide(t, settings, 4)
		settings.Rank = 16
		words := countWide(t, settings, 4)
		settings.Bits = 8
		digits := countWide(t, settings, 4)
		if saved, want := words.plan.Longest()-digits.plan.Longest(), 2*(quantise.BlockSize*3/4-rmsDigits); saved != want {
			t.Errorf("%s: %d words fewer, want %d", name, saved, want)
		}

		var want, low, got *observed
		for step := range 12 {
			direction := func(number int, _ []byte) []float64 {
				if step == 4 && number == 2 {
					return nil
				}
				return wideGradient(step, number)
			}
			if step == 7 {
				words.memories[1] = errorMemory{}
				digits.memories[1] = errorMemory{}
			}

			want = exact.step(direction)
			low = words.step(direction)
			got = digits.step(direction)
			if got.Shortened != want.Shortened {
				t.Errorf("%s, step %d: %d shortened, want %d", name, step+1, got.Shortened, want.Shortened)
			}
		}

		lag := relativeDistance(got.Model, want.Model, 0, wideSize)
		lowLag := relativeDistance(low.Model, want.Model, 0, wideSize)
		if lag == lowLag || !(lag <= 1.25*lowLag) {
			t.Errorf("%s: %.4f from exact sums, and %.4f with 32 bits", name, lag, lowLag)
		}
		if !bytes.Equal(got.Model[:4*wideSize], got.Model[4*wideSize:8*wideSize]) {
			t.Errorf("%s: tied weights differ", name)
		}
		if !bytes.Equal(got.Model[8*wideSize:], low.Model[8*wideSize:]) {
			t.Errorf("%s: short projections or the bias are quantised", name)
		}
	}
}

// A step that left the model as it was would end the study, since low-rank gradients are summed only once at a model.
func TestEightBitProjectionsThatMayHaveOverflowedCountAsZero(t *testing.T) {
	c := countWide(t, Settings{Rank: 16, Bits: 8}, 3)
	before := c.step(firstOf(3)).Model

	r := c.step(firstOf(4))
	if !bytes.Equal(r.Model[:8*wideSize], before[:8*wideSize]) || bytes.Equal(r.Model, before) || r.Shortened != 4 {
		t.Errorf("only the exact tensors must move; %d shortened", r.Shortened)
	}
	if next := c.step(firstOf(4)); bytes.Equal(next.Model[:4*wideSize], r.Model[:4*wideSize]) {
		t.Error("the next round has no room either")
	}
}
