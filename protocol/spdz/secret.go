package spdz

import (
	"fmt"
	"math"

	"consilium/sharing/wide"
)

// Secret is this party's share of a matrix of fixed-point numbers, in row-major order. It is immutable: operations return a new
// Secret.
type Secret struct {
	Rows   int
	Cols   int
	Bits   int     // fractional bits
	Reach  float64 // public bound on the absolute value of every entry
	share  []wide.Element
	mac    []wide.Element // this party's share of the MACs; nil without a Backend
	err    []float64      // in the clear: bound on each entry's distance from a computation on shares
	square *Secret        // elementwise square, if a range check has already computed it
}

// Len returns the number of entries.
func (s *Secret) Len() int { return s.Rows * s.Cols }

// newSecret returns a sharing of the zero matrix with the given precision and bound.
func (e *Engine) newSecret(rows, cols, fraction int, reach float64) *Secret {
	s := &Secret{
		Rows:  rows,
		Cols:  cols,
		Bits:  fraction,
		Reach: reach,
		share: make([]wide.Element, rows*cols),
	}
	if e.tracksErrors() {
		s.err = make([]float64, rows*cols)
	}
	if e.backend != nil {
		s.mac = make([]wide.Element, rows*cols)
	}
	return s
}

// Constant returns a sharing of a public matrix. values is in row-major order and is rounded to fraction fractional bits.
func (e *Engine) Constant(rows, cols, fraction int, values []float64) *Secret {
	s := e.newSecret(rows, cols, fraction, 0)
	for i, v := range values {
		e.addPublic(s, i, toFixed(v, fraction))
		s.Reach = max(s.Reach, math.Abs(v)+math.Ldexp(0.5, -fraction))
	}
	return s
}

// toFixed converts v to fixed point, rounding to nearest. It requires |v|·2^fraction < 2⁶².
func toFixed(v float64, fraction int) wide.Element {
	return wide.FromInt(int64(math.RoundToEven(math.Ldexp(v, fraction))))
}

// Within returns the same secret with its bound lowered to reach. It checks nothing: the bound must follow from the computation, or
// from a check such as Engine.AnyBeyond.
//
// Within(0) marks arbitrary field elements, whose products are never truncated and so need no bound.
func (s *Secret) Within(reach float64) *Secret {
	c := *s
	c.Reach = min(reach, s.Reach)
	return &c
}

// Add returns a+b.
func (e *Engine) Add(a, b *Secret) *Secret { return e.combineWith(a, b, wide.AddTo) }

// Total returns the sum of the parties' inputs, which are indexed by party from 1. It skips empty inputs.
func (e *Engine) Total(list []*Secret) (total *Secret) {
	for _, s := range list[1:] {
		switch {
		case s.Len() == 0:
		case total == nil:
			total = s
		default:
			total = e.Add(total, s)
		}
	}
	return total
}

// Sub returns a−b.
func (e *Engine) Sub(a, b *Secret) *Secret { return e.combineWith(a, b, wide.SubTo) }

// combineWith aligns the fractional bits of a and b, and adds or subtracts them with combine.
func (e *Engine) combineWith(a, b *Secret, combine func(a, b []wide.Element)) *Secret {
	mustMatchShape("add", a, b)
	fraction := max(a.Bits, b.Bits)
	r := e.withFraction(a, fraction)
	r.Reach += b.Reach
	applyToShares(r, e.withFraction(b, fraction), combine)
	for i := range r.err {
		r.err[i] += b.err[i]
	}
	return r
}

// withFraction returns a copy of a with fraction ≥ a.Bits fractional bits.
func (e *Engine) withFraction(a *Secret, fraction int) *Secret {
	r := e.newSecret(a.Rows, a.Cols, fraction, a.Reach)
	copy(r.err, a.err)
	applyToShares(r, a, func(dst, src []wide.Element) {
		if fraction == a.Bits {
			copy(dst, src)
			return
		}
		wide.Accumulate(dst, wide.PowerOfTwo(fraction-a.Bits), src)
	})
	return r
}

// Scale returns factor·a. The factor is rounded to fraction fractional bits, which the result gains because it is not truncated.
func (e *Engine) Scale(a *Secret, factor float64, fraction int) *Secret {
	c := toFixed(factor, fraction)
	exact := math.Abs(math.Ldexp(c.Float(), -fraction))
	r := e.newSecret(a.Rows, a.Cols, a.Bits+fraction, a.Reach*exact)
	applyToShares(r, a, func(dst, src []wide.Element) { wide.Accumulate(dst, c, src) })
	for i := range r.err {
		r.err[i] = a.err[i] * exact
	}
	return r
}

// AddConstant adds c, rounded to the precision of a, to every entry.
func (e *Engine) AddConstant(a *Secret, c float64) *Secret {
	r := e.withFraction(a, a.Bits)
	k := toFixed(c, a.Bits)
	r.Reach += math.Abs(math.Ldexp(k.Float(), -a.Bits))
	for i := range r.share {
		e.addPublic(r, i, k)
	}
	return r
}

