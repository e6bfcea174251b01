//go:build !purego

package kernel

import (
	"math/big"

	"golang.org/x/sys/cpu"
)

//go:generate go run ./gen

func hasIFMA() bool { return cpu.X86.HasAVX512F && cpu.X86.HasAVX512IFMA }

// ifma processes eight numbers at once in 52-bit digits. Digit j of the eight is a row of eight words. gen/doc.go describes the
// algorithm.
//
// # Bounds
//
// R ≥ 64·N, because the digits hold six bits more than N. The halves of all operands are below 2N, and multiplication preserves
// that, so no conditional subtraction of N is needed until a number leaves the batch. The low half of a product is
//
//	r = (a₀b₀ + q·N)/R < (4N² + R·N)/R ≤ N/16 + N < 2N.
//
// Since q < R, the sum from which the high half is reduced lies between −R and 8N², so
//
//	−1 = −R/R < (a₀b₁ + a₁b₀ − q + q′·N)/R < (8N² + R·N)/R ≤ N/8 + N < 2N.
//
// The high half is an integer, and therefore not negative.
//
// Columns accumulate without carry propagation until the end. A column of a sum of two products receives at most 4·digits halves of
// digit products, and the reduction adds 2·digits. Each is below 2^52, a carry is below 2^12, and a column starts above −2^52, so
// it stays between −2^52 and (6·digits+1)·2^52. For the 160 digits of 8192 bits that is below 2^62, so a column fits in a signed
// word. In a square a column receives half as many products, doubled. VPMADD52 uses only the low 52 bits of its operands, which
// suffices because the halves and q are normalised to digits below 2^52.
type ifma struct {
	lanes52
	rows    []uint64 // N, one row per digit
	inverse uint64   // −1/N mod 2^52
}

const ifmaLanes = 8

func newIFMA(modulus *big.Int) core {
	c := &ifma{lanes52: newLanes52(modulus, ifmaLanes)}
	c.rows = alignedWords(c.n * ifmaLanes)
	for i := range c.rows {
		c.rows[i] = c.modulus[i/ifmaLanes]
	}
	c.inverse = negativeInverse(modulus, digitBits).Uint64()
	return c
}

// steps returns the length of a half in the assembly's unit, a step of five digits.
func (c *ifma) steps() int { return c.n / 5 }

// scratch returns the words needed for two sums of products, two quotients, and multiplyParts. The assembly reads one unused block
// past each sum, and subtracts a block of zeros past the first quotient.
func (c *ifma) scratch() int { return (6*c.n+3*digitBlock)*ifmaLanes + c.partsScratch() }

// buffers splits scratch into the columns of the low and of the high product, the quotient of the low reduction, and the rest.
func (c *ifma) buffers(scratch []uint64) (low, high, quotient, rest []uint64) {
	sum := (2*c.n + digitBlock) * ifmaLanes
	q := (c.n + digitBlock) * ifmaLanes
	low = scratch[:sum]
	scratch = scratch[sum:]
	high = scratch[:sum]
	scratch = scratch[sum:]
	return low, high, scratch[:q], scratch[q:]
}

func (c *ifma) mul(dst, a, b, scratch []uint64) {
	low, high, _, _ := c.buffers(scratch)
	h := c.half()
	a, b = a[:2*h], b[:2*h]
	if c.karatsuba() {
		c.multiplyParts(low, high, a, b, scratch)
	} else {
		productSumIFMA(&high[0], &a[0], &b[h], &a[h], &b[0], c.steps())
		productIFMA(&low[0], &a[0], &b[0], c.steps())
	}
	c.reduce(dst, scratch)
}

func (c *ifma) square(dst, a, scratch []uint64) {
	low, high, _, _ := c.buffers(scratch)
	h := c.half()
	a = a[:2*h]
	if c.karatsuba() {
		c.squareParts(low, high, a, scratch)
	} else {
		productTwiceIFMA(&high[0], &a[0], &a[h], c.steps())
		squareIFMA(&low[0], &a[0], c.steps())
	}
	c.reduce(dst, scratch)
}

// reduce sets dst to the dual form of the sums in scratch.
func (c *ifma) reduce(dst, scratch []uint64) {
	low, high, quotient, rest := c.buffers(scratch)
	h := c.half()
	dst = dst[:2*h]
	reduceIFMA(&dst[0], &low[0], &c.modulus[0], c.steps(), c.inverse, &quotient[0])
	reduceHighIFMA(&dst[h], &high[0], &c.modulus[0], c.steps(), c.inverse, &rest[0], &quotient[0])
}

func (c *ifma) split(dst, wide, scratch []uint64) {
	low, high, _, _ := c.buffers(scratch)
	copy(low, wide)
	clear(high)
	c.reduce(dst, scratch)
}

func (c *ifma) join(wide, a, scratch []uint64) {
	low, high, _, _ := c.buffers(scratch)
	h := c.half()
	clear(low)
	clear(high)
	copy(low, a[:h])
	copy(high, a[h:2*h])
	c.reduce(wide, scratch)

	// Both halves are at most N, since (2N + (R−1)·N)/R < N + 1.
	canonical[[ifmaLanes]uint64](wide, c.modulus)
	productIFMA(&low[0], &wide[h], &c.rows[0], c.steps())
	addColumns[[ifmaLanes]uint64](wide[:2*h], low)
}

func (c *ifma) pick(dst, table, index []uint64) {
	size := 2 * c.half()
	dst = dst[:size]
	index = index[:ifmaLanes]
	pickIFMA(&dst[0], &table[0], &index[0], len(table)/size, 2*c.n)
}

// share arranges the table as pickSharedIFMA reads it: by blocks of twenty digits, then by sixteen entries, then by digit, then by
// entry.
func (c *ifma) share(numbers []uint64) []uint64 { return c.shareTable(numbers, 20, 16) }

func (c *ifma) pickShared(dst, table, index []uint64) {
	const perRow = 16
	dst = dst[:2*c.half()]
	index = index[:ifmaLanes]
	pickSharedIFMA(&dst[0], &table[0], &index[0], len(table)/(2*c.n*perRow), 2*c.n)
}

//go:noescape
func productIFMA(t, a, b *uint64, m int)

//go:noescape
func productTwiceIFMA(t, a, b *uint64, m int)

//go:noescape
func productSumIFMA(t, a, b, c, d *uint64, m int)

//go:noescape
func squareIFMA(t, a *uint64, m int)

//go:noescape
func reduceIFMA(r, t, n *uint64, m int, inverse uint64, q *uint64)

//go:noescape
func reduceHighIFMA(r, t, n *uint64, m int, inverse uint64, q, s *uint64)

//go:noescape
func pickIFMA(dst, table, index *uint64, entries, rows int)

//go:noescape
func pickSharedIFMA(dst, table, index *uint64, sixteens, rows int)
