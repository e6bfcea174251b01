package trainer

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"consilium/internal/test/require"
)

// refiningBundle returns a new pack of consilium.fit with two tensors of a size.
func refiningBundle(size int) *Bundle {
	b := wideningBundle(size)
	b.Tensors = append(b.Tensors, Tensor{Name: "adapter", DType: "F32", Shape: []int{size}})
	b.options.RefinesFaint = true
	return b
}

var torchAdam = Settings{Optimiser: Adam, Rate: 0.001, AdamEpsilon: 1e-8}

// descendAt plays a round in which each hospital has normal descents of these sizes in the two tensors. It returns their mean.
func (f *federation) descendAt(random *rand.Rand, sizes [2]float64) (*observed, []float64) {
	f.Helper()
	mean := make([]float64, f.plan.Size())
	return f.round(func(int, []byte) *update {
		values := make([]float64, len(mean))
		for i := range values {
			values[i] = float64(float32(sizes[2*i/len(values)] * random.NormFloat64()))
			mean[i] += values[i] / float64(f.plan.Parties)
		}
		return &update{examples: 100, isGradient: true, values: floats(values...)}
	}), mean
}

// adamError trains on gradients of these sizes, the first of which are the count's. It returns how far the second tensor ends from
// that of Adam without rounding, relative to its change.
func (f *federation) adamError(sizes ...[2]float64) float64 {
	random := rand.New(rand.NewPCG(1, 2))
	r, _ := f.descendAt(random, sizes[0])

	n := f.plan.Size()
	want, first, second := make([]float64, n), make([]float64, n), make([]float64, n)
	for k, size := range sizes {
		var mean []float64
		r, mean = f.descendAt(random, size)
		for i, x := range mean {
			first[i] = 0.9*first[i] + 0.1*x
			second[i] = 0.999*second[i] + 0.001*x*x
			rms := math.Sqrt(second[i] / (1 - math.Pow(0.999, float64(k+1))))
			want[i] += f.plan.Rate * first[i] / (1 - math.Pow(0.9, float64(k+1))) / (rms + f.plan.AdamEpsilon)
		}
	}

	var off, moved float64
	for i := n / 2; i < n; i++ {
		off += math.Pow(float32At(r.Model, i)-want[i], 2)
		moved += want[i] * want[i]
	}
	return math.Sqrt(off / moved)
}

func TestAdamFollowsFaintGradients(t *testing.T) {
	for name, c := range map[string]struct {
		size  int
		sizes [][2]float64
	}{
		"from the first step":  {minPlainSize, [][2]float64{{0.01, 2e-7}, {0.01, 2e-7}, {0.01, 2e-7}}},
		"ordinary ones":        {minPlainSize, [][2]float64{{0.01, 1e-4}}},
		"after none at all":    {minPlainSize, [][2]float64{{0.01, 0}, {0.01, 3e-8}, {0.01, 6e-8}}},
		"in a small model":     {100, [][2]float64{{0.01, 2e-7}, {0.01, 2e-7}}},
		"beside a wider range": {minPlainSize, [][2]float64{{1e6, 2e-7}, {1e6, 2e-7}}},
	} {
		if got := newFederation(t, torchAdam, refiningBundle(c.size)).adamError(c.sizes...); !(got < 1e-3) {
			t.Errorf("%s: the error is %.1e of the change", name, got)
		}

		stored := refiningBundle(c.size)
		stored.options.RefinesFaint = false
		if got := newFederation(t, torchAdam, stored).adamError(c.sizes...); !(got > 1e-2) {
			t.Errorf("%s: a stored pack has an error of only %.1e, so the case shows nothing", name, got)
		}
	}
}

func TestOnlyFaintTensorsTakeTwoWords(t *testing.T) {
	// wordsAfter returns the words for each weight after the count and after each step.
	wordsAfter := func(settings Settings, sizes ...[2]float64) (all []float64) {
		f := newFederation(t, settings, refiningBundle(minPlainSize))
		random := rand.New(rand.NewPCG(1, 2))
		for _, size := range sizes {
			r, _ := f.descendAt(random, size)
			s, err := f.plan.decodeState(f.state)
			require.NoError(t, err)
			all = append(all, float64(f.plan.changeBlock(s).length)/float64(f.plan.Size()))
			if r.Shortened > 0 {
				t.Errorf("gradients of %v are clipped", size)
			}
		}
		return all
	}

	// A faint tensor has room for a sudden gradient, and takes one word again after it.
	sizes := [][2]float64{{0.01, 0.001}, {0.01, 0.001}, {0.01, 1e-6}, {0.01, 0.5}, {0, 0}}
	if got, want := wordsAfter(torchAdam, sizes...), []float64{2, 1, 1.5, 1, 2}; !slices.Equal(got, want) {
		t.Errorf("Adam takes %v words a weight, want %v", got, want)
	}
	if got, want := wordsAfter(Settings{Optimiser: Momentum}, sizes...), []float64{1, 1, 1, 1, 1}; !slices.Equal(got, want) {
		t.Errorf("momentum takes %v words a weight, want %v", got, want)
	}
}

func TestALargeTensorTakesOneWordInTheFirstStep(t *testing.T) {
	b := refiningBundle(maxFirstFaint)
	b.Tensors[0].Shape[0]++
	f := newFederation(t, torchAdam, b)
	s, err := f.plan.decodeState(f.state)
	require.NoError(t, err)

	require.NoError(t, f.plan.levelBlock(s).apply(s, make([]int64, 2*maxLevel)))
	if got, want := f.plan.changeBlock(s).length, 3*maxFirstFaint+1; got != want {
		t.Errorf("got %d words, want %d", got, want)
	}
}

// A member who knows a hospital's share of the examples divides the sum by it, and looks for numbers of 24 bits.
func TestAFineSumDoesNotShowWhoseAValueIs(t *testing.T) {
	const size = 2000
	f := newFederation(t, torchAdam, refiningBundle(size/2))
	random := rand.New(rand.NewPCG(1, 2))
	f.descendAt(random, [2]float64{1, 1})
	s, err := f.plan.decodeState(f.state)
	require.NoError(t, err)

	values := make([]float64, size)
	for i := range values {
		values[i] = 1 + random.Float64()
	}
	sum, err := encodeBlocks([]block{f.plan.changeBlock(s)}, &update{examples: 77, isGradient: true, values: floats(values...)})
	require.NoError(t, err)

	tensor := f.plan.summedTensors(s)[0]
	exactMean(tensor, sum, f.plan.fixedPointUnit(s, s, tensor))(values, 0)
	near := 0
	for _, x := range values {
		if x *= 400.0 / 77; math.Abs(x-float64(float32(x))) < 0x1p-23/20 {
			near++
		}
	}
	if near < size/14 || near > size/7 {
		t.Errorf("%d of %d values are nearly a float32, want a tenth, as by chance", near, size)
	}
}
