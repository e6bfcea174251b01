package keygen

import (
	"math/big"
	"math/bits"
)

// wordRing is constant-time arithmetic modulo an odd m < 2⁶² that is a product of primes above MaxHolders. The differences of the
// points 1…16 are units, so Shamir sharing works as in a field.
//
// d + m&-borrow adds m without a branch if a subtraction has borrowed, since -borrow is then all ones.
type wordRing struct {
	m       uint64
	inverse uint64 // 1/m mod 2⁶⁴
	square  uint64 // 2¹²⁸ mod m
	mask    uint64 // the largest 2^j−1 below m
}

func newWordRing(m uint64) wordRing {
	inverse := m // correct modulo 8; each Newton step doubles the number of correct bits
	for range 5 {
		inverse *= 2 - m*inverse
	}

	_, r := bits.Div64(1, 0, m) // 2⁶⁴ mod m; m is public
	hi, lo := bits.Mul64(r, r)
	_, square := bits.Div64(hi, lo, m)
	return wordRing{m, inverse, square, 1<<(bits.Len64(m)-1) - 1}
}

// reduce returns (hi·2⁶⁴ + lo)/2⁶⁴ mod m, for hi < m (Montgomery 1985).
func (r wordRing) reduce(hi, lo uint64) uint64 {
	carry, _ := bits.Mul64(lo*r.inverse, r.m)
	d, borrow := bits.Sub64(hi, carry, 0)
	return d + r.m&-borrow
}

// mul returns a·b mod m. Each of the two reductions divides by 2⁶⁴, which the factor 2¹²⁸ cancels.
func (r wordRing) mul(a, b uint64) uint64 {
	product := r.reduce(bits.Mul64(a, b))
	return r.reduce(bits.Mul64(product, r.square))
}

func (r wordRing) add(a, b uint64) uint64 {
	d, borrow := bits.Sub64(a+b, r.m, 0)
	return d + r.m&-borrow
}

// draw returns an element from 16 bytes of s, within statistical distance 2⁻⁶⁰ of uniform.
func (r wordRing) draw(s *stream) uint64 {
	// The mask keeps hi below m, as reduce requires. Its division by 2⁶⁴ only permutes the residues.
	hi := s.word()
	lo := s.word()
	return r.reduce(hi&r.mask, lo)
}

// evaluate returns the value at x of the polynomial with these coefficients, lowest first.
func (r wordRing) evaluate(coefficients []uint64, x int) uint64 {
	value := uint64(0)
	for i := len(coefficients) - 1; i >= 0; i-- {
		value = r.add(r.mul(value, uint64(x)), coefficients[i])
	}
	return value
}

// lagrangeAt returns the Lagrange coefficients for evaluating at x from the points 1…count.
func (r wordRing) lagrangeAt(x, count int) []uint64 {
	m := new(big.Int).SetUint64(r.m)
	out := make([]uint64, count)
	for i, c := range lagrangeModulo(m, x, firstPoints(count)) {
		out[i] = c.Uint64()
	}
	return out
}

// lagrangeModulo returns the Lagrange coefficients modulo m for evaluating at x from the given points.
func lagrangeModulo(m *big.Int, x int, points []int) []*big.Int {
	out := make([]*big.Int, len(points))
	for k, i := range points {
		numerator := big.NewInt(1)
		denominator := big.NewInt(1)
		for _, j := range points {
			if j != i {
				numerator.Mul(numerator, big.NewInt(int64(x-j)))
				denominator.Mul(denominator, big.NewInt(int64(i-j)))
			}
		}
		inverse := new(big.Int).ModInverse(denominator.Mod(denominator, m), m)
		out[k] = numerator.Mod(numerator.Mul(numerator, inverse), m)
	}
	return out
}

// firstPoints returns 1…count.
func firstPoints(count int) []int {
	list := make([]int, count)
	for i := range list {
		list[i] = i + 1
	}
	return list
}
