package kernel

import (
	"fmt"
	"math/big"
	"slices"
	"testing"

	"consilium/internal/base/memo"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

var powers = memo.Table[[3]string, *big.Int]{Size: 1 << 12}

// powerOf returns baseᵉ mod N² by math/big. It remembers results, because every kernel is compared with the same ones.
func powerOf(m *Modulus, base, e *big.Int) *big.Int {
	key := [3]string{string(m.square.Bytes()), string(base.Bytes()), string(e.Bytes())}
	power, _ := powers.Get(key, func() (*big.Int, error) { return new(big.Int).Exp(base, e, m.square), nil })
	return power
}

func TestExponents(t *testing.T) {
	long.SkipIfShort(t)

	onEveryKernel(t, func(t *testing.T, kernel string) {
		s := &stream{seed: "exponents"}
		m := mustModulus(t, kernel, s.odd(521))
		bases := append(edges(m.n), s.below(m.square))
		a, b := mustBatch(t, m, bases), m.NewBatch(len(bases))
		exponents := []*big.Int{new(big.Int), big.NewInt(1), big.NewInt(2), big.NewInt(255), big.NewInt(256), m.n,
			new(big.Int).Sub(new(big.Int).Lsh(big.NewInt(1), 1042), big.NewInt(1)), new(big.Int).Lsh(big.NewInt(1), 1041)}
		for _, e := range exponents {
			power := func(i int) *big.Int { return powerOf(m, bases[i], e) }
			m.ExpVarTime(b, a, []*big.Int{e})
			wantNumbers(t, b, power)
			for _, length := range []int{131, 140} {
				m.Exp(b, a, [][]byte{e.FillBytes(make([]byte, length))})
				wantNumbers(t, b, power)
			}
		}
		m.Exp(b, a, [][]byte{nil})
		wantNumbers(t, b, func(int) *big.Int { return big.NewInt(1) })
		// The result may replace the bases.
		m.ExpVarTime(a, a, []*big.Int{m.n})
		wantNumbers(t, a, func(i int) *big.Int { return powerOf(m, bases[i], m.n) })
	})
}

// TestDivide computes quotients and remainders by N, at the edges of both.
func TestDivide(t *testing.T) {
	for _, size := range []int{64, 65, 512, 2048} {
		for _, n := range moduli(size) {
			m := mustModulus(t, Portable, n)
			numbers := append(edges(n), n, new(big.Int).Sub(m.square, big.NewInt(1)), new(big.Int).Lsh(n, 77))
			for _, x := range numbers {
				length := (x.BitLen()+7)/8 + m.HalfBytes()
				quotient, remainder := m.divide(x.Bytes(), length)
				wantQuotient, wantRemainder := new(big.Int).QuoRem(x, n, new(big.Int))
				if new(big.Int).SetBytes(quotient).Cmp(wantQuotient) != 0 || new(big.Int).SetBytes(remainder).Cmp(wantRemainder) != 0 {
					t.Fatalf("%x divided by %x is %x, and %x remain", x, n, quotient, remainder)
				}
			}
		}
	}
}

// TestWindows uses every width of the window, and every digit in it.
func TestWindows(t *testing.T) {
	for bits, want := range map[int]int{1: 1, 8: 2, 64: 4, 1024: 5, 4096: 5} {
		if got := fixedWindow(bits); got < want-1 || got > want+1 {
			t.Errorf("the window for %d bits is %d", bits, got)
		}
	}
	number := (&stream{seed: "windows"}).bytes(33)
	x := new(big.Int).SetBytes(number)
	for width := 1; width <= 8; width++ {
		for bit := range 300 {
			want := new(big.Int).Rsh(x, uint(bit)).Uint64() & (1<<width - 1)
			if got := windowOf(number, bit, width); got != want {
				t.Fatalf("bits %d to %d are %d, want %d", bit, bit+width, got, want)
			}
			if got := bitsOf(x, bit, width); got != want {
				t.Fatalf("public bits %d to %d are %d, want %d", bit, bit+width, got, want)
			}
		}
	}
}

func TestFixedBase(t *testing.T) {
	long.SkipIfShort(t)

	onEveryKernel(t, func(t *testing.T, kernel string) {
		s := &stream{seed: "fixed base"}
		m := mustModulus(t, kernel, s.odd(512))
		for window := 1; window <= 8; window++ {
			bits := 40 + 9*window
			base := s.below(m.square)
			f, err := NewFixedBase(m, base, bits, window)
			require.NoError(t, err)
			exponents := [][]byte{nil, {}, {1}, make([]byte, f.length)}
			for range 300 { // more than a stretch of groups
				exponents = append(exponents, s.bytes(f.length))
			}
			b := m.NewBatch(len(exponents))
			require.NoError(t, f.Exp(b, exponents))
			wantNumbers(t, b, func(i int) *big.Int { return powerOf(m, base, new(big.Int).SetBytes(exponents[i])) })
			if want := (8*f.length + window - 1) / window * m.NumberBytes() << window; f.TableBytes() < want {
				t.Errorf("window %d: a table of %d bytes, which holds %d", window, f.TableBytes(), want)
			}
			short := m.NewBatch(2)
			require.NoError(t, f.Exp(short, [][]byte{{3}, nil}))
			wantNumbers(t, short, func(i int) *big.Int { return new(big.Int).Exp(base, big.NewInt(3-3*int64(i)), m.square) })
			exponents[7] = make([]byte, f.length+1)
			if f.Exp(b, exponents) == nil {
				t.Error("an exponent longer than the table is accepted")
			}
		}
		for _, bad := range [][2]int{{0, 4}, {10, 0}, {10, 9}} {
			if _, err := NewFixedBase(m, big.NewInt(3), bad[0], bad[1]); err == nil {
				t.Errorf("exponents of %d bits with windows of %d are accepted", bad[0], bad[1])
			}
		}
		if _, err := NewFixedBase(m, m.square, 10, 4); err == nil {
			t.Error("N² is accepted as a base")
		}
	})
}

// The counts leave every number of lanes idle, and the lengths end an exponent at every place between two tables of a comb.
func TestFixedBaseAcrossLanes(t *testing.T) {
	onEveryKernel(t, func(t *testing.T, kernel string) {
		s := &stream{seed: "across lanes"}
		m := mustModulus(t, kernel, s.odd(128))
		base := s.below(m.square)

		for _, stride := range []int{1, combStride} {
			for count := 1; count <= 17; count++ {
				length := 200 + count
				f, err := newFixedBase(m, base, 8*length, 4+count%3, stride)
				require.NoError(t, err)

				exponents := make([][]byte, count)
				for i := range exponents {
					exponents[i] = s.bytes(length)
				}
				for _, last := range [][]byte{s.bytes(length), slices.Repeat([]byte{255}, length), s.bytes(3), nil} {
					exponents[count-1] = last
					b := m.NewBatch(count)
					require.NoError(t, f.Exp(b, exponents))
					wantNumbers(t, b, func(i int) *big.Int { return powerOf(m, base, new(big.Int).SetBytes(exponents[i])) })
				}

				if digits := 8 * length / f.window; m.core.lanes() > 1 && f.groupsByLane(m.NewBatch(1), digits) != 0 {
					t.Errorf("a single power of %d digits leaves lanes idle", digits)
				}
			}
		}
	})
}

func TestMultiExpOfANumberThatIsAloneInItsGroup(t *testing.T) {
	onEveryKernel(t, func(t *testing.T, kernel string) {
		s := &stream{seed: "alone"}
		m := mustModulus(t, kernel, s.odd(256))
		exponents := []*big.Int{s.odd(200), s.odd(70)}

		for _, count := range []int{1, 5, 9} {
			var x, y []*big.Int
			for range count {
				x = append(x, s.below(m.square))
				y = append(y, s.below(m.square))
			}

			dst := mustBatch(t, m, y) // which may be a base, too
			m.MultiExpVarTime(dst, []*Batch{mustBatch(t, m, x), dst}, exponents)
			wantNumbers(t, dst, func(i int) *big.Int {
				return productOf(m, powerOf(m, x[i], exponents[0]), powerOf(m, y[i], exponents[1]))
			})
		}
	})
}

func TestMultiExp(t *testing.T) {
	onEveryKernel(t, func(t *testing.T, kernel string) {
		s := &stream{seed: "multi"}
		m := mustModulus(t, kernel, s.odd(512))
		for _, lengths := range [][]int{{}, {0}, {1, 0, 1}, {64}, {128, 1, 0, 77, 300}} {
			t.Run(fmt.Sprint(lengths), func(t *testing.T) {
				const count = 10
				dst := m.NewBatch(count)
				var bases []*Batch
				var exponents []*big.Int
				want := make([]*big.Int, count)
				for i := range want {
					want[i] = big.NewInt(1)
				}
				for _, bits := range lengths {
					e := s.below(new(big.Int).Lsh(big.NewInt(1), uint(bits)))
					if bits == 1 {
						e.SetInt64(1)
					}
					numbers := make([]*big.Int, count)
					for i := range numbers {
						numbers[i] = s.below(m.square)
						want[i] = productOf(m, want[i], new(big.Int).Exp(numbers[i], e, m.square))
					}
					bases = append(bases, mustBatch(t, m, numbers))
					exponents = append(exponents, e)
				}
				m.MultiExpVarTime(dst, bases, exponents)
				wantNumbers(t, dst, func(i int) *big.Int { return want[i] })
			})
		}
	})
}
