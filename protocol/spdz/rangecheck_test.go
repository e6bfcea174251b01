package spdz

import (
	"errors"
	"fmt"
	"math"
	"testing"

	"consilium/internal/test/require"
	"consilium/protocol/protocoltest/interactivetest"
	"consilium/sharing/wide"
)

// A kept promise changes nothing. A broken one makes all later openings random until Broken reports it. After that, openings are
// right again.
func TestPromises(t *testing.T) {
	for _, c := range []struct {
		parties   int
		threshold int
		largest   float64
		reach     float64
		broken    bool
	}{{3, 1, 0.8, 1, false}, {3, 1, 1.01, 8, true}, {3, 1, -7.9, 8, true}, {3, 1, -0.8, 100, false}, {3, 1, -99, 100, true},
		{4, 1, 0.8, 8, false}, {4, 1, 1.01, 8, true}, {5, 2, 0.8, 8, false}, {5, 2, 1.01, 8, true}, {7, 3, 0.57, 4, false},
		{7, 3, 1.02, 4, true}} {
		values := make([]float64, 70)
		for i := range values {
			values[i] = min(0.57, max(-0.57, c.largest*float64(i%3-1)))
		}
		values[57] = c.largest
		run(t, c.parties, Config{Threshold: c.threshold}, 1, func(e *Engine) error {
			x, err := shared(e, len(values), 1, values, c.reach)
			require.NoError(t, err)
			require.NoError(t, e.Promise(x, x.Part(0, 1)))
			half := e.Constant(1, 1, e.Fraction, []float64{0.5})
			product := func() (float64, error) {
				y, err := e.reduceOne(e.Hadamard(x.Part(0, 1), half))
				if err != nil {
					return 0, err
				}
				opened, err := e.Open(y)
				if err != nil {
					return 0, err
				}
				return opened[0], nil
			}
			y, err := product()
			if err != nil || (math.Abs(y-values[0]/2) < 0.001) == c.broken {
				return fmt.Errorf("%+v: opened %v for %v, %w", c, y, values[0]/2, err)
			}
			if broken, err := e.Broken(); err != nil || broken != c.broken {
				return fmt.Errorf("%+v: broken %v, %w", c, broken, err)
			}
			if y, err = product(); err != nil || math.Abs(y-values[0]/2) > 0.001 {
				return fmt.Errorf("%+v: opened %v afterwards, %w", c, y, err)
			}
			if broken, err := e.Broken(); err != nil || broken {
				return fmt.Errorf("%+v: broken again: %v, %w", c, broken, err)
			}
			return nil
		})
	}
}

// A liar's rows make a training explode before the guard runs. Without promises, the openings would then show the others' rows.
// The test checks whether the largest opened number is beyond the masks.
func TestExplosionsOpenNothing(t *testing.T) {
	const count = 12
	for _, promised := range []bool{true, false} {
		c := Training{Inputs: 1, Output: sigmoid, Rate: 64, Epochs: 6, Limit: 8, Every: 6, Guard: Stop}
		if !promised {
			c.Guard = Unsafe
		}
		largest := 0.0
		run(t, 3, Config{Threshold: 1}, 3, func(e *Engine) error {
			x, err := shared(e, count, 1, []float64{1, -1, 0.5, 1, -1, 1, -0.5, 1, 1, -1, 1, 1}, 1)
			require.NoError(t, err)
			y, err := shared(e, count, 1, []float64{1, 0, 0, 1, 0, 1, 1, 1, 1, 0, 1, 1}, 1)
			require.NoError(t, err)
			start, err := c.Constant(e, []float64{0, 0})
			require.NoError(t, err)
			out, err := c.Train(e, x, y, start)
			if promised {
				if err == nil {
					return fmt.Errorf("an explosion was not noticed")
				}
				return nil
			}
			require.NoError(t, err)
			weights, err := out.Weights.Open(e)
			if err == nil && e.Self() == 1 {
				largest = max(math.Abs(weights[0]), math.Abs(weights[1]))
			}
			return err
		})
		if !promised && largest < 0x1p40 {
			t.Errorf("weights of %v: nothing exploded", largest)
		}
	}
}

