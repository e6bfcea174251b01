package spdz

import (
	"fmt"

	"consilium/sharing/wide"
)

// squares returns the lower triangle of Σ L·Lᵀ with a Backend, exactly, with twice the bits of L. A party that knows L also knows
// its square, and shares that, too. This takes 105 numbers for 14 columns, and replaces 560 products.
//
// A random combination of all entries, χᵀ·L·Lᵀ·ψ, shows that the two belong together. It takes a product for each column
// (Freivalds 1977, "Probabilistic machines can use less running time"). A wrong square passes with probability 2⁻¹²⁵.
func (e *Engine) squares(size int, factors []*Secret, own []float64) (*Secret, error) {
	triangles, err := e.shareSquares(size, factors, own)
	if err != nil {
		return nil, err
	}
	coins, err := e.toss()
	if err != nil {
		return nil, err
	}
	left, right := make([]wide.Element, size), make([]wide.Element, size)
	var off *Product
	sum := e.secret(size*(size+1)/2, 1, 2*factors[1].Bits, 0.99) // a liar can double it, which takes one bit off its mask
	for party := 1; party <= e.n; party++ {
		coins.Fill(left)
		coins.Fill(right)
		l, square := e.triangle(factors[party], size), e.mirrored(triangles[party], size)
		row, column := e.combined(left, l), e.combined(right, l)
		all := e.combined(right, e.Transpose(e.combined(left, square)))
		p := e.groupDots(e.Transpose(row), e.Transpose(column), size).PlusSecret(e, e.Negate(all))
		p.reach = 0 // it is not truncated
		if off == nil {
			off = p
		} else {
			off.Plus(p)
		}
		each(sum, triangles[party], wide.AddTo)
	}
	zero, err := e.one(off.Keep(off.bits))
	if err != nil {
		return nil, err
	}
	opened, err := e.openElements(zero)
	if err != nil {
		return nil, err
	}
	if !opened[0].IsZero() {
		return nil, &CheatError{What: "shared a Hessian that is not the square of its factor"}
	}
	return sum, nil
}

// shareSquares shares the lower triangles of L·Lᵀ.
func (e *Engine) shareSquares(size int, factors []*Secret, own []float64) ([]*Secret, error) {
	bits := factors[e.self].Bits
	l, turned, square := make([]wide.Element, size*size), make([]wide.Element, size*size), make([]wide.Element, size*size)
	shapes, triangle := make([]Shape, e.n+1), []wide.Element(nil)
	for i := range size {
		for j := range i + 1 {
			l[i*size+j] = fixed(own[i*(i+1)/2+j], bits)
		}
	}
	wide.Transpose(turned, l, size, size)
	wide.MatMul(square, l, turned, size, size, size)
	for i := range size {
		triangle = append(triangle, square[i*size:i*size+i+1]...)
	}
	for party := range shapes {
		shapes[party] = Shape{len(triangle), 1}
	}
	list, err := e.inputElements(shapes, triangle, 2*bits, 1)
	if err != nil {
		return nil, fmt.Errorf("share squares: %w", err)
	}
	return list, nil
}

// mirrored returns the symmetric matrix of a lower triangle.
func (e *Engine) mirrored(packed *Secret, size int) *Secret {
	l := e.triangle(packed, size)
	upper := e.Transpose(l)
	for i := range size {
		l.copyFrom(upper, i*size+i, i*size+i, size-i)
	}
	return l
}

// combined returns the row vᵀ·a, for a public v of any elements.
func (e *Engine) combined(v []wide.Element, a *Secret) *Secret {
	r := e.secret(1, a.Cols, a.Bits, 0)
	each(r, a, func(dst, src []wide.Element) {
		for i, f := range v {
			wide.Accumulate(dst, f, src[i*a.Cols:(i+1)*a.Cols])
		}
	})
	return r
}
