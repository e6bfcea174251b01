package spdz

import (
	"fmt"

	"consilium/sharing/wide"
)

// signArithmetic implements Negative with malicious security. It is the circuit of signBits on Shamir-shared bits, whose products
// are proved like all others. A comparison costs about 4·width products, against 10 bytes in the passive engine.
func (e *Engine) signArithmetic(x *Secret, width int) (*Secret, error) {
	if width >= e.magnitude {
		return nil, &RangeError{Range{Name: "a comparison", Needed: width, Available: e.magnitude}}
	}

	count := x.Len()
	// Each comparison takes width shared random bits. They come in words of 64, so each bit position is padded to whole words.
	padded := (count + 63) / 64 * 64
	c, err := e.takeDaBits(padded / 64 * width)
	if err != nil {
		return nil, err
	}

	// Open m = x + r, where the low bits of r are shared random bits and the rest is a bounded PRSS value.
	bit := make([]*Secret, width)
	masked := e.newSecret(count, 1, 0, 0)
	copy(masked.share, x.share)
	for p := range bit {
		bit[p] = c.numbers.Part(p*padded, p*padded+count)
		wide.Accumulate(masked.share, wide.PowerOfTwo(p), bit[p].share)
	}
	for _, k := range e.ownSets {
		times := wide.Mul(k.weight, wide.PowerOfTwo(width))
		for i := range masked.share {
			high := k.comparisons.Below(e.magnitude + e.Hiding - width)
			masked.share[i] = wide.Add(masked.share[i], wide.Mul(times, high))
		}
	}
	m, err := e.openProven([]*Product{e.asProduct(masked)}, make([]wide.Element, count))
	if err != nil {
		return nil, err
	}
	for i := range m {
		// This makes x + r non-negative, so that the field element has the bits of the integer. It does not change the low width bits.
		m[i] = wide.Add(m[i], wide.PowerOfTwo(e.magnitude))
	}

	// The sign is the XOR of the top bits of m and r and the borrow out of the lower bits.
	borrow, err := e.borrowArithmetic(m, bit[:width-1])
	if err != nil {
		return nil, err
	}
	top := e.xorPublicBit(bit[width-1], m, width-1)
	sign, err := e.reduceOne(e.Hadamard(top, borrow).Times(-2, 0).PlusSecret(e, e.Add(top, borrow)))
	if err != nil {
		return nil, err
	}
	return sign.Within(1), nil
}

// xorPublicBit returns s⊕(bit p of m), for a shared bit s and a public m. In the field, the XOR of bits b and s is b + (1−2b)·s.
func (e *Engine) xorPublicBit(s *Secret, m []wide.Element, p int) *Secret {
	r := e.newSecret(s.Rows, 1, 0, 1)
	for i := range r.share {
		b := wide.Element{Lo: bitOf(m[i], p)}
		r.share[i] = wide.Add(b, wide.Mul(wide.Sub(wide.FromInt(1), wide.Add(b, b)), s.share[i]))
	}
	return r
}

// borrowArithmetic returns shares of [m < r], where bit holds the shared bits of r and m is taken mod 2^len(bit).
// A bit generates a borrow where r has a one and m a zero, and propagates one where they are equal. Adjacent blocks are merged until
// one is left.
func (e *Engine) borrowArithmetic(m []wide.Element, bit []*Secret) (*Secret, error) {
	generate := make([]*Secret, len(bit))
	propagate := make([]*Secret, len(bit))
	for p, s := range bit {
		generate[p] = e.newSecret(s.Rows, 1, 0, 1)
		for i := range m {
			generate[p].share[i] = wide.Mul(wide.Element{Lo: 1 - bitOf(m[i], p)}, s.share[i])
		}
		propagate[p] = e.AddConstant(e.Negate(e.xorPublicBit(s, m, p)), 1).Within(1)
	}

	for len(bit) > 1 {
		half := len(bit) / 2
		upper := make([]*Secret, half)
		g := make([]*Secret, half)
		p := make([]*Secret, half)
		for i := range half {
			upper[i], g[i], p[i] = propagate[2*i+1], generate[2*i], propagate[2*i]
		}
		u := e.Stack(upper...)
		list, err := e.Reduce(e.Hadamard(u, e.Stack(g...)), e.Hadamard(u, e.Stack(p...)))
		if err != nil {
			return nil, err
		}

		rows := len(m)
		var nextG, nextP []*Secret
		for i := range half {
			// A block never both generates and propagates a borrow, so their OR is a sum.
			nextG = append(nextG, e.Add(generate[2*i+1], list[0].Part(i*rows, (i+1)*rows)).Within(1))
			nextP = append(nextP, list[1].Part(i*rows, (i+1)*rows))
		}
		if len(bit)%2 == 1 {
			nextG = append(nextG, generate[len(bit)-1])
			nextP = append(nextP, propagate[len(bit)-1])
		}
		generate = nextG
		propagate = nextP
		bit = bit[:len(nextG)]
	}
	return generate[0], nil
}

func bitOf(v wide.Element, p int) uint64 {
	if p >= 64 {
		return v.Hi >> (p - 64) & 1
	}
	return v.Lo >> p & 1
}

// openAnyNonZero reveals whether any of the numbers is non-zero, by opening their inner product with a secret random vector.
func (e *Engine) openAnyNonZero(numbers *Secret) (bool, error) {
	// A bound of 0 marks arbitrary field elements, whose product is not truncated.
	numbers = numbers.Within(0)
	random, err := e.randomSecret(numbers.Rows)
	if err != nil {
		return false, err
	}
	product, err := e.reduceOne(e.groupDots(numbers, random, numbers.Rows))
	if err != nil {
		return false, err
	}

	if err := e.Check(); err != nil {
		return false, err
	}
	opened, err := e.openElements(product)
	if err != nil {
		return false, fmt.Errorf("open a comparison: %w", err)
	}
	return !opened[0].IsZero(), nil
}
