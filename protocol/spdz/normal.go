package spdz

import (
	"fmt"
	"math"

	"consilium/sharing/wide"
)

// A regression takes steps H⁻¹g, with H the second and g the first derivatives of its loss. Both are sums over the parties, and
// neither opens: H is inverted on shares.
//
// Each party shares a triangular factor L of its own part of H. So no liar can make H = Σ L·Lᵀ indefinite. Before anything is
// computed with H, a range check makes sure that its trace is at most 1. Then no eigenvalue leaves [0, 1], and everything that
// follows stays in a known range. That holds also if columns follow from others and H has no inverse.
//
// X ← z·X(2−z·M) and M ← z·M(2−z·M), from X = 1 and M = H, lead to X = H⁻¹ and M = 1 without a division. This is Schulz 1933 with
// the factors z of Pan and Schreiber 1991 ("An improved Newton iteration for the generalized inverse of a matrix, with
// applications"). It computes both sides at once, as in Goldschmidt's division (1964), which takes one round instead of two.

// weakest returns the smallest eigenvalue of H for which the steps are made. Along a weaker one X is too small.
func weakest(size int) float64 { return 1 / (128 * max(16, float64(size))) }

// Errors that an inverse may have.
const (
	roughly = 0.05
	nearly  = 1e-4
)

// factorBits is the number of bits to which the factors z are rounded.
const factorBits = 3

// goal says how exact an inverse has to be. Its relative error is at most rest, along eigenvalues from weakest on.
type goal struct{ weakest, rest float64 }

// pace returns the factors z, and the largest possible X after each step.
func (g goal) pace() (factors, reach []float64) {
	x := 1.0
	for a := g.weakest; 1-a > g.rest; {
		z := math.Floor(math.Ldexp(2/(1+a), factorBits)) / (1 << factorBits)
		a = z * a * (2 - z*a)
		x *= 2 * z // along an eigenvalue of 0
		factors, reach = append(factors, z), append(reach, x)
	}
	return factors, reach
}

// Normal is a matrix H = Σ L·Lᵀ on shares, in the precisions that its inversion needs.
type Normal struct {
	size     int
	steps    *Secret // for the steps
	accurate *Secret // for Refine, if it was asked for
}

// Room returns a trace that a Normal may always have. A trace above 1 is always noticed.
func (e *Engine) Room() float64 {
	u := e.promiseUnits()
	return float64(u.high+u.low-1) / float64(u.whole)
}

// NormalFraction returns the number of fraction bits of factors and right sides.
func (e *Engine) NormalFraction() int { return e.magnitude / 2 }

// stepBits returns the fraction bits of M, and inverseBits those of X.
func (e *Engine) stepBits() int { return e.magnitude/2 - factorBits*2 }

func (e *Engine) inverseBits(size int) int {
	_, reach := goal{weakest(size), nearly}.pace()
	return e.magnitude - e.NormalFraction() - math.Ilogb(reach[len(reach)-1]*math.Sqrt(float64(size))) - 1
}

// Normal adds up L·Lᵀ of all parties. factors are by party from 1, and 0 is unused. Each is a column with the lower triangle row
// by row, or nil if a party has none. own has this party's numbers in it. accurate is needed for Refine.
//
// The trace may be at most 1. This is a range check as in Promise: if it fails, all that opens afterwards is random. Normal takes
// about six rounds.
func (e *Engine) Normal(size int, factors []*Secret, own []float64, accurate bool) (*Normal, error) {
	e.Name("second derivatives")
	sum, err := e.sumOfSquares(size, factors, own)
	if err != nil {
		return nil, fmt.Errorf("invert the Hessian: %w", err)
	}
	products := []*Product{sum(e.stepBits())}
	if accurate {
		products = append(products, sum(e.NormalFraction()))
	}
	results, err := e.Reduce(products...)
	if err != nil {
		return nil, err
	}
	if e.backend != nil {
		for i, r := range results {
			results[i] = e.mirrored(r, size)
		}
	}
	n := &Normal{size: size, steps: results[0]}
	if accurate {
		n.accurate = results[1]
	}
	return n, e.promiseTrace(n.steps)
}

// sumOfSquares returns Σ L·Lᵀ before it is truncated to that many bits. With a Backend it returns the lower triangle, in a
// column.
func (e *Engine) sumOfSquares(size int, factors []*Secret, own []float64) (func(keep int) *Product, error) {
	if e.backend != nil {
		squares, err := e.squares(size, factors, own)
		if err != nil {
			return nil, err
		}
		return func(keep int) *Product { return e.linear(squares).Keep(keep) }, nil
	}
	return func(keep int) *Product {
		var all *Product
		for _, f := range factors[1:] {
			if f == nil {
				continue
			}
			l := e.triangle(f, size)
			if p := e.MatMul(l, e.Transpose(l)); all == nil {
				all = p
			} else {
				all.Plus(p)
			}
		}
		all.reach = 0.99
		return all.Keep(keep)
	}, nil
}

// triangle returns the matrix of a lower triangle.
func (e *Engine) triangle(packed *Secret, size int) *Secret {
	l, at := e.secret(size, size, packed.Bits, packed.Reach), 0
	for i := range size {
		l.copyFrom(packed, i*size, at, i+1)
		at += i + 1
	}
	return l
}

// promiseTrace makes sure that the trace, which is not negative, is at most 1.
func (e *Engine) promiseTrace(h *Secret) error {
	e.Name("promise")
	trace := e.secret(1, 1, h.Bits, float64(e.n*h.Rows)) // of a liar's
	each(trace, h, func(dst, src []wide.Element) {
		for i := range h.Rows {
			dst[0] = wide.Add(dst[0], src[i*h.Cols+i])
		}
	})
	return e.promiseShares(trace)
}

