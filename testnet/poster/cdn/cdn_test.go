package cdn

import (
	"fmt"
	"math"
	"math/big"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/protocol/protocoltest/interactivetest"
)

// Products and truncations equal those in the clear, up to the error that truncation may make. Without truncation they are exact.
// This holds for numbers of either sign, and at the ends of the range.
func TestProductsAndTruncations(t *testing.T) {
	a := []int64{0, 1, -1, 1023, -1024, 17, -300, 1023}
	b := []int64{5, -7, -7, 1023, 1023, 0, 299, -1024}
	for n := 2; n <= 4; n++ {
		for _, drop := range []int{0, 1, 6} {
			o := Opening{Drop: drop, Reach: 21}
			keep := Opening{Reach: 12}
			run(t, n, interactivetest.Options{Seed: uint64(n)}, func(e *Engine) error {
				x, err := of(e, 4, a...)
				require.NoError(t, err)
				y, err := of(e, 4, b...)
				require.NoError(t, err)
				require.NoError(t, e.Prepare(Need{keep, len(a)}, Need{o, len(a)}))
				shared, _, err := e.Truncate([]Truncated{{x, keep}}, nil)
				require.NoError(t, err)
				products, err := e.Multiply(Bilinear{shared[0], y, diagonal(len(a))})
				require.NoError(t, err)
				truncated, exact, err := e.Truncate([]Truncated{{products[0], o}}, products[0])
				require.NoError(t, err)
				opened, err := e.Open(truncated[0])
				require.NoError(t, err)
				for i := range a {
					if exact[i].Int64() != a[i]*b[i] {
						return fmt.Errorf("%d·%d = %v", a[i], b[i], exact[i])
					}
					off := math.Abs(float64(opened[i].Int64()) - float64(a[i]*b[i])/float64(int(1)<<drop))
					if drop == 0 && off != 0 || off > float64(n+1)/2 {
						return fmt.Errorf("%d parties drop %d bits of %v and have %v", n, drop, exact[i], opened[i])
					}
				}
				return nil
			})
		}
	}
}

// Truncation is unbiased, so errors do not drift.
func TestTruncationHasNoBias(t *testing.T) {
	long.SkipIfShort(t)

	const count = 400
	values := make([]int64, count)
	for i := range values {
		values[i] = int64(i*37%512) - 256
	}
	for _, n := range []int{2, 3} {
		run(t, n, interactivetest.Options{}, func(e *Engine) error {
			x, err := of(e, 8, values...)
			require.NoError(t, err)
			o := Opening{Drop: 4, Reach: 10}
			require.NoError(t, e.Prepare(Need{o, count}))
			truncated, _, err := e.Truncate([]Truncated{{x, o}}, nil)
			require.NoError(t, err)
			opened, err := e.Open(truncated[0])
			require.NoError(t, err)
			sum := 0.0
			for i, v := range opened {
				sum += (float64(v.Int64()) - float64(values[i])/16) / count
			}
			if math.Abs(sum) > 0.1 {
				return fmt.Errorf("%d parties are off by %v on the average", n, sum)
			}
			return nil
		})
	}
}

func xor() Network {
	return Network{
		Inputs:     [][]int64{{0, 0}, {0, 1}, {1, 0}, {1, 1}},
		Labels:     []int64{0, 1, 1, 0},
		Hidden:     2,
		RateShift:  2,
		Iterations: 3,
		Fraction:   40,
		Whole:      8,
	}
}

func startOf(n Network) []*big.Int {
	var list []*big.Int
	for i := range n.Size() {
		list = append(list, Fixed(math.Sin(float64(3*i+1)), n.Fraction))
	}
	return list
}

// Weights, losses and predictions of training on encryptions equal those in the clear, up to the bound. Training in the clear is
// gradient descent.
func TestTrainingAgainstTheClear(t *testing.T) {
	network := xor()
	clear := Clear(3)
	start, err := clear.Sum(network.Fraction, startOf(network))
	require.NoError(t, err)
	var losses []float64
	want, err := network.Train(clear, start, func(_ int, loss float64) { losses = append(losses, loss) })
	require.NoError(t, err)
	floats, floatLosses := network.floats(Floats(startOf(network), network.Fraction))
	for i, w := range Floats(want.clear, network.Fraction) {
		if !(math.Abs(w-floats[i]) <= 1e-6) {
			t.Errorf("weight %d in fixed point is %v, in floats %v", i, w, floats[i])
		}
	}
	report := run(t, 3, interactivetest.Options{}, func(e *Engine) error {
		start, err := e.Sum(network.Fraction, part(e, startOf(network)))
		require.NoError(t, err)
		weights, err := network.Train(e, start, func(i int, loss float64) {
			if !(math.Abs(loss-losses[i-1]) <= 1e-9) || !(math.Abs(loss-floatLosses[i-1]) <= 1e-6) {
				t.Errorf("iteration %d: loss %v, in the clear %v, in floats %v", i, loss, losses[i-1], floatLosses[i-1])
			}
		})
		require.NoError(t, err)
		predictions, err := network.Predict(e, weights)
		require.NoError(t, err)
		opened, err := e.Open(weights)
		require.NoError(t, err)
		for i, w := range Floats(opened, network.Fraction) {
			off := math.Abs(w - Float(want.clear[i], network.Fraction))
			bound := want.Bounds()[i]
			if off > bound || bound > 1e-8 {
				return fmt.Errorf("weight %d is off by %v, the bound is %v", i, off, bound)
			}
		}
		plain, err := network.Predict(clear, want)
		for i := range plain {
			if math.Abs(plain[i]-predictions[i]) > 1e-8 {
				return fmt.Errorf("prediction %d is %v, in the clear %v", i, predictions[i], plain[i])
			}
		}
		return err
	})
	if rounds := 1 + 10*network.Iterations + 8 + 1; report.Rounds != rounds {
		t.Errorf("%d rounds, not %d", report.Rounds, rounds)
	}
}

