package spdz

import (
	"fmt"
	"math"
	"slices"
)

// Evaluation selects the algorithm that evaluates a polynomial.
type Evaluation int

const (
	// Powers computes t², then t³ and t⁴, and so on, and finally low(t) + t^h·high(t) in one reduction. It takes ⌈log₂ degree⌉
	// rounds.
	Powers Evaluation = iota
	// Horner uses Horner's rule. It takes the fewest reductions, but one round per degree, or half as many for an odd or even
	// polynomial.
	Horner
)

// coefficientBits is the number of fractional bits of the coefficients.
const coefficientBits = 16

// Polynomials evaluates Σ cᵢ·tⁱ at every entry of t, for each list c of coefficients. The polynomials share the powers of t. |t|
// should not be far above 1 (see model.Polynomial). Coefficients are rounded to 16 fractional bits, or to the engine's if it has
// fewer.
func (e *Engine) Polynomials(t *Secret, how Evaluation, list ...[]float64) ([]*Secret, error) {
	for i, c := range list {
		if list[i] = trimmed(c); len(list[i]) == 0 {
			return nil, fmt.Errorf("evaluate a polynomial: all its coefficients are zero")
		}
	}

	if t.Bits < e.Fraction { // products need at least as many fractional bits as the constants added to them
		t = e.withFraction(t, e.Fraction)
	}
	if !e.tracksErrors() {
		return e.polynomials(t, how, list)
	}

	// In the clear, keep the smaller of two error bounds: that for an exact t plus the propagated error of t, and the one
	// accumulated operation by operation.
	exact := *t
	exact.err = make([]float64, len(t.err))
	exact.square = nil
	results, err := e.polynomials(&exact, how, list)
	if err != nil {
		return nil, err
	}

	stepwise, err := e.polynomials(t, how, list)
	for k := range stepwise {
		addInputError(results[k], t, list[k])
		for i, bound := range stepwise[k].err {
			results[k].err[i] = min(results[k].err[i], bound)
		}
	}
	return results, err
}

// addInputError adds the effect of the error of t to the error bounds of value = p(t). It bounds the derivative of p within that
// error of t.
func addInputError(value, t *Secret, c []float64) {
	for i, err := range t.err {
		// Horner's rule gives p' at t, and a bound on |p″| within err of t.
		at := t.value(i)
		slope := 0.0
		curve := 0.0
		for k := len(c) - 1; k >= 1; k-- {
			slope = slope*at + float64(k)*c[k]
			if k >= 2 {
				curve = curve*(math.Abs(at)+err) + float64(k*(k-1))*math.Abs(c[k])
			}
		}
		value.err[i] += err * (math.Abs(slope) + err*curve)
	}
}

func (e *Engine) polynomials(t *Secret, how Evaluation, list [][]float64) ([]*Secret, error) {
	if how == Horner {
		results := make([]*Secret, len(list))
		var err error
		for i, c := range list {
			if results[i], err = e.horner(t, c); err != nil {
				return nil, err
			}
		}
		return results, nil
	}
	return e.byPowers(t, list)
}

// trimmed returns c without trailing zeros.
func trimmed(c []float64) []float64 {
	for len(c) > 0 && c[len(c)-1] == 0 {
		c = c[:len(c)-1]
	}
	return c
}

func (e *Engine) coefficientBits() int { return min(coefficientBits, e.Fraction) }

// linearTerms returns Σ c[i]·powers[i], which needs no communication. powers[0] is taken as 1.
func (e *Engine) linearTerms(c []float64, powers []*Secret) *Secret {
	fraction := e.coefficientBits()
	var sum *Secret
	for i, v := range c {
		if i == 0 || v == 0 {
			continue
		}
		term := e.Scale(powers[i], v, fraction)
		if sum == nil {
			sum = term
		} else {
			sum = e.Add(sum, term)
		}
	}

	if sum == nil {
		sum = e.newSecret(powers[1].Rows, powers[1].Cols, e.Fraction+fraction, 0)
	}
	return e.AddConstant(sum, c[0])
}

// byPowers computes the required powers up to t^h, and then all polynomials in one round. h is the smallest power of two such that
// no degree exceeds 2h.
func (e *Engine) byPowers(t *Secret, list [][]float64) ([]*Secret, error) {
	longest := 0
	for _, c := range list {
		longest = max(longest, len(c))
	}
	h := 1
	for 2*h < longest-1 {
		h *= 2
	}

	powers, err := e.powers(t, neededPowers(list, h))
	if err != nil {
		return nil, err
	}

	products := make([]*Product, len(list))
	for i, c := range list {
		low, high := c, []float64(nil)
		if len(c) > h+1 {
			low, high = c[:h], c[h:]
		}

		sum := e.linearTerms(low, powers)
		if high == nil {
			products[i] = e.asProduct(sum)
			continue
		}
		products[i] = e.Hadamard(powers[h], e.linearTerms(high, powers)).PlusSecret(e, sum)
	}
	return e.Reduce(products...)
}

// asProduct wraps s as a product without factors, so that Reduce truncates it.
func (e *Engine) asProduct(s *Secret) *Product {
	return e.newProduct(s.Rows, s.Cols, s.Bits, 0).PlusSecret(e, s)
}

