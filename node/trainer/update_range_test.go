package trainer

import (
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"consilium/internal/test/require"
	"consilium/model"
	"consilium/model/loop"
)

// wideningBundle returns a new pack of consilium.fit with one tensor.
func wideningBundle(size int) *Bundle {
	b := &Bundle{Method: methodFit, Tensors: []Tensor{{Name: "w", DType: "F32", Shape: []int{size}}}}
	b.options.WidensRange, b.options.TensorLevels = true, true
	return b
}

// descend plays a round in which each hospital has one descent for its first value, and 0.001 for the others. NaN is an absence.
func (f *federation) descend(descents ...float64) *observed {
	f.Helper()
	return f.round(func(number int, _ []byte) *update {
		if math.IsNaN(descents[number-1]) {
			return nil
		}
		values := slices.Repeat([]float64{0.001}, f.plan.Size())
		values[0] = descents[number-1]
		return &update{examples: 100, isGradient: true, values: floats(values...)}
	})
}

func TestTheRangeWidensBeforeAGradientExceedsIt(t *testing.T) {
	away := math.NaN()
	for name, c := range map[string]struct {
		size   int
		rounds [][]float64 // the count, and then the steps
	}{
		"large from the start":   {minPlainSize, [][]float64{{300, -20, 900, 5}, {300, -20, 900, 5}, {200, -10, 700, 1}}},
		"beyond two words":       {minPlainSize, [][]float64{{1e10, 1, 1, 1}, {1e10, 1, 1, 1}}},
		"growing":                {minPlainSize, [][]float64{{0.5, 0, 0, 0}, {0.5, 0, 0, 0}, {6, 0, 0, 0}, {9e4, 0, 0, 0}, {3e9, 0, 0, 0}}},
		"back from an absence":   {minPlainSize, [][]float64{{1, 1, 1, 900}, {1, 1, 1, away}, {1, 1, 1, away}, {1, 1, 1, 900}}},
		"a small model's sudden": {2, [][]float64{{0.1, 0, 0, 0}, {0.1, 0, 0, 0}, {0.1, -1e6, 0, 0}}},
	} {
		f := newFederation(t, Settings{Optimiser: Average, Rate: 1}, wideningBundle(c.size))
		f.descend(c.rounds[0]...)

		want := 0.0
		for i, descents := range c.rounds[1:] {
			present := slices.DeleteFunc(slices.Clone(descents), math.IsNaN)
			for _, x := range present {
				want += x / float64(len(present))
			}

			r := f.descend(descents...)
			large, small := float32At(r.Model, 0), float32At(r.Model, 1)/float64(i+1)
			tolerance := 1e-7 + 1e-12*math.Abs(want)
			if r.Shortened > 0 || !(math.Abs(large/want-1) <= 1e-6) || !(math.Abs(small-0.001) <= tolerance) {
				t.Errorf("%s, step %d: got %v and %v, want %v and 0.001; %d are clipped", name, i+1, large, small, want, r.Shortened)
			}
		}
	}
}