// part returns this party's part of a sum. No party holds the whole.
func part(e *Engine, sum []*big.Int) []*big.Int {
	own := make([]*big.Int, len(sum))
	for i, v := range sum {
		third := new(big.Int).Quo(v, big.NewInt(3))
		own[i] = third
		if e.channel.Self() == 1 {
			own[i] = new(big.Int).Sub(v, new(big.Int).Lsh(third, 1))
		}
	}
	return own
}

// floats runs the same training in float64.
func (n Network) floats(w []float64) (weights, losses []float64) {
	s := step{Network: n}
	for range n.Iterations {
		gradient := make([]float64, len(w))
		loss := 0.0
		for r, inputs := range n.Inputs {
			x := []float64{1}
			for _, v := range inputs {
				x = append(x, float64(v))
			}
			e := w[s.output(-1)] - float64(n.Labels[r])
			z := make([]float64, n.Hidden)
			for u := range z {
				for j, v := range x {
					z[u] += w[u*len(x)+j] * v
				}
				e += w[s.output(u)] * (0.5 + z[u]/4 - z[u]*z[u]*z[u]/48)
			}
			loss += e * e / float64(len(n.Inputs))
			gradient[s.output(-1)] += e
			for u := range z {
				gradient[s.output(u)] += e * (0.5 + z[u]/4 - z[u]*z[u]*z[u]/48)
				for j, v := range x {
					gradient[u*len(x)+j] += e * w[s.output(u)] * (0.25 - z[u]*z[u]/16) * v
				}
			}
		}
		for i := range w {
			w[i] -= math.Ldexp(gradient[i], -n.RateShift)
		}
		losses = append(losses, loss)
	}
	return w, losses
}

// Each party's masks alone are longer by Hiding bits than the numbers that they hide. They are uniform: of 600, none lacks its 20
// highest bits.
func TestMasksAreLongEnough(t *testing.T) {
	short := 0
	run(t, 3, interactivetest.Options{}, func(e *Engine) error {
		o := Opening{Drop: 4, Reach: 20}
		require.NoError(t, e.Prepare(Need{o, 200}))
		for _, h := range e.stock[0].own {
			if h.BitLen()+o.Drop < o.Reach+DefaultHiding-20 {
				short++
			}
		}
		return nil
	})
	if short > 0 {
		t.Errorf("%d masks of 600 are 20 bits too short", short)
	}
}

// What opens behind masks looks the same for the numbers at both ends of the range. An attacker counts its low bits, which
// truncation removes, or the bits above the number, which come from masks alone. Neither distinguishes the ends better than
// chance.
func TestOpenedNumbersSayNothing(t *testing.T) {
	long.SkipIfShort(t)

	const count = 600
	o := Opening{Drop: 3, Reach: 12}
	values := make([]int64, 2*count)
	for i := range values { // even places hold the least number, odd ones the largest
		values[i] = int64(i%2*2-1) * (1<<o.Reach - 1)
	}
	run(t, 3, interactivetest.Options{}, func(e *Engine) error {
		v, err := of(e, 4, values...)
		require.NoError(t, err)
		require.NoError(t, e.Prepare(Need{o, len(values)}))
		c, err := e.masked(Truncated{v, o}, e.stock[0])
		require.NoError(t, err)
		opened, err := e.decrypt(c)
		require.NoError(t, err)
		for _, above := range []uint{0, uint(o.Reach), uint(o.Reach + DefaultHiding - 8)} {
			var seen [2][8]float64
			for i, x := range opened {
				seen[i%2][new(big.Int).Rsh(x, above).Uint64()&7]++
			}
			chi := 0.0
			for k := range 8 {
				chi += (seen[0][k] - seen[1][k]) * (seen[0][k] - seen[1][k]) / (seen[0][k] + seen[1][k])
			}
			if !(chi < 29.9) { // beyond it once in 10,000 for 7 degrees of freedom
				return fmt.Errorf("bits from %d on tell the numbers apart: %v", above, seen)
			}
		}
		return nil
	})
}

// A mask is used once. An opening without its own mask is refused.
func TestMasksAreNotUsedAgain(t *testing.T) {
	run(t, 3, interactivetest.Options{}, func(e *Engine) error {
		v, err := of(e, 4, 1)
		require.NoError(t, err)
		o := Opening{Reach: 8}
		require.NoError(t, e.Prepare(Need{o, 1}))
		_, _, err = e.Truncate([]Truncated{{v, o}}, nil)
		require.NoError(t, err)
		if _, _, err = e.Truncate([]Truncated{{v, o}}, nil); err == nil {
			t.Error("a second opening found masks")
		}
		return nil
	})
}