// The proof about sums allows a single number to be as large as all of its dealer's numbers together. Training does not begin
// with such a row, or label.
func TestRowsOutOfRangeAreRefused(t *testing.T) {
	const count = 20
	c := trainings()["logistic"]
	for _, false_ := range []struct{ x, y float64 }{{1, 1}, {12, 1}, {1, 12}} {
		report := runWith(3, Config{Threshold: 1}, interactivetest.Options{Seed: 1}, func(e *Engine) error {
			xs, ys := rows(count, c.Inputs)
			xs[4] = false_.x
			ys[7] = false_.y
			x, err := shareBeyond(e, count, c.Inputs, xs)
			require.NoError(t, err)
			y, err := shareBeyond(e, count, 1, ys)
			require.NoError(t, err)
			start, err := c.Constant(e, c.startWeights())
			require.NoError(t, err)
			_, err = c.Train(e, x, y, start)
			return err
		})
		for _, err := range report.Errors[1:] {
			if cheat := (*CheatError)(nil); errors.As(err, &cheat) != (false_.x+false_.y > 2) {
				t.Errorf("%+v: %v", false_, err)
			}
		}
	}
}

// shareBeyond shares a matrix of party 1, which does not check whether its own numbers are within ±1.
func shareBeyond(e *Engine, rows, cols int, values []float64) (*Secret, error) {
	shapes := make([]Shape, e.n+1)
	shapes[1] = Shape{rows, cols}
	var secrets []wide.Element
	for _, v := range values {
		if e.self == 1 {
			secrets = append(secrets, toFixed(v, e.Fraction))
		}
	}
	list, err := e.inputElements(shapes, secrets, e.Fraction, 1)
	if err == nil {
		err = e.proveRanges(secrets, list)
	}
	return list[1], err
}

// TestRatesAreNotZero checks that a rate that is a power of two is exact or refused, however little room there is.
func TestRatesAreNotZero(t *testing.T) {
	e, err := Clear(3, Config{Threshold: 1})
	require.NoError(t, err)
	r := &trainer{engine: e}
	for _, rate := range []float64{1.0 / 256, 1.0 / 3, 0.001, 4, 24} {
		for bits := 20; bits < 70; bits++ {
			if toFixed(rate, r.rateBits(&Product{bits: bits, reach: 1000}, rate, 16)).IsZero() {
				t.Errorf("a rate of %v has no bit left beside %d", rate, bits)
			}
		}
	}
}

// The bound on a training's error must allow for the rate that was used, which is coarse where the update leaves little room.
func TestTheErrorBoundKnowsTheRoundingOfTheRate(t *testing.T) {
	e, err := Clear(3, Config{Threshold: 1})
	require.NoError(t, err)

	const rate, reach = 1.0 / 3, 1000
	worst := 0.0
	for bits := 20; bits < 70; bits++ {
		r := &trainer{engine: e, weights: Weights{e.Constant(1, 1, e.Fraction, []float64{0})}}
		r.Rate = rate
		used := r.update(0, e.newProduct(1, 1, bits, reach), 1).reach / reach
		off := math.Abs(used/rate - 1)
		worst = max(worst, off)
		if !(off <= r.rateError+1e-6) {
			t.Errorf("beside %d bits the rate is off by %v, and the bound allows for %v", bits, off, r.rateError)
		}
	}
	if !(worst >= 1.0/64) {
		t.Errorf("the rate was never off by more than %v", worst)
	}
}

// A range check caches the square of a matrix, which is not that of a part or a multiple of it.
func TestPolynomialsOfAViewOfACheckedMatrix(t *testing.T) {
	run(t, 3, Config{Threshold: 1}, 1, func(e *Engine) error {
		x, err := shared(e, 2, 1, []float64{0.25, 0.75}, 1)
		if err == nil {
			err = e.checkRangeBatched(x)
		}
		if err != nil {
			return err
		}

		for i, view := range []*Secret{x.Part(1, 2), x.Part(0, 1), x.divPow2(1)} {
			squares, err := e.Polynomials(view, Powers, []float64{0, 0, 1})
			if err != nil {
				return err
			}
			got, err := e.Open(squares[0])
			if want := []float64{0.5625, 0.0625, 0.015625}[i]; err != nil || len(got) != view.Len() || math.Abs(got[0]-want) > 1e-3 {
				return fmt.Errorf("the square of view %d is %v (%v), want %v", i, got, err, want)
			}
		}
		return nil
	})
}
