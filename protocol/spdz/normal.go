package spdz

import (
	"fmt"
	"math"

	"consilium/sharing/wide"
)

// A regression takes Newton steps H⁻¹g, where H is the Hessian and g the gradient of its loss. Both are sums over the parties and
// stay secret, so H is inverted on shares.
//
// Each party shares a Cholesky factor L of its summand, so no malicious party can make H = Σ L·Lᵀ indefinite. A range check bounds
// the trace of H by 1 before H is used. All eigenvalues then lie in [0, 1], which bounds every later value, even if the columns are
// collinear and H is singular.
//
// Starting from X = I and M = H, the iteration X ← z·X(2−z·M), M ← z·M(2−z·M) converges to X = H⁻¹ and M = I without a division.
// This is the Newton–Schulz iteration (Schulz 1933) with the acceleration factors z of Pan and Schreiber (1991, "An improved Newton
// iteration for the generalized inverse of a matrix, with applications"). Updating M along with X, as in Goldschmidt's division
// (1964), takes one round per iteration instead of two.

// minEigenvalue returns the smallest eigenvalue of H for which the iteration is run to convergence. In the direction of a smaller
// one, X underestimates the inverse.
func minEigenvalue(size int) float64 { return 1 / (128 * max(16, float64(size))) }

// Relative errors allowed for an inverse.
const (
	roughTolerance = 0.05
	fineTolerance  = 1e-4
)

// factorBits is the number of fractional bits of the acceleration factors z.
const factorBits = 3

// accuracy requires a relative error of at most tolerance for all eigenvalues from minEigenvalue to 1.
type accuracy struct{ minEigenvalue, tolerance float64 }

// schedule returns the acceleration factor z of every iteration, and a bound on X after it. If the eigenvalues of M lie in [a, 1], an
// iteration maps each m to zm(2−zm). z = 2/(1+a) gives both ends the same image, which makes the next a as large as possible. z is
// rounded down to factorBits.
func (g accuracy) schedule() (factors, reach []float64) {
	x := 1.0
	for a := g.minEigenvalue; 1-a > g.tolerance; {
		z := math.Floor(math.Ldexp(2/(1+a), factorBits)) / (1 << factorBits)
		a = z * a * (2 - z*a)
		x *= 2 * z // the growth of X for an eigenvalue of 0
		factors = append(factors, z)
		reach = append(reach, x)
	}
	return factors, reach
}

// Normal is the shared matrix H = Σ L·Lᵀ of the normal equations, in the precisions that its inversion needs.
type Normal struct {
	size     int
	steps    *Secret // H with stepBits fractional bits, for Invert
	accurate *Secret // H in higher precision, for Refine; nil unless requested
}

// Room returns the largest trace of a Normal that always passes the range check. A trace above 1 always fails.
func (e *Engine) Room() float64 {
	u := e.rangeUnits()
	return float64(u.high+u.low-1) / float64(u.one)
}

// NormalFraction returns the number of fractional bits for Cholesky factors and right-hand sides.
func (e *Engine) NormalFraction() int { return e.magnitude / 2 }

// stepBits returns the fractional bits of M in the Newton–Schulz iteration. A product has two factors of that precision, and one of
// them is scaled by z².
func (e *Engine) stepBits() int { return e.magnitude/2 - factorBits*2 }

// inverseBits returns the fractional bits of X, for a matrix with size columns.
func (e *Engine) inverseBits(size int) int {
	_, reach := accuracy{minEigenvalue(size), fineTolerance}.schedule()
	// X must fit in the product X·g of Towards, where g has NormalFraction bits and the result is at most X's bound times √size.
	return e.magnitude - e.NormalFraction() - math.Ilogb(reach[len(reach)-1]*math.Sqrt(float64(size))) - 1
}

// Normal returns Σ L·Lᵀ over all parties, in about six rounds. factors is indexed by party from 1. Each factor is a lower triangle
// packed row by row into a column, or nil if the party has none. own holds this party's factor in the clear. accurate must be set
// for Refine.
//
// The trace must be at most 1. It is range-checked as by Promise: if the check fails, all later openings are blinded.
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
			// A Backend has computed only the lower triangle.
			results[i] = e.mirrored(r, size)
		}
	}

	n := &Normal{size: size, steps: results[0]}
	if accurate {
		n.accurate = results[1]
	}
	return n, e.checkTrace(n.steps)
}

