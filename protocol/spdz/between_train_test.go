package spdz_test

import (
	"errors"
	"fmt"
	"math"
	"math/big"
	"math/rand/v2"
	"slices"
	"testing"

	"consilium/internal/test/require"
	"consilium/protocol/protocoltest/dealertest"
	"consilium/protocol/protocoltest/interactivetest"
	"consilium/protocol/spdz"
)

// TestTrainingBetweenTwo checks that networks with polynomials learn the same weights as in the clear.
func TestTrainingBetweenTwo(t *testing.T) {
	const count = 40
	for name, c := range spdz.Trainings() {
		t.Run(name, func(t *testing.T) {
			want, bounds := c.InTheClear(t, 2, count)
			if worst := slices.Max(bounds); !(worst <= 0.1) {
				t.Errorf("a bound of %v says nothing", worst)
			}
			require.NoError(t, between(2, interactivetest.Options{}, func(e *spdz.Engine) error {
				got, err := c.Shared(e, count)
				for i := range got {
					if !(math.Abs(got[i]-want[i]) <= bounds[i]) {
						return fmt.Errorf("weight %d: %v, in the clear %v, bound %v", i, got[i], want[i], bounds[i])
					}
				}
				return err
			}).Err())
		})
	}
}

// TestTheGuardActsBetweenTwo checks that a broken promise opens at once. It ends the training, or halves the rate.
func TestTheGuardActsBetweenTwo(t *testing.T) {
	wild := spdz.Trainings()["two layers"]
	wild.Batch = 0
	wild.Rate = 16
	wild.Epochs = 4
	wild.Limit = 2
	for party, err := range between(2, interactivetest.Options{}, func(e *spdz.Engine) error {
		_, err := wild.Shared(e, 40)
		return err
	}).Errors[1:] {
		if !errors.Is(err, spdz.ErrOutOfRange) {
			t.Errorf("party %d ends with %v", party+1, err)
		}
	}
	wild.Guard = spdz.Halve
	want, bounds := wild.InTheClear(t, 2, 40)
	require.NoError(t, between(2, interactivetest.Options{}, func(e *spdz.Engine) error {
		got, err := wild.Shared(e, 40)
		for i, w := range got {
			if math.Abs(w) > wild.Limit || !(math.Abs(w-want[i]) <= bounds[i]) {
				return fmt.Errorf("weight %d: %v, in the clear %v", i, w, want[i])
			}
		}
		return err
	}).Err())
}

// TestPromisesBetweenTwo checks that a pre-activation beyond its interval is always noticed, at any place and distance. If all
// are within 0.53, or a single one is within 0.9, the promise always holds.
func TestPromisesBetweenTwo(t *testing.T) {
	for seed := range uint64(60) {
		random := rand.New(rand.NewPCG(seed, 2))
		values := make([]float64, 1+random.IntN(40))
		at := 0
		one := []float64{1.01, -1.01, 1.5, 4000, -90, 0.9, -0.9, 0.53}[seed%8]
		at = random.IntN(len(values))
		if math.Abs(one) == 0.53 {
			for i := range values {
				values[i] = one
			}
		}
		values[at] = one
		want := error(nil)
		if math.Abs(one) > 1 {
			want = spdz.ErrOutOfRange
		}
		err := between(2, interactivetest.Options{Seed: seed}, func(e *spdz.Engine) error {
			x, err := e.Input([]spdz.Shape{{}, {Rows: len(values), Cols: 1}, {Rows: len(values), Cols: 1}}, values, 4000)
			if err != nil {
				return err
			}
			return e.PromiseTogether(x[1])
		}).Errors[1]
		if !errors.Is(err, want) {
			t.Errorf("%d values, one of them %v: %v", len(values), one, err)
		}
	}
}

// TestPromisesDoNotWrap uses eight numbers, of which the largest is 8,145,200 times its interval. Their fourth powers wrap around
// the field to almost zero. A promise about such numbers is refused, and counts as broken where they are said to be small.
func TestPromisesDoNotWrap(t *testing.T) {
	p := new(big.Int).Sub(new(big.Int).Lsh(big.NewInt(1), 127), big.NewInt(1))
	// 9·Σs² = p, s = x²/2¹⁶
	left := p.Div(p, big.NewInt(9))
	values := make([]float64, 8)
	for i := range values {
		root := new(big.Int).Sqrt(left)
		x := new(big.Int).Sqrt(new(big.Int).Lsh(root, 16))
		s := new(big.Int).Rsh(new(big.Int).Mul(x, x), 16)
		left.Sub(left, s.Mul(s, s))
		whole, _ := new(big.Float).SetInt(x).Float64()
		values[i] = math.Ldexp(whole, -16)
	}
	for seed := range uint64(12) {
		err := between(2, interactivetest.Options{Seed: seed}, func(e *spdz.Engine) error {
			x, err := e.Input([]spdz.Shape{{}, {Rows: 8, Cols: 1}, {Rows: 8, Cols: 1}}, values, 1<<25)
			if err != nil {
				return err
			}
			if tooLarge := (*spdz.RangeError)(nil); !errors.As(e.PromiseTogether(x[1]), &tooLarge) {
				return errors.New("numbers without a range are taken")
			}
			return e.PromiseTogether(x[1].Within(1))
		}).Errors[1]
		if !errors.Is(err, spdz.ErrOutOfRange) && !errors.Is(err, dealertest.ErrOutgrown) {
			t.Errorf("the promise of %v ends with %v", values, err)
		}
	}
}