// Negate returns −a.
func (e *Engine) Negate(a *Secret) *Secret {
	r := e.newSecret(a.Rows, a.Cols, a.Bits, a.Reach)
	copy(r.err, a.err)
	applyToShares(r, a, wide.SubTo)
	return r
}

// Transpose returns aᵀ.
func (e *Engine) Transpose(a *Secret) *Secret {
	r := e.newSecret(a.Cols, a.Rows, a.Bits, a.Reach)
	applyToShares(r, a, func(dst, src []wide.Element) { wide.Transpose(dst, src, a.Rows, a.Cols) })
	for i := range a.err {
		r.err[i%a.Cols*a.Rows+i/a.Cols] = a.err[i]
	}
	return r
}

// copyFrom copies count entries of a, starting at index from, to index to of s. MACs and error bounds are copied with them.
func (s *Secret) copyFrom(a *Secret, to, from, count int) {
	applyToShares(s, a, func(dst, src []wide.Element) { copy(dst[to:to+count], src[from:]) })
	if a.err != nil {
		copy(s.err[to:to+count], a.err[from:])
	}
}

// Select returns the given rows of a, in the given order.
func (e *Engine) Select(a *Secret, rows []int) *Secret {
	r := e.newSecret(len(rows), a.Cols, a.Bits, a.Reach)
	for i, row := range rows {
		r.copyFrom(a, i*a.Cols, row*a.Cols, a.Cols)
	}
	return r
}

// view returns a copy that shares the entries of s, for a caller that changes their shape or scale. The cached square would then be wrong.
func (s *Secret) view() Secret {
	c := *s
	c.square = nil
	return c
}

// Part returns the rows [from, to) as a view.
func (s *Secret) Part(from, to int) *Secret {
	c := s.view()
	c.Rows = to - from
	c.share = s.share[from*s.Cols : to*s.Cols]
	if s.mac != nil {
		c.mac = s.mac[from*s.Cols : to*s.Cols]
	}
	if s.err != nil {
		c.err = s.err[from*s.Cols : to*s.Cols]
	}
	return &c
}

// Stack concatenates the rows of matrices that have the same number of columns.
func (e *Engine) Stack(list ...*Secret) *Secret {
	rows := 0
	fraction := 0
	reach := 0.0
	for _, s := range list {
		rows += s.Rows
		fraction = max(fraction, s.Bits)
		reach = max(reach, s.Reach)
	}

	r := e.newSecret(0, list[0].Cols, fraction, reach)
	r.Rows = rows
	for _, s := range list {
		if s.Cols != r.Cols {
			panic(fmt.Sprintf("spdz: stack %d columns on %d", s.Cols, r.Cols))
		}
		up := e.withFraction(s, fraction)
		r.share = append(r.share, up.share...)
		r.mac = append(r.mac, up.mac...)
		r.err = append(r.err, up.err...)
	}
	return r
}

// WithOnes returns a with a leading column of ones.
func (e *Engine) WithOnes(a *Secret) *Secret {
	r := e.newSecret(a.Rows, a.Cols+1, a.Bits, max(1, a.Reach))
	one := wide.PowerOfTwo(a.Bits)
	for i := range a.Rows {
		e.addPublic(r, i*r.Cols, one)
		r.copyFrom(a, i*r.Cols+1, i*a.Cols, a.Cols)
	}
	return r
}

// WithoutFirst returns a without its first column.
func (e *Engine) WithoutFirst(a *Secret) *Secret {
	r := e.newSecret(a.Rows, a.Cols-1, a.Bits, a.Reach)
	for i := range a.Rows {
		r.copyFrom(a, i*r.Cols, i*a.Cols+1, r.Cols)
	}
	return r
}

// applyToShares applies the linear map do to the shares of the values and to the shares of their MACs.
func applyToShares(dst, src *Secret, do func(dst, src []wide.Element)) {
	do(dst.share, src.share)
	if src.mac != nil {
		do(dst.mac, src.mac)
	}
}

// addPublic adds the public value v to entry i. In Shamir sharing a constant is its own share.
func (e *Engine) addPublic(s *Secret, i int, v wide.Element) {
	if e.backend == nil {
		s.share[i] = wide.Add(s.share[i], v)
		return
	}
	s.share[i] = wide.Add(s.share[i], wide.Mul(v, e.unit.Value[0]))
	s.mac[i] = wide.Add(s.mac[i], wide.Mul(v, e.unit.MAC[0]))
}

func mustMatchShape(action string, a, b *Secret) {
	if a.Rows != b.Rows || a.Cols != b.Cols {
		panic(fmt.Sprintf("spdz: %s %d×%d and %d×%d", action, a.Rows, a.Cols, b.Rows, b.Cols))
	}
}
