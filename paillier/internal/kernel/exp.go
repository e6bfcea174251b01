package kernel

import (
	"fmt"
	"math/big"
)

// Exp sets dst[i] = bases[i]^exponents[i], or bases[i]^exponents[0] if there is only one exponent. The exponents are big-endian and
// may be longer than N. dst may alias bases. Bases and exponents may be secret: the time depends only on the size of the batch and
// on the byte length of the longest exponent.
//
// It uses a fixed window (Handbook of Applied Cryptography, algorithm 14.82), and scans the whole table for every digit.
func (m *Modulus) Exp(dst, bases *Batch, exponents [][]byte) {
	dst.mustMatch(bases)
	mustMatchExponents(len(exponents), dst.count)

	length := 0
	for _, e := range exponents {
		length = max(length, len(e))
	}
	if length == 0 {
		m.SetOne(dst)
		return
	}

	groups := dst.groups()
	if m.usesScalarForLast(dst, 8*length) {
		groups--
		m.expLast(dst, bases, exponentAt(exponents, dst.count-1), length)
	}

	// Splitting the exponent at N pays once it is more than a quarter longer than N.
	if c, ok := m.core.(halfCore); ok && length > m.HalfBytes()*5/4 {
		m.expLong(c, dst, bases, groups, exponents, length)
		return
	}

	e := m.newExponentiation(fixedWindow(8 * length))
	defer e.close()
	for g := range groups {
		e.fillTable(e.table, bases.group(g))
		first := (8*length - 1) / e.window * e.window
		for bit := first; bit >= 0; bit -= e.window {
			e.pickFor(exponents, g, bit)
			e.squareAndMultiply(dst.group(g), bit == first)
		}
	}
}

// ExpVarTime is Exp for public non-negative exponents, on which its time depends. The bases may be secret. It is faster with a
// single exponent for all bases. Raising a ciphertext to a small exponent multiplies its plaintext by that number.
func (m *Modulus) ExpVarTime(dst, bases *Batch, exponents []*big.Int) {
	dst.mustMatch(bases)
	mustMatchExponents(len(exponents), dst.count)

	// This is Exp's threshold of 5/4 the length of N, in bits.
	if _, ok := m.core.(halfCore); ok && maxBitLen(exponents) > 10*m.HalfBytes() {
		encoded := make([][]byte, len(exponents))
		for i, x := range exponents {
			encoded[i] = x.Bytes()
		}
		m.Exp(dst, bases, encoded) // for exponents this long, expLong is faster
		return
	}
	if len(exponents) == 1 {
		m.MultiExpVarTime(dst, []*Batch{bases}, exponents)
		return
	}

	e := m.newExponentiation(fixedWindow(maxBitLen(exponents)))
	defer e.close()
	lanes := len(e.index)
	for g := range dst.groups() {
		own := exponents[g*lanes : min((g+1)*lanes, len(exponents))]
		e.fillTable(e.table, bases.group(g))
		first := (maxBitLen(own) - 1) / e.window * e.window
		for bit := first; bit >= 0; bit -= e.window {
			for lane, x := range own {
				e.index[lane] = bitsOf(x, bit, e.window)
			}
			gather(e.picked, e.table, e.index)
			e.squareAndMultiply(dst.group(g), bit == first)
		}
	}
}

// usesScalarForLast reports whether the last number of a batch is alone in its group, and is faster to exponentiate with the scalar
// kernel. The conversions cost about ten products.
func (m *Modulus) usesScalarForLast(b *Batch, exponentBits int) bool {
	return m.scalar != nil && b.count%m.core.lanes() == 1 && exponentBits >= 64
}

// ExpIsCheaper reports whether fewer numbers take less time to raise to long exponents than more do. They do not if the further
// numbers only fill idle lanes.
func (m *Modulus) ExpIsCheaper(fewer, more int) bool {
	lanes := m.core.lanes()
	idle := (lanes - fewer%lanes) % lanes
	if m.scalar != nil && fewer%lanes == 1 {
		idle = 0
	}
	return more > fewer+idle
}

// expLast exponentiates the last number with the scalar kernel. The exponent is padded to length bytes, so that its own length does
// not leak.
func (m *Modulus) expLast(dst, bases *Batch, exponent []byte, length int) {
	padded := make([]byte, length)
	copy(padded[length-len(exponent):], exponent)
	last := m.lastToScalar(bases)
	m.scalar.Exp(last, last, [][]byte{padded})
	m.lastFromScalar(dst, last)
	clear(padded)
}

// lastToScalar returns the last number of b as a batch of the scalar kernel.
func (m *Modulus) lastToScalar(b *Batch) *Batch {
	single := m.NewBatch(1)
	single.Put(0, b, b.count-1)
	last := m.scalar.NewBatch(1)
	convert(last, single)
	return last
}

