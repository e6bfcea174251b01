//go:build !purego

package kernel

import (
	"fmt"
	"math/big"
	"math/bits"
	"math/rand/v2"
	"runtime"
	"slices"
	"sync"
	"testing"

	"consilium/internal/test/long"
)

// The assembly produces the same digits as Go. A full long run compares ten million products and squares of random and extreme
// numbers, up to halves of 2N−1.
func TestFMAIsItsTwin(t *testing.T) {
	if !slices.Contains(Kernels(), FMA) {
		long.SkipInapplicable(t, "this machine has no AVX2 and FMA")
	}
	groups := long.Size(40, 8000, 31_000) // of four products and four squares, for each modulus
	var threads sync.WaitGroup
	for _, size := range []int{512, 1024, 1034, 2048, 3072, 4096, 8192} {
		for shape, n := range moduli(size) {
			threads.Go(func() {
				count := groups * 2048 * 2048 / max(size, 1024) / max(size, 1024)
				compareWithTwin(t, rand.New(rand.NewPCG(long.Seed(t), uint64(size*10+shape))), n, count)
			})
		}
	}
	threads.Wait()
}

func compareWithTwin(t *testing.T, random *rand.Rand, n *big.Int, groups int) {
	c := newFMA(n).(*fma)
	w := newTwin(c.modulus)
	size := 2 * c.half()
	a := alignedWords(size)
	b := alignedWords(size)
	got := alignedWords(size)
	want := make([]uint64, size)
	scratch := alignedWords(c.scratch())
	for range groups {
		for _, group := range [][]uint64{a, b} {
			for lane := range fmaLanes {
				w.draw(random, group[lane:], fmaLanes)
				w.draw(random, group[c.half()+lane:], fmaLanes)
			}
		}
		for _, operation := range []struct {
			other       []uint64
			whole, half func()
		}{
			{b, func() { c.mul(got, a, b, scratch) }, func() { c.mulHalf(got, a, b, scratch) }},
			{a, func() { c.square(got, a, scratch) }, func() { c.squareHalf(got, a, scratch) }},
		} {
			for lane := range fmaLanes {
				w.mul(want[lane:], a[lane:], operation.other[lane:], fmaLanes)
			}
			for i, compute := range []func(){operation.whole, operation.half} { // the latter sets the low half alone
				clear(got[:size/(i+1)])
				compute()
				if !slices.Equal(got, want) {
					t.Errorf("N = %x: the product of the groups %x and %x is %x, want %x", n, a, operation.other, got, want)
					return
				}
			}
		}
	}
}

// twin computes the same as a kernel with digits of 52 bits. It works on one number, digit by digit, with products of 128 bits.
type twin struct {
	modulus, twice []uint64 // N and 2N, in digits
	inverse        uint64   // −1/N mod 2^52
	top            int      // the highest digit of 2N
	zero           []uint64
	factors        [4][]uint64 // of the product being computed, digits side by side
	quotient, rest []uint64
}

func newTwin(modulus []uint64) *twin {
	n := new(big.Int)
	for i := len(modulus) - 1; i >= 0; i-- {
		n.Lsh(n, digitBits).Or(n, new(big.Int).SetUint64(modulus[i]))
	}
	w := &twin{modulus: modulus, inverse: negativeInverse(n, digitBits).Uint64()}
	w.top = n.BitLen() / digitBits
	for _, x := range []*[]uint64{&w.twice, &w.zero, &w.factors[0], &w.factors[1], &w.factors[2], &w.factors[3], &w.quotient, &w.rest} {
		*x = make([]uint64, len(modulus))
	}
	publicDigits(w.twice, n.Lsh(n, 1), digitBits)
	return w
}

// draw sets x[0], x[stride], … to the digits of a number below 2N: random ones,
// extreme ones, one of each kind, or 2N−1, N or N−1.
func (w *twin) draw(random *rand.Rand, x []uint64, stride int) {
	extremes := [...]uint64{0, 1, digitMask, 1 << (digitBits - 1), digitMask - 1}
	kind := random.IntN(16)
	same := extremes[random.IntN(len(extremes))]
	for i := range w.modulus {
		d := random.Uint64() & digitMask
		switch {
		case kind < 3:
			d = [][]uint64{w.twice, w.modulus, w.modulus}[kind][i]
		case i > w.top:
			d = 0
		case i == w.top:
			d %= max(w.twice[i], 1)
		case kind < 6:
			d = same
		case kind < 10 && d%8 < uint64(len(extremes)):
			d = extremes[d%8]
		}
		x[i*stride] = d
	}
	if kind == 0 || kind == 1 { // N is odd, and 2N even but not 0: one less
		for i := 0; ; i += stride {
			x[i] = (x[i] - 1) & digitMask
			if x[i] != digitMask {
				break
			}
		}
	}
}