// neededPowers marks the powers up to h that the polynomials use, and those needed to compute them.
func neededPowers(list [][]float64, h int) []bool {
	needed := make([]bool, h+1)
	for _, c := range list {
		for i, v := range c {
			switch {
			case v == 0:
			// A short polynomial, or the low part of a long one, uses tⁱ itself. The high part uses t^h·t^(i−h).
			case len(c) <= h+1, i < h:
				needed[i] = true
			default:
				needed[h] = true
				needed[i-h] = true
			}
		}
	}

	for i := h; i > 1; i-- {
		if needed[i] {
			half := powerOfTwoBelow(i)
			needed[half] = true
			needed[i-half] = true
		}
	}
	return needed
}

// powerOfTwoBelow returns the largest power of two below i, for i ≥ 2.
func powerOfTwoBelow(i int) int {
	half := 1
	for 2*half < i {
		half *= 2
	}
	return half
}

// powers computes tⁱ for the marked i. Every round doubles the exponent.
func (e *Engine) powers(t *Secret, needed []bool) ([]*Secret, error) {
	list := make([]*Secret, max(2, len(needed)))
	list[1] = t
	if t.square != nil && len(needed) > 2 {
		list[2] = t.square
	}

	for half := 1; half < len(needed); half *= 2 {
		var exponents []int
		var products []*Product
		for i := half + 1; i <= 2*half && i < len(needed); i++ {
			if needed[i] && list[i] == nil {
				exponents = append(exponents, i)
				products = append(products, e.Hadamard(list[i-half], list[half])) // a common second factor is cheaper on a Backend
			}
		}
		if len(products) == 0 {
			continue
		}

		results, err := e.Reduce(products...)
		if err != nil {
			return nil, err
		}
		for k, i := range exponents {
			list[i] = results[k]
		}
	}
	return list, nil
}

// horner evaluates a polynomial by Horner's rule, in t² if it is odd or even.
func (e *Engine) horner(t *Secret, c []float64) (*Secret, error) {
	// ignoring the constant term
	even := true
	odd := true
	for i, v := range c[1:] {
		// v is the coefficient of t^(i+1).
		even = even && (v == 0 || i%2 == 1)
		odd = odd && (v == 0 || i%2 == 0)
	}
	if len(c) <= 3 || !even && !odd {
		return e.hornerIn(t, c)
	}

	square, err := e.reduceOne(e.Hadamard(t, t))
	if err != nil {
		return nil, err
	}

	var half []float64
	for i := len(c) - 1; i > 0; i -= 2 {
		half = append(half, c[i])
	}
	if even {
		half = append(half, c[0])
		slices.Reverse(half)
		return e.hornerIn(square, half)
	}

	slices.Reverse(half)
	inner, err := e.hornerIn(square, half)
	if err != nil {
		return nil, err
	}
	r, err := e.reduceOne(e.Hadamard(t, inner))
	if err != nil {
		return nil, err
	}
	return e.AddConstant(r, c[0]), nil
}

// hornerIn applies Horner's rule in the variable t.
func (e *Engine) hornerIn(t *Secret, c []float64) (*Secret, error) {
	last := len(c) - 1
	if last == 0 {
		return e.AddConstant(e.newSecret(t.Rows, t.Cols, e.Fraction, 0), c[0]), nil
	}

	// The two highest coefficients need no product of secrets.
	linear := e.AddConstant(e.Scale(t, c[last], e.coefficientBits()), c[last-1])
	if last == 1 {
		return e.reduceOne(e.asProduct(linear))
	}

	r, err := e.reduceOne(e.Hadamard(t, linear).PlusSecret(e, e.constantLike(t, c[last-2])))
	for i := last - 3; i >= 0 && err == nil; i-- {
		r, err = e.reduceOne(e.Hadamard(t, r).PlusSecret(e, e.constantLike(t, c[i])))
	}
	return r, err
}

// constantLike returns a matrix of the shape of t with all entries c.
func (e *Engine) constantLike(t *Secret, c float64) *Secret {
	return e.AddConstant(e.newSecret(t.Rows, t.Cols, e.Fraction+e.coefficientBits(), 0), c)
}

// reduceOne reduces a single product.
func (e *Engine) reduceOne(p *Product) (*Secret, error) {
	list, err := e.Reduce(p)
	if err != nil {
		return nil, err
	}
	return list[0], nil
}

// polynomialBound estimates the maximum of |Σ c[i]·tⁱ| for |t| ≤ reach on a grid of 2,001 points, with a margin for rounding.
func polynomialBound(c []float64, reach float64) float64 {
	largest := 0.0
	for k := -1000; k <= 1000; k++ {
		v := 0.0
		for _, coefficient := range slices.Backward(c) {
			v = v*reach*float64(k)/1000 + coefficient
		}
		largest = max(largest, math.Abs(v))
	}
	return largest*1.01 + 0.01
}

// factorPrecision returns the number of fractional bits that a public factor needs for a relative error of 2⁻¹⁰.
func factorPrecision(factor float64) int {
	fraction, exponent := math.Frexp(factor)
	if fraction == 0.5 {
		return max(0, 1-exponent) // a power of two
	}
	// The factor is below 2^exponent, so this keeps 11 significant bits.
	return max(0, 11-exponent)
}