// lastFromScalar sets the last number of dst to the only number of a batch of the scalar kernel.
func (m *Modulus) lastFromScalar(dst, last *Batch) {
	single := m.NewBatch(1)
	convert(single, last)
	dst.Put(dst.count-1, single, 0)
}

// convert copies a batch of another kernel to dst.
func convert(dst, src *Batch) {
	if err := dst.SetBytes(src.Bytes()); err != nil {
		panic("kernel: " + err.Error()) // both have the same N
	}
}

// exponentiation holds the scratch memory of fixed-window exponentiations.
type exponentiation struct {
	m       *Modulus
	window  int
	table   []uint64 // 2^window groups: base^0, base^1, …
	picked  []uint64 // a group
	index   []uint64 // by lane
	scratch *[]uint64
}

func (m *Modulus) newExponentiation(window int) *exponentiation {
	size := m.groupWords()
	return &exponentiation{
		m:       m,
		window:  window,
		scratch: m.borrow(),
		table:   alignedWords(size << window),
		picked:  alignedWords(size),
		index:   make([]uint64, m.core.lanes()),
	}
}

func (e *exponentiation) close() { e.m.release(e.scratch) }

// fillTable sets entry i of table to base^i, for i below 2^window.
func (e *exponentiation) fillTable(table, base []uint64) {
	size := len(base)
	entry := func(i int) []uint64 { return table[i*size : (i+1)*size] }
	copy(entry(0), e.m.one)
	copy(entry(1), base)
	for i := 2; i < 1<<e.window; i++ {
		if i%2 == 0 {
			e.m.core.square(entry(i), entry(i/2), *e.scratch)
		} else {
			e.m.core.mul(entry(i), entry(i-1), base, *e.scratch)
		}
	}
}

// pickFor sets picked to the table entries for the exponent digits of group g that start at bit.
func (e *exponentiation) pickFor(exponents [][]byte, g, bit int) {
	for lane := range e.index {
		e.index[lane] = windowOf(exponentAt(exponents, g*len(e.index)+lane), bit, e.window)
	}
	e.m.core.pick(e.picked, e.table, e.index)
}

// squareAndMultiply sets power = power^(2^window)·picked, or picked for the first digit.
func (e *exponentiation) squareAndMultiply(power []uint64, first bool) {
	if first {
		copy(power, e.picked)
		return
	}
	for range e.window {
		e.m.core.square(power, power, *e.scratch)
	}
	e.m.core.mul(power, power, e.picked, *e.scratch)
}

// gather is a variable-time pick: it sets lane l of dst to lane l of group index[l] of table, and reads only those entries.
func gather(dst, table, index []uint64) {
	lanes := len(index)
	for lane, i := range index {
		entry := table[int(i)*len(dst):][:len(dst)]
		for k := lane; k < len(dst); k += lanes {
			dst[k] = entry[k]
		}
	}
}

// fixedWindow returns the cheapest window width w for exponents of that many bits. The table costs 2^w products, and each digit
// costs one product and one scan of the table. Scanning an entry costs 1/65 of a product with ifma and 1/100 with adx; the estimate
// uses 1/80.
func fixedWindow(bits int) int {
	best := 1
	bestCost := 1 << 62
	for w := 1; w <= 8; w++ {
		cost := 80<<w + (bits+w-1)/w*(80+1<<w)
		if cost < bestCost {
			best = w
			bestCost = cost
		}
	}
	return best
}

// windowOf returns width ≤ 8 bits of a big-endian number, starting at bit.
func windowOf(number []byte, bit, width int) uint64 {
	at := func(i int) uint64 {
		if i >= len(number) {
			return 0
		}
		return uint64(number[len(number)-1-i])
	}
	two := at(bit/8) | at(bit/8+1)<<8
	return two >> (bit % 8) & (1<<width - 1)
}

// bitsOf is windowOf for a public big.Int.
func bitsOf(x *big.Int, bit, width int) uint64 {
	var v uint64
	for i := width - 1; i >= 0; i-- {
		v = v<<1 | uint64(x.Bit(bit+i))
	}
	return v
}

// exponentAt returns the exponent of number i. Padding lanes get the last exponent.
func exponentAt[E any](exponents []E, i int) E {
	return exponents[min(i, len(exponents)-1)]
}

func mustMatchExponents(exponents, numbers int) {
	if exponents != numbers && exponents != 1 {
		panic(fmt.Sprintf("kernel: %d exponents for %d numbers", exponents, numbers))
	}
}

// maxBitLen returns the length of the longest exponent in bits, at least 1.
func maxBitLen(exponents []*big.Int) int {
	length := 1
	for _, e := range exponents {
		if e.Sign() < 0 {
			panic("kernel: negative exponent")
		}
		length = max(length, e.BitLen())
	}
	return length
}
