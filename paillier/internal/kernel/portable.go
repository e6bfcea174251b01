package kernel

import "math/big"

// portable processes one number at a time in 64-bit limbs.
//
// Both halves of a number are always fully reduced below N, because R may be as small as N+1 and leaves no slack. The dual form is
// therefore canonical.
type portable struct {
	n       int       // limbs of a half, a multiple of four; R = 2^(64n) > N
	modulus []uint64  // N
	inverse [4]uint64 // −1/N mod 2^256
	adx     bool      // the inner loops run in assembly
}

func newPortable(modulus *big.Int, adx bool) *portable {
	c := &portable{n: 4 * ((modulus.BitLen() + 255) / 256), adx: adx}
	c.modulus = make([]uint64, c.n)
	publicDigits(c.modulus, modulus, 64)
	publicDigits(c.inverse[:], negativeInverse(modulus, 256), 64)
	return c
}

func (c *portable) lanes() int   { return 1 }
func (c *portable) digits() int  { return c.n }
func (c *portable) radix() int   { return 64 }
func (c *portable) scratch() int { return 5*c.n + 2 } // see buffers

// buffers splits scratch into two zeroed sums of products and a quotient. The sums may exceed 2n limbs by two bits, so they get one
// more limb.
func (c *portable) buffers(scratch []uint64) (low, high, quotient []uint64) {
	k := 2*c.n + 1
	clear(scratch[:2*k])
	return scratch[:k:k], scratch[k : 2*k : 2*k], scratch[2*k : 2*k+c.n]
}

func (c *portable) mul(dst, a, b, scratch []uint64) {
	n := c.n
	low, high, quotient := c.buffers(scratch)
	c.addProduct(low, a[:n], b[:n])
	c.addProduct(high, a[:n], b[n:2*n])
	c.addProduct(high, a[n:2*n], b[:n])
	c.reduce(dst, low, high, quotient)
}

func (c *portable) square(dst, a, scratch []uint64) {
	n := c.n
	low, high, quotient := c.buffers(scratch)
	c.addSquare(low, a[:n])
	c.addProduct(high, a[:n], a[n:2*n])
	// (a₀ + a₁·N)² = a₀² + 2·a₀a₁·N mod N², so the high half is doubled.
	var top uint64
	for i, x := range high {
		high[i], top = x<<1|top, x>>63
	}
	c.reduce(dst, low, high, quotient)
}

func (c *portable) mulHalf(dst, a, b, scratch []uint64) {
	low, _, quotient := c.buffers(scratch)
	c.addProduct(low, a[:c.n], b[:c.n])
	c.reduceHalf(dst, low, quotient)
}

func (c *portable) squareHalf(dst, a, scratch []uint64) {
	low, _, quotient := c.buffers(scratch)
	c.addSquare(low, a[:c.n])
	c.reduceHalf(dst, low, quotient)
}

// reduceHalf sets dst = low/R mod N. It returns 1 if it subtracted N, and 0 otherwise.
func (c *portable) reduceHalf(dst, low, quotient []uint64) uint64 {
	c.montgomery(low, quotient)
	subtracted := subtractOnce(low[c.n:], c.modulus)
	copy(dst[:c.n], low[c.n:])
	return subtracted
}

func (c *portable) split(dst, wide, scratch []uint64) {
	low, high, quotient := c.buffers(scratch)
	copy(low, wide)
	c.reduce(dst, low, high, quotient)
}

func (c *portable) join(wide, a, scratch []uint64) {
	n := c.n
	low, high, quotient := c.buffers(scratch)
	copy(low, a[:n])
	copy(high, a[n:2*n])
	c.reduce(wide, low, high, quotient)

	// The reduction has divided by R and left the halves x₀ and x₁. The integer is x₀ + x₁·N.
	low, high, _ = c.buffers(scratch)
	copy(low, wide[:n])
	copy(high, wide[n:2*n])
	c.addProduct(low, high[:n], c.modulus)
	copy(wide, low)
}

