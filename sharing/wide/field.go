package wide

import (
	"math/bits"
)

// Bits is the length of the prime p = 2¹²⁷−1.
const Bits = 127

const primeHi = 1<<63 - 1 // the upper word of p; the lower is all ones

// Element is an element of GF(p) in canonical form, 0 ≤ x < p, with x = Hi·2⁶⁴ + Lo. Arithmetic on elements is constant-time.
type Element struct{ Lo, Hi uint64 }

// FromInt maps a signed integer to the field: negative v becomes p−|v|.
func FromInt(v int64) Element {
	sign := uint64(v >> 63) // all ones for negative numbers
	// v mod 2¹²⁸ in two's complement, plus p for negative numbers.
	lo, borrow := bits.Sub64(uint64(v), sign&1, 0)
	hi := (sign - borrow) & primeHi
	return Element{lo, hi}
}

// FromUint returns the element for the low 127 bits of hi·2⁶⁴ + lo; p maps to zero.
func FromUint(lo, hi uint64) Element { return reduce(lo, hi&primeHi) }

// Int returns the signed representative of e, which is e or e−p, whichever is smaller in magnitude, and reports whether it fits an
// int64.
func (e Element) Int() (v int64, fits bool) {
	// For e in the upper half, e − p = e + 1 − 2¹²⁷: add 1 and set bit 127, which gives its two's complement in 128 bits. That fits an
	// int64 if the upper word only extends the sign of the lower.
	sign := -(e.Hi >> 62) // all ones in the upper half
	lo, carry := bits.Add64(e.Lo, sign&1, 0)
	hi := (e.Hi | sign<<63) + carry
	return int64(lo), hi == uint64(int64(lo)>>63)
}

// Float returns the signed representative of e, rounded to a float64.
func (e Element) Float() float64 {
	if e.Hi>>62 == 1 {
		return -Neg(e).Float()
	}
	return float64(e.Hi)*0x1p64 + float64(e.Lo)
}

// IsZero reports whether e is zero. It is not constant-time, so e must be public.
func (e Element) IsZero() bool { return e == Element{} }

// reduce maps x < 2p to x mod p without a branch: x ≥ p exactly if bit 127 of x+1 is set, and then x−p is x+1 without that bit.
func reduce(lo, hi uint64) Element {
	_, carry := bits.Add64(lo, 1, 0)
	over := (hi + carry) >> 63
	lo, carry = bits.Add64(lo, over, 0)
	return Element{lo, (hi + carry) & primeHi}
}

// Add returns a+b.
func Add(a, b Element) Element {
	lo, carry := bits.Add64(a.Lo, b.Lo, 0)
	return reduce(lo, a.Hi+b.Hi+carry)
}

// Sub returns a−b.
func Sub(a, b Element) Element {
	// Add p−b. The prime is 127 one bits, so p−b is b with those bits flipped.
	lo, carry := bits.Add64(a.Lo, ^b.Lo, 0)
	return reduce(lo, a.Hi+(b.Hi^primeHi)+carry)
}

// Neg returns −a.
func Neg(a Element) Element { return reduce(^a.Lo, a.Hi^primeHi) }

// Mul returns a·b.
func Mul(a, b Element) Element {
	h00, l00 := bits.Mul64(a.Lo, b.Lo)
	h01, l01 := bits.Mul64(a.Lo, b.Hi)
	h10, l10 := bits.Mul64(a.Hi, b.Lo)
	h11, l11 := bits.Mul64(a.Hi, b.Hi)

	// The cross terms are below 2¹²⁷ each, so their sum has two words.
	lc, carry := bits.Add64(l01, l10, 0)
	hc := h01 + h10 + carry
	w1, carry := bits.Add64(h00, lc, 0)
	w2, carry := bits.Add64(l11, hc, carry)
	w3 := h11 + carry

	// x = low 127 bits + 2¹²⁷·rest, and 2¹²⁷ = 1.
	lo, carry := bits.Add64(l00, w2<<1|w1>>63, 0)
	return reduce(lo, w1&primeHi+(w3<<1|w2>>63)+carry)
}

// Shift returns ⌊e/2ˢ⌋, where e is taken as an integer in [0, p) and s < 64.
func (e Element) Shift(s uint) Element {
	return Element{e.Lo>>s | e.Hi<<(64-s), e.Hi >> s}
}

// PowerOfTwo returns 2ᵉ, for 0 ≤ e < 127.
func PowerOfTwo(e int) Element {
	if e < 64 {
		return Element{Lo: 1 << e}
	}
	return Element{Hi: 1 << (e - 64)}
}

// InvVarTime returns 1/a by Fermat's little theorem. It is meant for public values only, and panics if a is 0.
func InvVarTime(a Element) Element {
	if a.IsZero() {
		panic("wide: inverse of zero")
	}

	// The exponent p−2 = 2¹²⁷−3 has all bits set but bit 1.
	r := a
	for i := Bits - 2; i >= 0; i-- {
		r = Mul(r, r)
		if i != 1 {
			r = Mul(r, a)
		}
	}
	return r
}
