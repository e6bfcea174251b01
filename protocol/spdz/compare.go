package spdz

import (
	"fmt"
	"math"
	"slices"

	"consilium/sharing/wide"
)

// This file computes the signs of shared numbers, on which ReLU, clipping and range guards are built. A number is opened under a random
// mask whose bits are shared, and a binary circuit subtracts the mask again to obtain the sign bit. That circuit is only semi-honest, so
// with malicious security sign switches to compareactive.go.

// sumBits adds bit-sliced numbers mod 2^width. Carry-save adders reduce three summands to two until only two are left, which a
// parallel-prefix adder then adds (Sklansky 1960).
func (e *Engine) sumBits(list []bitShare, width, words int) (bitShare, error) {
	for len(list) > 2 {
		var x, y, z, next []bitShare
		for len(list) > 2 {
			x = append(x, list[0])
			y = append(y, list[1])
			z = append(z, list[2])
			list = list[3:]
		}

		// A full adder with one AND: the sum is a ⊕ b ⊕ c, and the carry ((a ⊕ c) ∧ (b ⊕ c)) ⊕ c. The carry moves up by one plane.
		a := concatBits(x...)
		b := concatBits(y...)
		c := concatBits(z...)
		ac := e.xor(a, c)
		bc := e.xor(b, c)
		carry, err := e.and(ac, bc)
		if err != nil {
			return nil, err
		}

		carry = e.xor(carry, c)
		sum := e.xor(ac, b)
		for i := range x {
			from, to := i*width*words, (i+1)*width*words
			zero := e.newBitShare(words)
			next = append(next, sum.part(from, to), concatBits(zero, carry.part(from, to-words)))
		}
		list = append(next, list...)
	}
	if len(list) == 1 {
		return list[0], nil
	}

	generate, err := e.and(list[0], list[1])
	if err != nil {
		return nil, err
	}

	half := e.xor(list[0], list[1])
	carries, err := e.carries(generate, half, width, words)
	if err != nil {
		return nil, err
	}
	return e.xor(half, concatBits(e.newBitShare(words), carries.part(0, (width-1)*words))), nil
}

// carries returns the carry out of every bit plane. It merges blocks of 1, 2, 4, … planes, in which the upper half takes the carry out
// of the top plane of the lower half: generate g ← g ⊕ p·g', propagate p ← p·p', where the prime marks that plane.
func (e *Engine) carries(generate, propagate bitShare, width, words int) (bitShare, error) {
	g := concatBits(generate)
	p := concatBits(propagate)
	for block := 1; block < width; block *= 2 {
		var upper, lower []int
		for plane := range width {
			if plane&block != 0 {
				upper = append(upper, plane)
				lower = append(lower, plane&^(block-1)-1)
			}
		}

		pu := e.gather(p, upper, words)
		products, err := e.and(concatBits(pu, pu), concatBits(e.gather(g, lower, words), e.gather(p, lower, words)))
		if err != nil {
			return nil, err
		}

		for i, plane := range upper {
			for k := range g {
				xorWords(g[k][plane*words:(plane+1)*words], products[k][i*words:(i+1)*words])
				copy(p[k][plane*words:(plane+1)*words], products[k][(len(upper)+i)*words:])
			}
		}
	}
	return g, nil
}

// gather returns the listed bit planes of b.
func (e *Engine) gather(b bitShare, list []int, words int) bitShare {
	r := make(bitShare, len(b))
	for k := range b {
		for _, plane := range list {
			r[k] = append(r[k], b[k][plane*words:(plane+1)*words]...)
		}
	}
	return r
}

// Negative returns, for every entry, a shared integer that is 1 if the entry is negative and 0 otherwise. After Prepare it takes
// 2 + ⌈log₂(bits)⌉ rounds for all matrices together.
func (e *Engine) Negative(list ...*Secret) ([]*Secret, error) {
	if e.backend != nil {
		return nil, ErrNoComparison
	}

	results := make([]*Secret, len(list))
	if e.plain {
		for i, s := range list {
			results[i] = e.negativeClear(s)
		}
		return results, nil
	}

	numbers, width := e.flatten(list)
	signs, err := e.sign(numbers, width)
	if err != nil {
		return nil, fmt.Errorf("compare: %w", err)
	}

	at := 0
	for i, s := range list {
		results[i] = e.newSecret(s.Rows, s.Cols, 0, 1)
		at += copy(results[i].share, signs[at:])
	}
	return results, nil
}

// sign returns shares of 1 for the negative numbers and of 0 for the others.
func (e *Engine) sign(numbers *Secret, width int) ([]wide.Element, error) {
	if e.active() {
		signs, err := e.signArithmetic(numbers, width)
		if err != nil {
			return nil, err
		}
		return signs.share, nil
	}

	bits, err := e.signBits(numbers, width)
	if err != nil {
		return nil, err
	}
	return e.bitsToField(bits, numbers.Len())
}

// flatten returns all entries as one column, and the bit length of the widest, including its sign bit.
func (e *Engine) flatten(list []*Secret) (*Secret, int) {
	width := 2
	all := &Secret{Cols: 1}
	for _, s := range list {
		if s.Reach > 0 {
			// Ilogb + 1 integer bits, the fractional bits, and the sign bit.
			width = max(width, math.Ilogb(s.Reach)+2+s.Bits)
		}
		all.share = append(all.share, s.share...)
	}
	all.Rows = len(all.share)
	return all, width
}

