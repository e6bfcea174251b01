package spdz

import (
	"errors"
	"math"
	"math/rand/v2"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/cholesky"
)

// fitted computes the same fit in the clear, with its errors.
func fitted(x, y []float64, k int) (w, errors []float64) {
	w = make([]float64, k)
	errors = make([]float64, k)
	for range 30 {
		gradient := make([]float64, k)
		second := make([]float64, cholesky.TriangleLength(k))
		for i := range y {
			row := x[i*k : (i+1)*k]
			p := 1 / (1 + math.Exp(-cholesky.Dot(w, row)))
			for a := range k {
				gradient[a] += (y[i] - p) * row[a]
				for b := a; b < k; b++ {
					second[cholesky.Triangle(k, a, b)] += p * (1 - p) * row[a] * row[b]
				}
			}
		}
		f := cholesky.Factor(second, k, 0, func(float64) float64 { return 1e-12 })
		for a, d := range f.Solve(f.Forward(gradient)) {
			w[a] += d
		}
		for a := range k {
			unit := make([]float64, k)
			unit[a] = 1
			u := f.Forward(unit)
			errors[a] = math.Sqrt(cholesky.Dot(u, u))
		}
	}
	return w, errors
}

// fitOnShares fits rows of party 1, whose columns vary.
func fitOnShares(t *testing.T, parties int, x, y []float64, k int, linear bool) (fit *Fit) {
	t.Helper()
	count := len(y)
	report := run(t, parties, Config{Threshold: (parties - 1) / 2}, 1, func(e *Engine) error {
		fits := logisticOf
		if linear {
			fits = linearOf
		}
		found, err := fits(e, x, y, k)
		if e.Self() == 1 {
			fit = found
		}
		return err
	})
	t.Logf("%d parties, %d patients: %d rounds, %d bytes", parties, count, report.Rounds, report.Sent[1])
	return fit
}

func logisticOf(e *Engine, x, y []float64, k int) (*Fit, error) {
	e.SetFraction(e.RowFraction(len(y), k))
	xs, err := shared(e, len(y), k, x, 1)
	if err != nil {
		return nil, err
	}
	ys, err := shared(e, len(y), 1, y, 1)
	if err != nil {
		return nil, err
	}
	return e.Logistic(Rows{X: xs, Y: ys, Patients: len(y)})
}

func linearOf(e *Engine, x, y []float64, k int) (*Fit, error) {
	e.SetFraction(e.NormalFraction())
	own := factorOf(x, y, k, e.MomentScale(len(y)))
	factor, err := shared(e, len(own), 1, own, 1)
	if err != nil {
		return nil, err
	}
	return e.Linear(Moments{Size: k + 1, Factors: []*Secret{nil, factor}, Own: own, Patients: len(y)}, upTo(k))
}

// factorOf returns the triangular factor of the products of all columns, times a scale.
func factorOf(x, y []float64, k int, scale float64) (packed []float64) {
	size := k + 1
	products := make([]float64, size*size)
	for i := range y {
		row := append(x[i*k:(i+1)*k:(i+1)*k], y[i])
		for a, v := range row {
			for b, w := range row {
				products[a*size+b] += scale * v * w
			}
		}
	}
	l := make([]float64, size*size)
	for i := range size {
		for j := range i + 1 {
			v := products[i*size+j] - cholesky.Dot(l[i*size:i*size+j], l[j*size:j*size+j])
			if i == j {
				l[i*size+j] = math.Sqrt(max(v, 1e-14))
			} else {
				l[i*size+j] = v / l[j*size+j]
			}
			packed = append(packed, l[i*size+j])
		}
	}
	return packed
}

func TestLogistic(t *testing.T) {
	long.SkipIfShort(t)

	for _, c := range []struct {
		name      string
		parties   int
		count     int
		intercept float64
		spreads   []float64
	}{
		{"half", 3, 100, 0, []float64{0.3, 0.1, 0.02, 0.2}},
		{"a tenth", 3, 200, -2.6, []float64{0.3, 0.1, 0.02, 0.2}},
		{"a tenth, seven hospitals", 7, 60, -2.2, []float64{0.3}},
	} {
		k := len(c.spreads) + 1
		x := patients(c.count, c.spreads, 3)
		y := make([]float64, c.count)
		random := rand.New(rand.NewPCG(3, 2))
		for i := range y {
			score := c.intercept
			for j, s := range c.spreads {
				score += 0.5 * (x[i*k+j+1] - 0.5 + 0.2*float64(j%5)) / s
			}
			if random.Float64() < 1/(1+math.Exp(-score)) {
				y[i] = 1
			}
		}
		w, spreads := fitted(x, y, k)
		fit := fitOnShares(t, c.parties, x, y, k, false)
		for j := range w {
			off := (fit.Estimates[j] - w[j]) / spreads[j]
			spread := math.Sqrt(fit.Variances[j])/spreads[j] - 1
			t.Logf("%s: %.4f ± %.4f, off by %.1e errors, these by %.1e", c.name, w[j], spreads[j], off, spread)
			if !(math.Abs(off) <= 0.01) || !(math.Abs(spread) <= 0.01) {
				t.Errorf("%s: %v is %v with an error of %v", c.name, w[j], fit.Estimates[j], math.Sqrt(fit.Variances[j]))
			}
		}
	}
}

