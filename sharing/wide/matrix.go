package wide

import "math/bits"

// accumulator is an unreduced sum of up to 2⁶⁰ products. It has three words for each column of the schoolbook multiplication: l for
// low·low, c for the cross terms, and h for high·high.
type accumulator struct {
	l0 uint64
	l1 uint64
	l2 uint64
	c0 uint64
	c1 uint64
	c2 uint64
	h0 uint64
	h1 uint64
	h2 uint64
}

// add adds a·b.
func (s *accumulator) add(a, b Element) {
	var carry uint64
	hi, lo := bits.Mul64(a.Lo, b.Lo)
	s.l0, carry = bits.Add64(s.l0, lo, 0)
	s.l1, carry = bits.Add64(s.l1, hi, carry)
	s.l2 += carry

	h1, l1 := bits.Mul64(a.Lo, b.Hi)
	hi, lo = bits.Mul64(a.Hi, b.Lo)
	lo, carry = bits.Add64(lo, l1, 0)
	hi += h1 + carry // both are below 2¹²⁷
	s.c0, carry = bits.Add64(s.c0, lo, 0)
	s.c1, carry = bits.Add64(s.c1, hi, carry)
	s.c2 += carry

	hi, lo = bits.Mul64(a.Hi, b.Hi)
	s.h0, carry = bits.Add64(s.h0, lo, 0)
	s.h1, carry = bits.Add64(s.h1, hi, carry)
	s.h2 += carry
}

// reduced returns the sum mod p. Column c has weight 2⁶⁴, and since 2¹²⁸ ≡ 2, column h has weight 2 and the third word of each
// column twice the weight of its first.
func (s *accumulator) reduced() Element {
	// Collect the words of weight 1 in lo and those of weight 2⁶⁴ in hi. Third words are below 2⁶⁰.
	lo, up := bits.Add64(s.l0, s.l2<<1+s.h2<<2, 0)
	lo, carry := bits.Add64(lo, s.h0<<1, 0)
	up += carry + s.h0>>63
	lo, carry = bits.Add64(lo, s.c1<<1, 0)
	up += carry + s.c1>>63

	hi, over := bits.Add64(s.l1, s.c2<<1, 0)
	hi, carry = bits.Add64(hi, s.h1<<1, 0)
	over += carry + s.h1>>63
	hi, carry = bits.Add64(hi, s.c0, 0)
	over += carry
	hi, carry = bits.Add64(hi, up, 0)
	over += carry

	// over has weight 2¹²⁸ ≡ 2, and the top bit of hi has weight 2¹²⁷ ≡ 1.
	lo, carry = bits.Add64(lo, over<<1|hi>>63, 0)
	return reduce(lo, hi&primeHi+carry)
}

// Dot returns Σ a[i]·b[i]. The slices have the same length.
func Dot(a, b []Element) Element {
	b = b[:len(a)]
	var s accumulator
	for i := range a {
		s.add(a[i], b[i])
	}
	return s.reduced()
}

// MatMul sets dst (rows×cols) to the product of a (rows×inner) and b (inner×cols). All are in row-major order.
func MatMul(dst, a, b []Element, rows, inner, cols int) {
	for i := range rows {
		row := a[i*inner : (i+1)*inner]
		for j := range cols {
			var s accumulator
			for k, at := 0, j; k < inner; k, at = k+1, at+cols {
				s.add(row[k], b[at])
			}
			dst[i*cols+j] = s.reduced()
		}
	}
}

// Transpose sets dst (cols×rows) to the transpose of a (rows×cols).
func Transpose(dst, a []Element, rows, cols int) {
	for i := range rows {
		for j := range cols {
			dst[j*rows+i] = a[i*cols+j]
		}
	}
}

// AddTo adds b to a, element by element. The slices have the same length.
func AddTo(a, b []Element) {
	b = b[:len(a)]
	for i := range a {
		a[i] = Add(a[i], b[i])
	}
}

// SubTo subtracts b from a, element by element.
func SubTo(a, b []Element) {
	b = b[:len(a)]
	for i := range a {
		a[i] = Sub(a[i], b[i])
	}
}

// Accumulate adds factor·b to a, element by element.
func Accumulate(a []Element, factor Element, b []Element) {
	b = b[:len(a)]
	for i := range a {
		a[i] = Add(a[i], Mul(factor, b[i]))
	}
}

// Combine sets dst to the linear combination Σ factors[j]·vⱼ, where v is the concatenation of vectors vⱼ as long as dst.
func Combine(dst, factors, v []Element) {
	for i := range dst {
		var s accumulator
		for j, at := 0, i; j < len(factors); j, at = j+1, at+len(dst) {
			s.add(factors[j], v[at])
		}
		dst[i] = s.reduced()
	}
}

// CubicDots treats the four quarters of a as the values at 0, 1, 2 and 3 of a vector of cubic polynomials, and likewise b. It returns
// the inner product of the two vectors at the points 1…6. That is a polynomial of degree 6, which a prover in package spdz publishes
// when it folds a claim about an inner product to a quarter of its length.
func CubicDots(a, b []Element) (dots [6]Element) {
	length := len(a) / 4
	var s [6]accumulator
	for i := range length {
		p, q := cubicAt(a, i, length), cubicAt(b, i, length)
		s[0].add(p.at1, q.at1)
		s[1].add(p.at2, q.at2)
		s[2].add(p.last, q.last)
		for j := 3; j < 6; j++ {
			s[j].add(p.next(), q.next())
		}
	}

	for j := range dots {
		dots[j] = s[j].reduced()
	}
	return dots
}

// cubic extrapolates a cubic polynomial by finite differences. It holds the values at 1, at 2 and at the latest point, and the
// backward differences at that point.
type cubic struct {
	at1    Element
	at2    Element
	last   Element
	first  Element
	second Element
	third  Element
}

// cubicAt returns the polynomial through element i of each quarter of v, positioned at the point 3.
func cubicAt(v []Element, i, length int) cubic {
	v0 := v[i]
	v1 := v[i+length]
	v2 := v[i+2*length]
	v3 := v[i+3*length]
	d1 := Sub(v1, v0)
	d2 := Sub(v2, v1)
	d3 := Sub(v3, v2)
	second := Sub(d3, d2)
	return cubic{v1, v2, v3, d3, second, Sub(second, Sub(d2, d1))}
}

// next advances to the next integer point and returns the value there.
func (c *cubic) next() Element {
	c.second = Add(c.second, c.third)
	c.first = Add(c.first, c.second)
	c.last = Add(c.last, c.first)
	return c.last
}