// Each case has the sizes of two tensors' gradients in the count and in the steps. A stored pack has one level for both.
func TestEachTensorHasItsOwnLevel(t *testing.T) {
	for name, c := range map[string]struct {
		sizes                [][2]float64
		words                float64 // for each weight, after the last step
		clips, sharedClipped int     // steps with their own levels, and with one
	}{
		"one is large":           {[][2]float64{{3, 0.01}, {3, 0.01}, {3, 0.01}}, 1.5, 0, 0},
		"the other grows":        {[][2]float64{{900, 0.1}, {900, 0.1}, {900, 2}, {900, 900}}, 2, 0, 0},
		"the other thaws":        {[][2]float64{{900, 0}, {900, 0}, {900, 0}, {900, 900}}, 2, 0, 0},
		"it thaws to small ones": {[][2]float64{{900, 0}, {900, 0}, {900, 0.01}}, 1.5, 0, 0},
		"the other jumps":        {[][2]float64{{900, 0.01}, {900, 0.01}, {900, 900}, {900, 900}}, 2, 1, 0},
		"both jump":              {[][2]float64{{0.01, 0.01}, {0.01, 0.01}, {900, 900}, {900, 900}}, 2, 1, 1},
	} {
		for _, settings := range []Settings{torchAdam, {Optimiser: Momentum}} {
			play := func(hasOwnLevels bool) (words float64, clips int) {
				b := refiningBundle(minPlainSize)
				b.options.TensorLevels = hasOwnLevels
				f := newFederation(t, settings, b)
				random := rand.New(rand.NewPCG(1, 2))
				for _, size := range c.sizes {
					r, _ := f.descendAt(random, size)
					clips += min(r.Shortened, 1)
				}

				s, err := f.plan.decodeState(f.state)
				require.NoError(t, err)
				return float64(f.plan.changeBlock(s).length) / float64(f.plan.Size()), clips
			}

			if words, clips := play(true); words != c.words || clips != c.clips {
				t.Errorf("%s, %s: %v words a weight and %d clipped steps, want %v and %d", name, settings.Optimiser, words, clips, c.words, c.clips)
			}
			if words, clips := play(false); words != 2 || clips != c.sharedClipped {
				t.Errorf("%s, %s, one level: %v words and %d clipped steps, want 2 and %d", name, settings.Optimiser, words, clips, c.sharedClipped)
			}
		}
	}
}

func TestTheJointGradientIsClippedAtAWidenedRange(t *testing.T) {
	f := newFederation(t, Settings{Optimiser: Average, Rate: 1}, wideningBundle(2))
	f.descend(1e10, 0, 0, 0)
	s, err := f.plan.decodeState(f.state)
	require.NoError(t, err)

	change := f.plan.changeBlock(s)
	sum, err := encodeBlocks([]block{change}, &update{examples: 400, isGradient: true, values: floats(3e9, 4e9)})
	require.NoError(t, err)
	f.plan.Loop = &loop.Loop{MaxGradNorm: 5}
	if factor := f.plan.jointClipFactor(s, s, sum); !(math.Abs(1e9*factor-1) <= 1e-6) {
		t.Errorf("got a factor of %v, want 1e-9", factor)
	}
}

func TestAStoredPackAndAStatedRangeStillClip(t *testing.T) {
	stored := wideningBundle(2)
	stored.options.WidensRange = false

	for name, f := range map[string]*federation{
		"a stored pack":  newFederation(t, Settings{Optimiser: Average, Rate: 1}, stored),
		"a stated range": newFederation(t, Settings{Optimiser: Average, Rate: 1, Range: defaultRange}, wideningBundle(2)),
	} {
		f.descend(900, 0, 0, 0)
		if r := f.descend(900, 0, 0, 0); r.Shortened != 1 || !(math.Abs(float32At(r.Model, 0)-defaultRange) <= 1e-5) {
			t.Errorf("%s: got %v with %d clipped, want %v with one", name, float32At(r.Model, 0), r.Shortened, defaultRange)
		}
	}
}

// Gradients of one order of magnitude give the same words, whoever has them, and ordinary ones give zeros.
func TestWideningRevealsOnlyCoarseCounts(t *testing.T) {
	f := newFederation(t, Settings{}, wideningBundle(minPlainSize))
	s, err := f.plan.decodeState(f.state)
	require.NoError(t, err)
	levels := f.plan.levelBlock(s)

	for descent, want := range map[float64]int64{0: 0, -3.9: 0, 4.1: 1, -60_000: 1, 70_000: 2, 1e7: 2, 1e38: maxLevel} {
		for hospital := 1; hospital <= 2; hospital++ {
			values := make([]float64, minPlainSize)
			values[hospital] = descent
			v, err := encodeBlocks([]block{levels}, &update{hospital: hospital, examples: 100, isGradient: true, values: floats(values...)})
			require.NoError(t, err)
			if flags := append(slices.Repeat([]int64{1}, int(want)), make([]int64, maxLevel-want)...); !slices.Equal(v, flags) {
				t.Errorf("a gradient of %v gives %v, want %v", descent, v, flags)
			}
		}
	}

	if err := levels.apply(s, []int64{5, 0, 0, 0, 0, 0}); !errors.Is(err, model.ErrFalseUpdate) {
		t.Errorf("five of four hospitals give the error %v", err)
	}
}