func TestLinear(t *testing.T) {
	spreads := []float64{0.3, 0.1, 0.02, 0.2}
	const count, k = 400, 5
	for _, parties := range []int{3, 7} {
		x := patients(count, spreads, 3)
		y := make([]float64, count)
		random := rand.New(rand.NewPCG(3, 2))
		second := make([]float64, cholesky.TriangleLength(k))
		first := make([]float64, k)
		for i := range y {
			row := x[i*k : (i+1)*k]
			y[i] = 0.3 + 0.05*row[1] - 0.02*row[2] + 0.5*row[3] + 0.02*random.NormFloat64()
			for a := range k {
				first[a] += y[i] * row[a]
				for b := a; b < k; b++ {
					second[cholesky.Triangle(k, a, b)] += row[a] * row[b]
				}
			}
		}
		f := cholesky.Factor(second, k, 0, func(float64) float64 { return 1e-12 })
		w := f.Solve(f.Forward(first))
		squares := 0.0
		for i := range y {
			d := y[i] - cholesky.Dot(w, x[i*k:(i+1)*k])
			squares += d * d
		}
		fit := fitOnShares(t, parties, x, y, k, true)
		if !(math.Abs(fit.Residuals/squares-1) <= 1e-3) {
			t.Errorf("%d parties: residuals of %v, and %v", parties, fit.Residuals, squares)
		}
		for j := range w {
			unit := make([]float64, k)
			unit[j] = 1
			u := f.Forward(unit)
			variance := cholesky.Dot(u, u)
			off := (fit.Estimates[j] - w[j]) / math.Sqrt(variance*squares/(count-k))
			spread := math.Sqrt(fit.Variances[j]/variance) - 1
			t.Logf("%d parties: %.5f, off by %.1e errors, these by %.1e", parties, w[j], off, spread)
			if !(math.Abs(off) <= 0.01) || !(math.Abs(spread) <= 0.01) {
				t.Errorf("%d parties: %v is %v, errors are off by %v", parties, w[j], fit.Estimates[j], spread)
			}
		}
	}
}

// TestFitsStayInRange lets a liar add rows as extreme as the check of rows allows. No number becomes much larger than its mask
// expects. Twice the size costs one of the 60 bits that hide it.
func TestFitsStayInRange(t *testing.T) {
	long.SkipIfShort(t)

	const count, k = 120, 4
	worst := 0.0
	broken := 0
	check := func(e *Engine, seed int, fit func() (*Fit, error)) {
		e.largest = map[string]float64{}
		if _, err := fit(); errors.Is(err, ErrNoFit) {
			broken++
		} else {
			require.NoError(t, err)
		}
		for name, largest := range e.largest {
			if name == "averages" { // sums of what each party knows of its own
				continue
			}
			worst = max(worst, largest)
			if !(largest <= 2) {
				t.Errorf("seed %d, %s: a number is %.1f times as large as it may be", seed, name, largest)
			}
		}
	}
	for seed := range long.Seeds(t, 40, 400) {
		random := rand.New(rand.NewPCG(seed, 5))
		x := patients(count, []float64{0.2, 0.01, 0.1}, seed)
		y := make([]float64, count)
		for i := range y {
			y[i] = float64(random.IntN(2))
		}
		size := math.Ldexp(math.Sqrt(8*(k+2)), -random.IntN(12))
		for i := range 1 + random.IntN(count/2) {
			for j := 1; j < k; j++ {
				switch random.IntN(4) {
				case 0:
					x[i*k+j] = size * (2*random.Float64() - 1)
				case 1:
					x[i*k+j] = size
				case 2:
					x[i*k+j] = x[i*k+j-1] // a column follows from another
				}
			}
			y[i] = 3 * (2*random.Float64() - 1)
			if own := x[i*k+1 : (i+1)*k]; cholesky.Dot(own, own) > 8*(k+2)-1 {
				shrink := math.Sqrt((8*(k+2) - 1) / cholesky.Dot(own, own))
				for j := range own {
					own[j] *= shrink
				}
			}
			if i%2 == 1 && seed%2 == 1 { // the squares of the first column add up to the same
				x[i*k] = 0
				x[(i-1)*k] = math.Sqrt2
			}
		}
		e, err := Clear(3+int(seed%8), Config{Threshold: 1 + int(seed%8)/2})
		require.NoError(t, err)
		bits := e.RowFraction(count, k)
		e.SetFraction(bits)
		r := Rows{X: e.Constant(count, k, bits, x).Within(1), Y: e.Constant(count, 1, bits, y).Within(1), Patients: count}
		check(e, int(seed), func() (*Fit, error) { return e.Logistic(r) })
		e, err = Clear(3+int(seed%8), Config{Threshold: 1 + int(seed%8)/2})
		require.NoError(t, err)
		e.SetFraction(e.NormalFraction())
		own := factorOf(x, y, k, e.MomentScale(count))
		for range random.IntN(4) {
			own[random.IntN(len(own))] = size * (random.Float64() - 0.5)
		}
		own[0] = math.Sqrt(count * e.MomentScale(count) * (1 + 0.003*(2*random.Float64()-1)))
		m := Moments{Size: k + 1, Factors: []*Secret{nil, e.Constant(len(own), 1, e.Fraction, own).Within(1)}, Patients: count}
		check(e, int(seed), func() (*Fit, error) { return e.Linear(m, upTo(k)) })
	}
	t.Logf("at most %.1f times; %d had no fit", worst, broken)
}
