package spdz

import (
	"fmt"

	"consilium/sharing/wide"
)

// This file computes the Hessian of a regression on a Backend, where products are expensive. Each party has shared the Cholesky factor L of
// its own Hessian, which guarantees that the sum is positive semi-definite (see Engine.Normal).

// verifiedSquares returns the packed lower triangle of Σ L·Lᵀ on a Backend, exactly, with twice the fractional bits of L. Each
// party computes its own L·Lᵀ and shares that too. For 14 columns, 105 inputs then replace 560 products.
//
// Freivalds' check shows that the shared square matches L: χᵀ·L·Lᵀ·ψ is compared for random vectors χ and ψ, at one product per
// column (Freivalds 1977, "Probabilistic machines can use less running time"). A wrong square passes with probability 2⁻¹²⁵.
func (e *Engine) verifiedSquares(size int, factors []*Secret, own []float64) (*Secret, error) {
	triangles, err := e.shareSquares(size, factors, own)
	if err != nil {
		return nil, err
	}
	coins, err := e.tossChallenge()
	if err != nil {
		return nil, err
	}

	left := make([]wide.Element, size)
	right := make([]wide.Element, size)
	var difference *Product
	sum := e.newSecret(size*(size+1)/2, 1, 2*factors[1].Bits, 0.99) // a malicious party can double it, which costs one bit of κ
	for party := 1; party <= e.n; party++ {
		coins.Fill(left)
		coins.Fill(right)
		l := e.triangle(factors[party], size)
		square := e.mirrored(triangles[party], size)
		// left and right are χ and ψ. row and column are χᵀL and ψᵀL, whose dot product must equal all, which is χᵀ·square·ψ.
		row := e.combineRows(left, l)
		column := e.combineRows(right, l)
		all := e.combineRows(right, e.Transpose(e.combineRows(left, square)))
		p := e.groupDots(e.Transpose(row), e.Transpose(column), size).PlusSecret(e, e.Negate(all))
		p.reach = 0 // it is not truncated
		if difference == nil {
			difference = p
		} else {
			difference.Plus(p)
		}
		applyToShares(sum, triangles[party], wide.AddTo)
	}

	zero, err := e.reduceOne(difference.Keep(difference.bits))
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

// shareSquares shares every party's L·Lᵀ as a packed lower triangle.
func (e *Engine) shareSquares(size int, factors []*Secret, own []float64) ([]*Secret, error) {
	bits := factors[e.self].Bits
	l := make([]wide.Element, size*size)
	transposed := make([]wide.Element, size*size)
	square := make([]wide.Element, size*size)
	shapes := make([]Shape, e.n+1)
	var triangle []wide.Element
	for i := range size {
		for j := range i + 1 {
			l[i*size+j] = toFixed(own[i*(i+1)/2+j], bits)
		}
	}

	wide.Transpose(transposed, l, size, size)
	wide.MatMul(square, l, transposed, size, size, size)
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

// mirrored unpacks a symmetric matrix from its lower triangle.
func (e *Engine) mirrored(packed *Secret, size int) *Secret {
	l := e.triangle(packed, size)
	upper := e.Transpose(l)
	for i := range size {
		l.copyFrom(upper, i*size+i, i*size+i, size-i)
	}
	return l
}

// combineRows returns the row vector vᵀ·a, for a public vector v of arbitrary field elements.
func (e *Engine) combineRows(v []wide.Element, a *Secret) *Secret {
	r := e.newSecret(1, a.Cols, a.Bits, 0)
	applyToShares(r, a, func(dst, src []wide.Element) {
		for i, f := range v {
			wide.Accumulate(dst, f, src[i*a.Cols:(i+1)*a.Cols])
		}
	})
	return r
}
