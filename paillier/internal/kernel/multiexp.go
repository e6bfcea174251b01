package kernel

import (
	"fmt"
	"math/big"
)

// MultiExpVarTime sets dst[i] = ∏ₖ bases[k][i]^exponents[k]. The exponents are public and non-negative. The bases may be secret,
// and dst may alias one of them.
//
// It uses Straus's interleaving with sliding windows (Möller 2001), in which all bases share the squarings.
func (m *Modulus) MultiExpVarTime(dst *Batch, bases []*Batch, exponents []*big.Int) {
	dst.mustMatch(bases...)
	if len(bases) != len(exponents) {
		panic(fmt.Sprintf("kernel: %d exponents for %d bases", len(exponents), len(bases)))
	}
	if maxBitLen(exponents) == 1 { // all are 0 or 1
		m.selectedProduct(dst, bases, exponents)
		return
	}

	// Each base has to be converted, so it takes longer exponents for the scalar kernel to pay.
	groups := dst.groups()
	if m.usesScalarForLast(dst, maxBitLen(exponents)/len(bases)) {
		groups--
		m.multiExpLastVarTime(dst, bases, exponents)
	}

	terms := make([]slidingTerm, len(bases))
	for k, x := range exponents {
		terms[k] = m.newSlidingTerm(x)
	}

	scratch := m.borrow()
	defer m.release(scratch)
	power := alignedWords(m.groupWords())
	top := maxBitLen(exponents) - 1
	for g := range groups {
		for k := range terms {
			terms[k].fillTable(m.core, bases[k].group(g), *scratch)
		}

		started := false
		for bit := top; bit >= 0; bit-- {
			if started {
				m.core.square(power, power, *scratch)
			}
			for k := range terms {
				entry := terms[k].entryAt(bit)
				switch {
				case entry == nil:
				case started:
					m.core.mul(power, power, entry, *scratch)
				default:
					copy(power, entry)
					started = true
				}
			}
		}
		copy(dst.group(g), power)
	}
}

// multiExpLastVarTime computes the last number with the scalar kernel.
func (m *Modulus) multiExpLastVarTime(dst *Batch, bases []*Batch, exponents []*big.Int) {
	last := make([]*Batch, len(bases))
	for k, b := range bases {
		last[k] = m.lastToScalar(b)
	}
	m.scalar.MultiExpVarTime(last[0], last, exponents)
	m.lastFromScalar(dst, last[0])
}

// selectedProduct is MultiExpVarTime for exponents that are 0 or 1.
func (m *Modulus) selectedProduct(dst *Batch, bases []*Batch, exponents []*big.Int) {
	product := m.NewBatch(dst.count)
	m.SetOne(product)
	for k, x := range exponents {
		if x.Sign() > 0 {
			m.Mul(product, product, bases[k])
		}
	}
	dst.Copy(product)
}

// slidingTerm is one factor base^exponent of a multi-exponentiation. The exponent is recoded into odd digits, and the table holds
// the odd powers of the base.
type slidingTerm struct {
	digits []uint64 // odd or 0, indexed by the digit's lowest bit
	table  []uint64 // groups base^1, base^3, …
	size   int
}

// newSlidingTerm recodes a public exponent, from its lowest bit up, and allocates a table for the largest digit that occurs.
func (m *Modulus) newSlidingTerm(exponent *big.Int) slidingTerm {
	width := slidingWindow(exponent.BitLen())
	t := slidingTerm{digits: make([]uint64, exponent.BitLen()), size: m.groupWords()}
	largest := uint64(1)
	for bit := 0; bit < exponent.BitLen(); {
		if exponent.Bit(bit) == 0 {
			bit++
			continue
		}
		t.digits[bit] = bitsOf(exponent, bit, width)
		largest = max(largest, t.digits[bit])
		bit += width
	}
	t.table = alignedWords(t.size * int(largest/2+1))
	return t
}

// slidingWindow returns the width that needs the fewest products: 2^(w−1) for the table, and one for every w+1 bits on average.
func slidingWindow(bits int) int {
	w := 1
	for w < 8 && 1<<w+bits/(w+2) < 1<<(w-1)+bits/(w+1) {
		w++
	}
	return w
}

// fillTable computes the odd powers of a group of bases, each from the one before times the square.
func (t *slidingTerm) fillTable(c core, base, scratch []uint64) {
	copy(t.table, base)
	if len(t.table) <= t.size {
		return
	}
	square := alignedWords(t.size)
	c.square(square, base, scratch)
	for at := t.size; at < len(t.table); at += t.size {
		c.mul(t.table[at:at+t.size], t.table[at-t.size:at], square, scratch)
	}
}

// entryAt returns the power of the base for the digit at bit, or nil if there is none.
func (t *slidingTerm) entryAt(bit int) []uint64 {
	if bit >= len(t.digits) || t.digits[bit] == 0 {
		return nil
	}
	at := int(t.digits[bit]/2) * t.size
	return t.table[at : at+t.size]
}