// mul sets dst to the dual form of a·b/R.
func (w *twin) mul(dst, a, b []uint64, stride int) {
	n := len(w.modulus)
	for i := range n {
		for f, x := range [][]uint64{a, b} {
			w.factors[2*f][i], w.factors[2*f+1][i] = x[i*stride], x[(n+i)*stride]
		}
	}
	a0 := w.factors[0]
	a1 := w.factors[1]
	b0 := w.factors[2]
	b1 := w.factors[3]
	w.reduce(dst, stride, w.quotient, w.zero, a0, b0)
	w.reduce(dst[n*stride:], stride, w.rest, w.quotient, a0, b1, a1, b0)
}

// reduce sets r to (the sum of the products of pairs of factors − minus + q·N)/R
// and stores q.
func (w *twin) reduce(r []uint64, stride int, q, minus []uint64, factors ...[]uint64) {
	n := len(w.modulus)
	clear(q)
	var sum wide
	for k := range 2 * n {
		for f := 0; f < len(factors); f += 2 {
			sum.addColumn(factors[f], factors[f+1], k)
		}
		if k < n {
			sum.subtract(minus[k])
		}
		sum.addColumn(q, w.modulus, k) // digit k of q is 0 as yet
		if k < n {
			q[k] = sum.low * w.inverse & digitMask
			sum.add(bits.Mul64(q[k], w.modulus[0]))
		} else {
			r[(k-n)*stride] = sum.low & digitMask
		}
		sum.shift()
	}
}

// wide is a signed number of 128 bits.
type wide struct{ high, low uint64 }

func (s *wide) add(high, low uint64) {
	var carry uint64
	s.low, carry = bits.Add64(s.low, low, 0)
	s.high += high + carry
}

func (s *wide) subtract(x uint64) {
	var borrow uint64
	s.low, borrow = bits.Sub64(s.low, x, 0)
	s.high -= borrow
}

func (s *wide) shift() {
	s.low = s.low>>digitBits | s.high<<(64-digitBits)
	s.high = uint64(int64(s.high) >> digitBits)
}

// addColumn adds all xᵢ·yⱼ with i+j = k.
func (s *wide) addColumn(x, y []uint64, k int) {
	first := max(0, k-len(y)+1)
	x, y = x[first:min(k+1, len(x))], y[:k-first+1]
	high := s.high
	low := s.low
	carry := uint64(0)
	for i, v := range x {
		h, l := bits.Mul64(v, y[len(y)-1-i])
		low, carry = bits.Add64(low, l, 0)
		high += h + carry
	}
	s.high = high
	s.low = low
}

// A caller's rounding mode does not change results, and is restored afterwards.
func TestRoundingMode(t *testing.T) {
	if !slices.Contains(Kernels(), FMA) {
		long.SkipInapplicable(t, "this machine has no AVX2 and FMA")
	}
	const usual, flags = 0x1f80, 0x3f
	runtime.LockOSThread() // whose mode it is
	defer runtime.UnlockOSThread()
	n := s512()
	c := newFMA(n).(*fma)
	random := rand.New(rand.NewPCG(1, 1))
	w := newTwin(c.modulus)
	size := 2 * c.half()
	scratch := alignedWords(c.scratch())
	a := alignedWords(size)
	for lane := range 2 * fmaLanes {
		w.draw(random, a[lane%fmaLanes+lane/fmaLanes*c.half():], fmaLanes)
	}
	operations := []func(dst []uint64){
		func(dst []uint64) { c.mul(dst, a, a, scratch) },
		func(dst []uint64) { c.square(dst, a, scratch) },
		func(dst []uint64) { c.split(dst, a, scratch) },
		func(dst []uint64) { c.join(dst, a, scratch) },
	}
	want := alignedWords(size)
	got := alignedWords(size)
	for i, operation := range operations {
		operation(want)
		// The modes round to nearest, down, up, and toward zero. The last one rounds to nearest with denormals as zeros.
		for _, mode := range []uint32{usual, usual | 0x2000, usual | 0x4000, usual | 0x6000, usual | 0x8040} {
			t.Run(fmt.Sprintf("operation=%d/mode=%x", i, mode), func(t *testing.T) {
				before := swapModeFMA(mode)
				operation(got)
				after := swapModeFMA(before)
				if after&^flags != mode&^flags {
					t.Errorf("the mode is %x afterwards", after)
				}
				if !slices.Equal(got, want) {
					t.Errorf("%x, want %x", got, want)
				}
			})
		}
	}
}