// sumOfSquares returns a function that builds the product Σ L·Lᵀ, to be truncated to keep fractional bits. On a Backend the product
// is the packed lower triangle.
func (e *Engine) sumOfSquares(size int, factors []*Secret, own []float64) (func(keep int) *Product, error) {
	if e.backend != nil {
		squares, err := e.verifiedSquares(size, factors, own)
		if err != nil {
			return nil, err
		}
		return func(keep int) *Product { return e.asProduct(squares).Keep(keep) }, nil
	}

	return func(keep int) *Product {
		var all *Product
		for _, f := range factors[1:] {
			if f == nil {
				continue
			}
			l := e.triangle(f, size)
			p := e.MatMul(l, e.Transpose(l))
			if all == nil {
				all = p
			} else {
				all.Plus(p)
			}
		}
		// No entry of a positive semi-definite matrix exceeds its trace, which honest parties keep below 1. The callers range-check the
		// sum before they use it.
		all.reach = 0.99
		return all.Keep(keep)
	}, nil
}

// triangle unpacks a lower triangular matrix.
func (e *Engine) triangle(packed *Secret, size int) *Secret {
	l := e.newSecret(size, size, packed.Bits, packed.Reach)
	at := 0
	for i := range size {
		l.copyFrom(packed, i*size, at, i+1)
		at += i + 1
	}
	return l
}

// checkTrace range-checks that the trace of the positive semi-definite h is at most 1.
func (e *Engine) checkTrace(h *Secret) error {
	e.Name("promise")
	trace := e.newSecret(1, 1, h.Bits, float64(e.n*h.Rows)) // the bound if parties are malicious
	applyToShares(trace, h, func(dst, src []wide.Element) {
		for i := range h.Rows {
			dst[0] = wide.Add(dst[0], src[i*h.Cols+i])
		}
	})
	return e.checkUnitInterval(trace)
}

// checkUnitInterval range-checks that all entries lie in [0, 1], up to the truncation error. Entries from 0 to Room always pass.
func (e *Engine) checkUnitInterval(column *Secret) error {
	u := e.rangeUnits()
	units, err := e.reduceOne(e.asProduct(e.Scale(column, float64(u.one), 0)).Keep(0))
	if err != nil {
		return fmt.Errorf("range check: %w", err)
	}

	if e.plain {
		return e.recordViolationClear(units, u)
	}

	// Each entry is now a small integer, which is in range if it is a root of Π (x − v) over the allowed values v.
	var factors []*Secret
	for v := u.low; v <= u.high; v++ {
		factors = append(factors, e.AddConstant(units, -float64(v)))
	}
	violation, err := e.zeroOrRandom(factors)
	if err != nil {
		return fmt.Errorf("range check: %w", err)
	}
	return e.recordViolation(e.groupSums(violation, violation.Rows))
}

// Invert returns H⁻¹ with a relative error of about 10⁻³, in nine rounds for up to 16 columns. With rough it takes seven rounds and
// the error is 5 %, which suffices for a Newton step that is not the last.
func (e *Engine) Invert(n *Normal, rough bool) (*Secret, error) {
	e.Name("inverse")
	g := accuracy{minEigenvalue(n.size), fineTolerance}
	if rough {
		g.tolerance = roughTolerance
	}
	return e.newtonSchulz(n.steps, n.size, g)
}

// newtonSchulz inverts m, with the precision that suits a matrix with size columns.
func (e *Engine) newtonSchulz(m *Secret, size int, g accuracy) (*Secret, error) {
	factors, reach := g.schedule()
	x := e.diagonal(m.Rows, e.inverseBits(size), 1)
	for i, z := range factors {
		// q = z·(2 − z·M) multiplies both X and M. The last iteration needs no new M.
		q := e.Sub(e.diagonal(m.Rows, m.Bits, 2*z), e.Scale(m, z*z, 2*factorBits))
		products := []*Product{e.MatMul(x, q).Keep(e.inverseBits(size))}
		products[0].reach = reach[i]
		if i+1 < len(factors) {
			products = append(products, e.MatMul(m, q).Keep(e.stepBits()))
			products[1].reach = 1.01 // allowing for rounding
		}

		results, err := e.Reduce(products...)
		if err != nil {
			return nil, fmt.Errorf("invert: %w", err)
		}
		x = results[0]
		if i+1 < len(factors) {
			m = results[1]
		}
	}
	return x, nil
}

