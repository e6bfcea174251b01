package model

import (
	"errors"
	"math"
	"slices"

	"gonum.org/v1/gonum/integrate/quad"
	"gonum.org/v1/gonum/mat"
)

// This file has the numerical methods behind [Approximate]. All of them work on [−1, 1], and T_k is the Chebyshev polynomial of degree
// k.

// interpolate returns the Chebyshev coefficients of the polynomial through f at the zeros of T_(degree+1).
func interpolate(f func(float64) float64, degree int) []float64 {
	n := degree + 1
	c := make([]float64, n)
	for j := range n {
		angle := math.Pi * (float64(j) + 0.5) / float64(n)
		y := f(math.Cos(angle))
		for k := range c {
			c[k] += 2 / float64(n) * y * math.Cos(float64(k)*angle)
		}
	}
	c[0] /= 2
	return c
}

// leastSquaresFit returns the least-squares polynomial Σ P_k·(2k+1)/2·∫ f·P_k, where P_k are the Legendre polynomials. It integrates by
// Gauss–Legendre quadrature on each side of 0, where relu has its corner if the interval is symmetric.
func leastSquaresFit(f func(float64) float64, degree int) func(float64) float64 {
	const places = 200
	c := make([]float64, degree+1)
	for k := range c {
		g := func(u float64) float64 { return f(u) * legendre(k, u) }
		c[k] = float64(2*k+1) / 2 * (quad.Fixed(g, -1, 0, places, nil, 0) + quad.Fixed(g, 0, 1, places, nil, 0))
	}
	return func(u float64) (y float64) {
		for k, x := range c {
			y += x * legendre(k, u)
		}
		return y
	}
}

// legendre returns P_k(u) by Bonnet's recursion.
func legendre(k int, u float64) float64 {
	before := 0.0
	p := 1.0
	for i := range k {
		before, p = p, (float64(2*i+1)*u*p-float64(i)*before)/float64(i+1)
	}
	return p
}

// errNoMinimax says that Remez's algorithm did not converge.
var errNoMinimax = errors.New("the minimax polynomial was not found; try least-squares, another degree or another interval")

// roundingError is the largest error that rounding alone makes, for curves of order one.
const roundingError = 1e-13

// remez returns the Chebyshev coefficients of the polynomial whose largest error is least (Remez 1934). That error has the
// same size, with alternating sign, at degree+2 places at least.
//
// The places move to the extremes of the error until the highest is within 10⁻⁶ of the common size. They begin at those of
// T_(degree+1), moved to one side: at symmetric places, the error of an odd curve can be 0.
func remez(f func(float64) float64, degree int) ([]float64, error) {
	count := degree + 2
	places := make([]float64, count)
	for i := range places {
		u := -math.Cos(math.Pi * float64(i) / float64(count-1))
		places[i] = u + 0.1*(1-u*u)
	}

	for range 100 {
		c, level, err := solveEquioscillation(f, degree, places)
		if err != nil {
			return nil, err
		}
		e := func(u float64) float64 { return f(u) - chebyshevSum(c, u) }
		peaks := alternatingPeaks(e, 400*count)
		if !slices.ContainsFunc(peaks, func(u float64) bool { return math.Abs(e(u)) > roundingError }) {
			return c, nil // the curve is a polynomial, or as good as one
		}
		if len(peaks) < count {
			return nil, errNoMinimax
		}
		for len(peaks) > count { // too many: drop the end with the smaller error, which keeps the signs alternating
			if math.Abs(e(peaks[0])) < math.Abs(e(peaks[len(peaks)-1])) {
				peaks = peaks[1:]
			} else {
				peaks = peaks[:len(peaks)-1]
			}
		}
		highest := 0.0
		for _, u := range peaks {
			highest = max(highest, math.Abs(e(u)))
		}
		if highest <= math.Abs(level)*(1+1e-6)+1e-15 {
			return c, nil
		}
		places = peaks
	}
	return nil, errNoMinimax
}

// solveEquioscillation solves f(u_i) − p(u_i) = (−1)^i·level for p and level.
func solveEquioscillation(f func(float64) float64, degree int, places []float64) ([]float64, float64, error) {
	n := degree + 2
	a := mat.NewDense(n, n, nil)
	b := mat.NewVecDense(n, nil)
	for i, u := range places {
		for k := range degree + 1 {
			a.Set(i, k, math.Cos(float64(k)*math.Acos(u))) // T_k(u)
		}
		a.Set(i, n-1, float64(1-2*(i%2)))
		b.SetVec(i, f(u))
	}
	var x mat.VecDense
	if err := x.SolveVec(a, b); err != nil {
		return nil, 0, errNoMinimax
	}
	c := x.RawVector().Data
	return c[:n-1], c[n-1], nil
}

// alternatingPeaks returns the point of the largest |e| in each stretch between two changes of sign. It searches a Chebyshev grid, which
// is densest near ±1, as the extremes are.
func alternatingPeaks(e func(float64) float64, steps int) []float64 {
	var peaks []float64
	var best, sign float64
	for i := range steps + 1 {
		u := -math.Cos(math.Pi * float64(i) / float64(steps))
		y := e(u)
		switch {
		case y == 0:
		case y*sign <= 0: // a new stretch, or the first
			peaks = append(peaks, u)
			best = math.Abs(y)
			sign = math.Copysign(1, y)
		case math.Abs(y) > best:
			peaks[len(peaks)-1] = u
			best = math.Abs(y)
		}
	}
	return peaks
}

// chebyshevSum returns Σ c_k·T_k(u) by Clenshaw's rule.
func chebyshevSum(c []float64, u float64) float64 {
	var b1, b2 float64
	for k := len(c) - 1; k > 0; k-- {
		b1, b2 = 2*u*b1-b2+c[k], b1
	}
	return u*b1 - b2 + c[0]
}

// chebyshevPowers rewrites Σ c_k·T_k(u) in powers of u: T_(k+1) = 2u·T_k − T_(k−1).
func chebyshevPowers(c []float64) []float64 {
	out := make([]float64, len(c))
	before := make([]float64, len(c))
	t := make([]float64, len(c))
	twice := 1.0
	t[0] = 1
	for k := range c {
		next := make([]float64, len(c))
		for i := range out {
			out[i] += c[k] * t[i]
			next[i] = -before[i]
			if i > 0 {
				next[i] += twice * t[i-1]
			}
		}
		before = t
		t = next
		twice = 2 // the factor is 1 only in the first step: T_1 = u·T_0
	}
	return out
}

// substitute rewrites a polynomial in u = slope·t + offset in powers of t.
func substitute(powers []float64, slope, offset float64) []float64 {
	out := make([]float64, len(powers))
	for k := len(powers) - 1; k >= 0; k-- { // out = out·u + powers[k]
		for i := len(out) - 1; i >= 0; i-- {
			out[i] *= offset
			if i > 0 {
				out[i] += slope * out[i-1]
			}
		}
		out[0] += powers[k]
	}
	return out
}