// promiseShares makes sure that numbers are between 0 and 1, within the error of truncation. Numbers up to Room always pass.
func (e *Engine) promiseShares(column *Secret) error {
	u := e.promiseUnits()
	units, err := e.one(e.linear(e.Scale(column, float64(u.whole), 0)).Keep(0))
	if err != nil {
		return fmt.Errorf("range check: %w", err)
	}
	if e.plain {
		return e.keepClear(units, u)
	}
	var factors []*Secret
	for v := u.low; v <= u.high; v++ {
		factors = append(factors, e.AddConstant(units, -float64(v)))
	}
	broken, err := e.zeroOrRandom(factors)
	if err != nil {
		return fmt.Errorf("range check: %w", err)
	}
	return e.keep(e.groupSums(broken, broken.Rows))
}

// Invert returns H⁻¹ with a relative error of about 10⁻³, in eight rounds. With rough the error is a twentieth, which is enough
// for a step that others follow, and it takes seven rounds.
func (e *Engine) Invert(n *Normal, rough bool) (*Secret, error) {
	e.Name("inverse")
	g := goal{weakest(n.size), nearly}
	if rough {
		g.rest = roughly
	}
	return e.iterate(n.steps, n.size, g)
}

// iterate inverts m, in the ranges that belong to matrices of size columns.
func (e *Engine) iterate(m *Secret, size int, g goal) (*Secret, error) {
	factors, reach := g.pace()
	x := e.diagonal(m.Rows, e.inverseBits(size), 1)
	for i, z := range factors {
		q := e.Sub(e.diagonal(m.Rows, m.Bits, 2*z), e.Scale(m, z*z, 2*factorBits))
		products := []*Product{e.MatMul(x, q).Keep(e.inverseBits(size))}
		products[0].reach = reach[i]
		if i+1 < len(factors) {
			products = append(products, e.MatMul(m, q).Keep(e.stepBits()))
			products[1].reach = 1.01 // and what rounding adds
		}
		results, err := e.Reduce(products...)
		if err != nil {
			return nil, fmt.Errorf("invert: %w", err)
		}
		if x = results[0]; i+1 < len(factors) {
			m = results[1]
		}
	}
	return x, nil
}

// diagonal returns v times the unit matrix.
func (e *Engine) diagonal(size, fraction int, v float64) *Secret {
	values := make([]float64, size*size)
	for i := range size {
		values[i*size+i] = v
	}
	return e.Constant(size, size, fraction, values)
}

// moreBits is the number of bits that Remainder adds.
const moreBits = 12

// Remainder returns what rounding has removed from a right side, times 2¹². If there are many patients, the small difference of
// large sums would be lost without it.
func (e *Engine) Remainder(g float64) float64 {
	whole := math.RoundToEven(math.Ldexp(g, e.Fraction))
	return math.Ldexp(g-math.Ldexp(whole, -e.Fraction), moreBits)
}

// Towards returns the step X·g. g is the sum of the right sides, and remainders that of their remainders, which may be empty. All
// are columns.
func (e *Engine) Towards(x, g, remainders *Secret) (*Secret, error) {
	both := e.secret(x.Cols, 2, g.Bits, 1) // one product of a matrix takes less than two of columns
	if remainders.Rows == 0 {
		both = g
	}
	for i := range remainders.Rows {
		both.copyFrom(g, 2*i, i, 1)
		both.copyFrom(remainders, 2*i+1, i, 1)
	}
	p := e.MatMul(x, both).Keep(g.Bits)
	p.reach = x.Reach * math.Sqrt(float64(x.Rows))
	result, err := e.one(p)
	if err != nil {
		return nil, fmt.Errorf("step: %w", err)
	}
	if remainders.Rows == 0 {
		return result, nil
	}
	columns := e.Transpose(result)
	rest := e.Transpose(columns.Part(1, 2))
	rest.Bits += moreBits
	return e.Add(e.Transpose(columns.Part(0, 1)), rest), nil
}

// restBits is the number of bits that the diagonal of 1 − H·X keeps.
const restBits = 16

// Refine takes one more step of Newton's method, X + X(1 − H·X), in higher precision. After it the relative error of X is about
// 10⁻⁷. rest is the rounded diagonal of 1 − H·X. Beyond RestLimit a column has no inverse, or it was not found. Refine takes two
// rounds.
func (e *Engine) Refine(n *Normal, x *Secret) (refined, rest *Secret, err error) {
	e.Name("refine")
	p := e.MatMul(n.accurate, x).Keep(e.magnitude - x.Bits - math.Ilogb(x.Reach) - 1)
	p.reach = 1.01
	hx, err := e.one(p)
	if err != nil {
		return nil, nil, err
	}
	r := e.Sub(e.diagonal(n.size, hx.Bits, 1), hx)
	p = e.MatMul(x, r).PlusSecret(e, x).Keep(e.NormalFraction() - 4)
	p.reach = x.Reach
	diagonal := e.secret(n.size, 1, r.Bits, 1.01)
	for i := range n.size {
		diagonal.copyFrom(r, i, i*n.size+i, 1)
	}
	results, err := e.Reduce(p, e.linear(diagonal).Keep(restBits))
	if err != nil {
		return nil, nil, err
	}
	return results[0], results[1], nil
}

// RestLimit returns the largest rest of a valid inverse. The refined inverse is off by the square of rest, 10⁻⁶.
func (e *Engine) RestLimit() float64 {
	return math.Ldexp(64, -restBits) + e.TruncationError(restBits)
}
