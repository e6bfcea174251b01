//go:build !purego

package kernel

import (
	"math"
	"math/big"
)

// lanes52 is the common part of the SIMD kernels: 52-bit digits, with digit j of all numbers of a group in one row.
type lanes52 struct {
	n       int      // digits of a half, a multiple of ten
	width   int      // numbers in a group
	modulus []uint64 // N, one word per digit
}

const (
	digitBits  = 52
	digitMask  = 1<<digitBits - 1
	slackBits  = 6  // bits of R above those of N
	digitBlock = 10 // digits
)

func newLanes52(modulus *big.Int, width int) lanes52 {
	blocks := (modulus.BitLen() + slackBits + digitBlock*digitBits - 1) / (digitBlock * digitBits)
	c := lanes52{n: blocks * digitBlock, width: width}
	c.modulus = make([]uint64, c.n)
	publicDigits(c.modulus, modulus, digitBits)
	return c
}

func (c *lanes52) lanes() int  { return c.width }
func (c *lanes52) digits() int { return c.n }
func (c *lanes52) radix() int  { return digitBits }
func (c *lanes52) half() int   { return c.n * c.width } // words

// shareTable arranges numbers by blocks of digits, then by runs of perRow entries, then by digit, then by entry.
func (c *lanes52) shareTable(numbers []uint64, block, perRow int) []uint64 {
	digits := 2 * c.n
	count := len(numbers) / digits
	rows := (count + perRow - 1) / perRow
	table := alignedWords(digits * rows * perRow)
	for i, x := range numbers {
		entry := i / digits
		d := i % digits
		at := (d/block*rows+entry/perRow)*block + d%block
		table[at*perRow+entry%perRow] = x
	}
	return table
}

// row is digit j of all numbers.
type row interface{ [4]uint64 | [8]uint64 }

// canonical reduces both halves of the numbers x₀ + x₁·N below N. The halves must be at most N, with normalised digits.
func canonical[R row](x, modulus []uint64) {
	var none, carry R
	h := len(modulus) * len(carry)
	// Subtracting N from x₀ adds 1 to x₁. Subtracting N from x₁ changes the number by N², so that carry is dropped.
	subtractFrom(x[:h], modulus, &none, &carry)
	subtractFrom(x[h:2*h], modulus, &carry, &none)
}

// subtractFrom adds plus to numbers with normalised digits, and then subtracts N in constant time from those that are at least N.
// It sets subtracted to 1 in those lanes and to 0 in the others.
func subtractFrom[R row](x, modulus []uint64, plus, subtracted *R) {
	carry := *plus
	var borrow, keep R
	for i, n := range modulus {
		row := x[i*len(carry):][:len(carry)]
		for l, v := range row {
			v += carry[l]
			row[l] = v & digitMask
			carry[l] = v >> digitBits
			borrow[l] = (row[l] - n - borrow[l]) >> 63
		}
	}

	for l := range len(carry) {
		keep[l] = borrow[l] - 1 // all ones to subtract
		(*subtracted)[l] = 1 - borrow[l]
		borrow[l] = 0
	}

	for i, n := range modulus {
		row := x[i*len(carry):][:len(carry)]
		for l, v := range row {
			v -= n&keep[l] + borrow[l]
			row[l] = v & digitMask
			borrow[l] = v >> 63
		}
	}
}

// addColumns adds non-negative columns to the lower half of x. The sum has normalised digits and fills all of x.
func addColumns[R row](x, columns []uint64) {
	var carry R
	clear(x[len(x)/2:])
	for i := 0; i < len(x); i += len(carry) {
		from, to := columns[i:][:len(carry)], x[i:][:len(carry)]
		for l, v := range from {
			v += to[l] + carry[l]
			to[l] = v & digitMask
			carry[l] = v >> digitBits
		}
	}
}

// scaledDouble returns a digit times 2^−77, as the bits of a double. gen/fma.go derives that factor.
func scaledDouble(digit uint64) uint64 {
	return math.Float64bits(math.Ldexp(float64(digit), -77))
}
