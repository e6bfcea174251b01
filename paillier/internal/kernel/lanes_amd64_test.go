//go:build !purego

package kernel

import (
	"fmt"
	"math/big"
	"testing"

	"consilium/internal/test/long"
)

// The test attacks the bounds of ifma_amd64.go from inside. It uses halves that no conversion makes, up to 2N−1, with parts that
// are equal, larger or smaller than each other. The result is right, below 2N, and has normal digits.
func TestLazyHalves(t *testing.T) {
	long.SkipIfShort(t)

	for _, kernel := range Kernels() {
		for _, bits := range []int{64, 512, 514, 515, 1024, 1554, 2048, 2074, 3072, 8192} {
			for shape, n := range moduli(bits) {
				c := mustModulus(t, kernel, n).core
				if c.radix() == digitBits { // other kernels have no lazy halves
					t.Run(fmt.Sprintf("%s/bits=%d/shape=%d", kernel, bits, shape), func(t *testing.T) { multiplyLazyHalves(t, c, n) })
				}
			}
		}
	}
}

func multiplyLazyHalves(t *testing.T, c core, n *big.Int) {
	halves := halvesOf(c, n)
	r := new(big.Int).Lsh(big.NewInt(1), uint(digitBits*c.digits()))
	inverse := new(big.Int).ModInverse(r, new(big.Int).Mul(n, n))
	size := 2 * c.digits() * c.lanes()
	scratch := alignedWords(c.scratch())
	a := alignedWords(size)
	b := alignedWords(size)
	dst := alignedWords(size)
	for shift := range len(halves) {
		for lane := range c.lanes() {
			at := func(i int) *big.Int { return halves[(i+shift)%len(halves)] }
			setLane(c, a, lane, at(lane), at(3*lane+1))
			setLane(c, b, lane, at(5*lane+shift), at(2*lane+3+shift))
		}
		c.mul(dst, a, b, scratch)
		checkLanes(t, c, n, dst, a, b, inverse)
		c.square(dst, a, scratch)
		checkLanes(t, c, n, dst, a, a, inverse)
	}
}

// halvesOf returns halves below 2N.
func halvesOf(c core, n *big.Int) []*big.Int {
	top := new(big.Int).Lsh(n, 1) // 2N
	top.Sub(top, big.NewInt(1))
	part := uint(digitBits * c.digits() / 2)
	low := new(big.Int).Lsh(big.NewInt(1), part)
	low.Sub(low, big.NewInt(1)) // the lower part all ones, the upper 0
	even := new(big.Int).Rsh(top, part)
	even.Or(even, new(big.Int).Lsh(even, part)) // both parts equal
	out := []*big.Int{new(big.Int), big.NewInt(1), n, top, low, even, new(big.Int).AndNot(top, low)}
	s := &stream{seed: "halves"}
	for range 4 {
		out = append(out, s.below(top))
	}
	for i := range out {
		if out[i].Cmp(top) > 0 {
			out[i] = new(big.Int).Mod(out[i], top)
		}
	}
	return out
}

func setLane(c core, group []uint64, lane int, low, high *big.Int) {
	digits := make([]uint64, c.digits())
	for i, x := range []*big.Int{low, high} {
		publicDigits(digits, x, digitBits)
		for j, d := range digits {
			group[(i*c.digits()+j)*c.lanes()+lane] = d
		}
	}
}

// laneOf returns the halves of a number.
func laneOf(t *testing.T, c core, group []uint64, lane int) (halves [2]*big.Int) {
	t.Helper()
	for i := range halves {
		x := new(big.Int)
		for j := c.digits() - 1; j >= 0; j-- {
			d := group[(i*c.digits()+j)*c.lanes()+lane]
			if d > digitMask {
				t.Fatalf("digit %d of half %d is %x, more than 52 bits", j, i, d)
			}
			x.Lsh(x, digitBits).Or(x, new(big.Int).SetUint64(d))
		}
		halves[i] = x
	}
	return halves
}

// checkLanes checks that dst = a·b/R modulo N², with halves below 2N.
func checkLanes(t *testing.T, c core, n *big.Int, dst, a, b []uint64, inverse *big.Int) {
	t.Helper()
	square := new(big.Int).Mul(n, n)
	twice := new(big.Int).Lsh(n, 1)
	value := func(group []uint64, lane int) *big.Int {
		halves := laneOf(t, c, group, lane)
		if halves[0].Cmp(twice) >= 0 || halves[1].Cmp(twice) >= 0 {
			t.Fatalf("halves of lane %d are not below 2N: %x, %x", lane, halves[0], halves[1])
		}
		x := new(big.Int).Mul(halves[1], n)
		return x.Add(x, halves[0])
	}
	for lane := range c.lanes() {
		want := new(big.Int).Mul(value(a, lane), value(b, lane))
		want.Mul(want, inverse).Mod(want, square)
		got := value(dst, lane)
		if got.Mod(got, square).Cmp(want) != 0 {
			t.Fatalf("lane %d is %x, want %x", lane, got, want)
		}
	}
}
