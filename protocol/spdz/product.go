package spdz

import (
	"fmt"
	"math"

	"consilium/sharing/wide"
)

// Product is a sum of products before its degree reduction, held as shares of degree 2t. Further terms can be added without
// communication. Its methods modify it in place.
type Product struct {
	rows      int
	cols      int
	bits      int
	keep      int // fractional bits after the reduction
	reach     float64
	share     []wide.Element
	err       []float64
	factors   []factor
	linear    []wide.Element // the summand of share that has degree t; nil if there is none
	linearMAC []wide.Element // with a Backend: the MACs of linear
}

// factor records the operands and the public coefficient of one product in the sum. Proofs and backends need them.
type factor struct {
	a           *Secret
	b           *Secret
	elementwise bool // a∘b; otherwise the matrix product a·b
	group       int  // number of consecutive entries summed; 0 means 1
	coefficient wide.Element
}

func (e *Engine) newProduct(rows, cols, fraction int, reach float64) *Product {
	p := &Product{
		rows:  rows,
		cols:  cols,
		bits:  fraction,
		keep:  e.Fraction,
		reach: reach,
		share: make([]wide.Element, rows*cols),
	}
	if e.tracksErrors() {
		p.err = make([]float64, rows*cols)
	}
	return p
}

// MatMul returns the matrix product a·b.
func (e *Engine) MatMul(a, b *Secret) *Product {
	if a.Cols != b.Rows {
		panic(fmt.Sprintf("spdz: %d×%d times %d×%d", a.Rows, a.Cols, b.Rows, b.Cols))
	}

	p := e.newProduct(a.Rows, b.Cols, a.Bits+b.Bits, float64(a.Cols)*a.Reach*b.Reach)
	p.factors = []factor{{a: a, b: b, coefficient: wide.FromInt(1)}}
	wide.MatMul(p.share, a.share, b.share, a.Rows, a.Cols, b.Cols)
	for i := range p.err {
		for k := range a.Cols {
			p.err[i] += productError(a, b, i/b.Cols*a.Cols+k, k*b.Cols+i%b.Cols)
		}
	}
	return p
}

// Hadamard returns the elementwise product a∘b.
func (e *Engine) Hadamard(a, b *Secret) *Product {
	mustMatchShape("multiply", a, b)
	p := e.newProduct(a.Rows, a.Cols, a.Bits+b.Bits, a.Reach*b.Reach)

	p.factors = []factor{{a: a, b: b, elementwise: true, coefficient: wide.FromInt(1)}}
	for i := range p.share {
		p.share[i] = wide.Mul(a.share[i], b.share[i])
	}
	for i := range p.err {
		p.err[i] = productError(a, b, i, i)
	}
	return p
}

// productError bounds the error of the product of entry i of a and entry j of b, given their error bounds.
func productError(a, b *Secret, i, j int) float64 {
	if a.err[i] == 0 && b.err[j] == 0 {
		return 0 // the other factor may be infinite
	}
	return a.err[i]*(math.Abs(b.value(j))+b.err[j]) + math.Abs(a.value(i))*b.err[j]
}

// value returns entry i. It is meaningful only in the clear.
func (s *Secret) value(i int) float64 { return math.Ldexp(s.share[i].Float(), -s.Bits) }

// Plus adds a product with the same number of fractional bits.
func (p *Product) Plus(q *Product) *Product {
	if p.rows != q.rows || p.cols != q.cols || p.bits != q.bits {
		panic(fmt.Sprintf("spdz: add products %d×%d with %d bits and %d×%d with %d", p.rows, p.cols, p.bits, q.rows, q.cols, q.bits))
	}

	wide.AddTo(p.share, q.share)
	p.reach += q.reach
	for i := range p.err {
		p.err[i] += q.err[i]
	}

	p.factors = append(p.factors, q.factors...)
	if q.linear != nil {
		p.addLinear(q.linear, q.linearMAC)
	}
	return p
}

// PlusSecret adds a secret with at most as many fractional bits as p.
func (p *Product) PlusSecret(e *Engine, s *Secret) *Product {
	if p.rows != s.Rows || p.cols != s.Cols || p.bits < s.Bits {
		panic(fmt.Sprintf("spdz: add a secret %d×%d with %d bits to a product %d×%d with %d", s.Rows, s.Cols, s.Bits, p.rows, p.cols,
			p.bits))
	}

	up := e.withFraction(s, p.bits)
	wide.AddTo(p.share, up.share)
	p.addLinear(up.share, up.mac)
	p.reach += s.Reach
	for i := range p.err {
		p.err[i] += s.err[i]
	}
	return p
}

func (p *Product) addLinear(share, mac []wide.Element) {
	if p.linear == nil {
		p.linear = make([]wide.Element, len(p.share))
		p.linearMAC = make([]wide.Element, len(mac))
	}
	wide.AddTo(p.linear, share)
	wide.AddTo(p.linearMAC, mac)
}

// Times multiplies p by a public value, which is rounded to fraction fractional bits.
func (p *Product) Times(value float64, fraction int) *Product {
	c := toFixed(value, fraction)
	exact := math.Abs(math.Ldexp(c.Float(), -fraction))
	p.bits += fraction
	p.reach *= exact

	for i := range p.share {
		p.share[i] = wide.Mul(p.share[i], c)
	}
	for i := range p.linear {
		p.linear[i] = wide.Mul(p.linear[i], c)
	}
	for i := range p.linearMAC {
		p.linearMAC[i] = wide.Mul(p.linearMAC[i], c)
	}

	for i := range p.err {
		p.err[i] *= exact
	}
	for i := range p.factors {
		p.factors[i].coefficient = wide.Mul(p.factors[i].coefficient, c)
	}
	return p
}

// Keep sets the number of fractional bits after the reduction, overriding the engine's.
func (p *Product) Keep(fraction int) *Product {
	p.keep = fraction
	return p
}