// signBits returns replicated shares of the sign bits, with semi-honest security. It opens m = x + r and computes the top bit of
// m − r mod 2^width with a binary circuit on the bits of r.
func (e *Engine) signBits(x *Secret, width int) (bitShare, error) {
	if width > e.magnitude {
		return nil, &RangeError{Range{Name: "a comparison", Needed: width, Available: e.magnitude}}
	}

	h, err := e.takeMask(x.Len(), width)
	if err != nil {
		return nil, err
	}

	message := make([]wide.Element, len(x.share))
	if e.isSender() {
		wide.Accumulate(message, e.lagrange[e.self], x.share)
	}
	for _, r := range h.summands {
		wide.AddTo(message, r[:len(message)])
	}
	m, err := e.openMasked(message)
	if err != nil {
		return nil, err
	}

	// The offset makes x + r non-negative, so that the field element has the bits of the integer.
	offset := wide.PowerOfTwo(e.magnitude) // 0 mod 2^width
	for i := range m {
		m[i] = wide.Add(m[i], offset)
	}
	low := make([]uint64, width*h.words)
	bitSlice(low, m, width)
	borrow, err := e.borrow(low[:(width-1)*h.words], h.low, width-1, h.words)
	if err != nil {
		return nil, err
	}

	// The top bit of m − r is the XOR of their top bits and the borrow out of the lower bits.
	top := h.low.part((width-1)*h.words, width*h.words)
	return e.xorPublic(e.xor(top, borrow), low[(width-1)*h.words:]), nil
}

// borrow returns shares of the bit [m < r] for a public m. It merges adjacent bit planes until one is left.
func (e *Engine) borrow(m []uint64, r bitShare, width, words int) (bitShare, error) {
	r = r.part(0, width*words)
	not := make([]uint64, len(m))
	for i := range m {
		not[i] = ^m[i]
	}
	g := e.andPublic(r, not) // generate: r has a one where m has a zero
	p := e.xorPublic(r, not) // propagate: the bits are equal

	for width > 1 {
		var upper, lower []int
		for plane := 0; plane+1 < width; plane += 2 {
			lower, upper = append(lower, plane), append(upper, plane+1)
		}

		pu := e.gather(p, upper, words)
		products, err := e.and(concatBits(pu, pu), concatBits(e.gather(g, lower, words), e.gather(p, lower, words)))
		if err != nil {
			return nil, err
		}

		half := len(upper) * words
		ng := e.xor(e.gather(g, upper, words), products.part(0, half))
		np := products.part(half, 2*half)
		if width%2 == 1 {
			last := []int{width - 1}
			ng = concatBits(ng, e.gather(g, last, words))
			np = concatBits(np, e.gather(p, last, words))
		}
		g = ng
		p = np
		width = (width + 1) / 2
	}
	return g, nil
}

// additive converts a replicated share to this party's share in a plain XOR sharing.
func (e *Engine) additive(b bitShare) []uint64 {
	sum := make([]uint64, len(b[0]))
	for k, set := range e.ownSets {
		if set.designated {
			xorWords(sum, b[k])
		}
	}
	return sum
}

// negativeClear implements Negative in the clear.
func (e *Engine) negativeClear(s *Secret) *Secret {
	r := e.newSecret(s.Rows, s.Cols, 0, 1)
	for i := range r.share {
		v := s.value(i)
		if v < 0 {
			r.share[i] = wide.FromInt(1)
		}
		// s.err bounds the distance from the value on shares. If zero lies within that distance, the result can be off by 1.
		if s.err != nil && math.Abs(v) <= s.err[i] {
			r.err[i] = 1
		}
	}
	return r
}

// AnyBeyond reveals whether any entry of the matrices exceeds limit in absolute value, and nothing else.
func (e *Engine) AnyBeyond(limit float64, list ...*Secret) (bool, error) {
	if e.backend != nil {
		return false, ErrNoComparison
	}

	// An entry x is beyond the limit if limit + x or limit − x is negative.
	var sides []*Secret
	for _, s := range list {
		sides = append(sides, e.AddConstant(s, limit), e.AddConstant(e.Negate(s), limit))
	}
	if e.plain {
		return slices.ContainsFunc(sides, e.anyNegative), nil
	}

	numbers, width := e.flatten(sides)
	if e.active() {
		signs, err := e.signArithmetic(numbers, width)
		if err != nil {
			return false, fmt.Errorf("compare with a limit: %w", err)
		}
		return e.openAnyNonZero(signs)
	}

	sign, err := e.signBits(numbers, width)
	if err != nil {
		return false, fmt.Errorf("compare with a limit: %w", err)
	}

	if tail := len(numbers.share) % 64; tail > 0 { // clear the padding of the last word
		for k := range sign {
			sign[k][len(sign[k])-1] &= 1<<tail - 1
		}
	}
	return e.openAny(sign)
}

func (e *Engine) anyNegative(s *Secret) bool {
	for i := range s.share {
		if s.value(i) < 0 {
			return true
		}
	}
	return false
}