// diagonal returns v times the identity matrix.
func (e *Engine) diagonal(size, fraction int, v float64) *Secret {
	values := make([]float64, size*size)
	for i := range size {
		values[i*size+i] = v
	}
	return e.Constant(size, size, fraction, values)
}

// remainderBits is the number of bits of precision that Remainder adds.
const remainderBits = 12

// Remainder returns the error of rounding an entry of the gradient to fixed point, times 2¹². With many patients the pooled
// gradient is a small difference of large sums, which would be lost without it.
func (e *Engine) Remainder(g float64) float64 {
	whole := math.RoundToEven(math.Ldexp(g, e.Fraction))
	return math.Ldexp(g-math.Ldexp(whole, -e.Fraction), remainderBits)
}

// Towards returns the Newton step X·g. g is the pooled gradient, and remainders the sum of the parties' values of Remainder, which
// may be empty. Both are columns.
func (e *Engine) Towards(x, g, remainders *Secret) (*Secret, error) {
	both := e.newSecret(x.Cols, 2, g.Bits, 1) // one product with two columns is cheaper than two products
	if remainders.Rows == 0 {
		both = g
	}
	for i := range remainders.Rows {
		both.copyFrom(g, 2*i, i, 1)
		both.copyFrom(remainders, 2*i+1, i, 1)
	}

	p := e.MatMul(x, both).Keep(g.Bits)
	p.reach = x.Reach * math.Sqrt(float64(x.Rows))
	result, err := e.reduceOne(p)
	if err != nil {
		return nil, fmt.Errorf("step: %w", err)
	}

	if remainders.Rows == 0 {
		return result, nil
	}
	columns := e.Transpose(result)
	rest := e.Transpose(columns.Part(1, 2))
	// The remainders were magnified by 2^remainderBits. Moving the binary point divides that out.
	rest.Bits += remainderBits
	return e.Add(e.Transpose(columns.Part(0, 1)), rest), nil
}

// residualBits is the number of fractional bits of the diagonal of I − H·X.
const residualBits = 16

// Refine takes one more Newton–Schulz step, X + X(I − H·X), in higher precision and two rounds. The relative error of the result is
// about 10⁻⁷. rest is the rounded diagonal of the residual I − H·X. An entry above RestLimit means that H is singular or that the
// iteration has not converged.
func (e *Engine) Refine(n *Normal, x *Secret) (refined, rest *Secret, err error) {
	e.Name("refine")
	p := e.MatMul(n.accurate, x).Keep(e.magnitude - x.Bits - math.Ilogb(x.Reach) - 1)
	p.reach = 1.01
	hx, err := e.reduceOne(p)
	if err != nil {
		return nil, nil, err
	}

	r := e.Sub(e.diagonal(n.size, hx.Bits, 1), hx)
	p = e.MatMul(x, r).PlusSecret(e, x).Keep(e.NormalFraction() - 4)
	p.reach = x.Reach

	diagonal := e.newSecret(n.size, 1, r.Bits, 1.01)
	for i := range n.size {
		diagonal.copyFrom(r, i, i*n.size+i, 1)
	}

	results, err := e.Reduce(p, e.asProduct(diagonal).Keep(residualBits))
	if err != nil {
		return nil, nil, err
	}
	return results[0], results[1], nil
}

// RestLimit returns the largest residual of a valid inverse, about 10⁻³. The error of the refined inverse is its square, 10⁻⁶.
func (e *Engine) RestLimit() float64 {
	// 64 units of 2⁻¹⁶ are 2⁻¹⁰.
	return math.Ldexp(64, -residualBits) + e.TruncationError(residualBits)
}