// reduce sets dst to the dual form of (low + high·N)/R mod N². Montgomery reduction gives low = r·R − q·N. The low half is r, and
// −q is added to the high half, together with R if N is subtracted from r.
//
// The halves of the operands are at most N−1, and N ≤ R−1. So low ≤ (N−1)², and
//
//	r = (low + q·N)/R < (N² + R·N)/R < 2N
//
// needs one conditional subtraction. high lies between −q > −R and 2(N−1)² + R. Its reduction is an integer above −R/R = −1, hence
// not negative, and it is at most
//
//	(2(N−1)² + R + (R−1)·N)/R ≤ 2(N−1) − 4(N−1)/R + 1 + N < 3N,
//
// which needs two. In between, high is held modulo 2^(64(2n+1)).
func (c *portable) reduce(dst, low, high, quotient []uint64) {
	n := c.n
	subtracted := c.reduceHalf(dst, low, quotient)
	addDifference(high, quotient, subtracted)
	c.montgomery(high, quotient)
	subtractOnce(high[n:], c.modulus)
	subtractOnce(high[n:], c.modulus)
	copy(dst[n:2*n], high[n:])
}

// addProduct adds a·b to t. a and b have n limbs, and t has 2n+1.
func (c *portable) addProduct(t, a, b []uint64) {
	t, a, b = t[:2*c.n+1], a[:c.n], b[:c.n]
	if c.adx {
		addProductADX(&t[0], &a[0], &b[0], c.n)
		return
	}

	var above [4]uint64
	var carry uint64
	for i := 0; i < c.n; i += 4 {
		addFour(t[i:], b, (*[4]uint64)(a[i:]), &above)
		carry = addCarried((*[4]uint64)(t[i+c.n:]), &above, carry)
	}
	t[2*c.n] += carry
}

// addSquare sets t = a². a has n limbs, and t must be zero and have at least 2n. The off-diagonal products are computed once and
// doubled.
func (c *portable) addSquare(t, a []uint64) {
	n := c.n
	t, a = t[:2*n], a[:n]
	if c.adx {
		squareADX(&t[0], &a[0], n)
		return
	}

	for i := 0; i+4 < n; i += 4 {
		addFour(t[2*i+4:], a[i+4:], (*[4]uint64)(a[i:]), (*[4]uint64)(t[i+n:]))
	}

	var carry, top uint64
	for i := 0; i < n; i += 4 {
		diagonal := squareFour((*[4]uint64)(a[i:]))
		carry, top = doubleAdd((*[8]uint64)(t[2*i:]), &diagonal, carry, top)
	}
}

// montgomery computes quotient and adds quotient·N to t, such that the low n limbs become 0. The remaining limbs are t/R mod N.
// This is Montgomery reduction (1985) with 256-bit digits.
func (c *portable) montgomery(t, quotient []uint64) {
	n := c.n
	t, quotient = t[:2*n+1], quotient[:n]
	if c.adx {
		montgomeryADX(&t[0], &c.modulus[0], n, &c.inverse, &quotient[0])
		return
	}

	var above [4]uint64
	var carry uint64
	for i := 0; i < n; i += 4 {
		q := (*[4]uint64)(quotient[i:])
		multiplyLow(q, (*[4]uint64)(t[i:]), &c.inverse)
		addFour(t[i:], c.modulus, q, &above)
		carry = addCarried((*[4]uint64)(t[i+n:]), &above, carry)
	}
	t[2*n] += carry
}

func (c *portable) pick(dst, table, index []uint64) {
	scan(dst, table, index[0])
}

func (c *portable) share(numbers []uint64) []uint64 { return numbers }

func (c *portable) pickShared(dst, table, index []uint64) {
	scan(dst, table, index[0])
}

// scan copies entry index of table to dst in constant time, by reading every entry.
func scan(dst, table []uint64, index uint64) {
	clear(dst)
	for entry := uint64(0); len(table) >= len(dst); entry++ {
		difference := entry ^ index
		mask := (difference|-difference)>>63 - 1 // all ones if equal
		for i, x := range table[:len(dst)] {
			dst[i] |= x & mask
		}
		table = table[len(dst):]
	}
}
