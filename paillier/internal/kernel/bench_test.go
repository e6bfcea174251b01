package kernel

import (
	"fmt"
	"math"
	"math/big"
	"runtime"
	"testing"

	"consilium/internal/base/processor"
	"consilium/internal/test/require"
)

// BenchmarkFixedBase measures encryption with the table of one number, 1024-bit exponents and every window. It runs on one
// thread, with 128 numbers.
func BenchmarkFixedBase(b *testing.B) {
	for _, bits := range []int{2048, 3072} {
		s := &stream{seed: fmt.Sprint("benchmark", bits)}
		n := s.odd(bits)
		for _, kernel := range Kernels() {
			m := mustModulus(b, kernel, n)
			for window := 4; window <= 8; window++ {
				b.Run(fmt.Sprintf("bits=%d/kernel=%s/window=%d", bits, kernel, window), func(b *testing.B) {
					f, err := NewFixedBase(m, big.NewInt(3), 1024, window)
					require.NoError(b, err)
					const count = 128
					dst := m.NewBatch(count)
					messages := m.NewBatch(count)
					exponents := make([][]byte, count)
					for i := range exponents {
						exponents[i] = s.bytes(128)
					}
					plain := make([]byte, count*m.HalfBytes())
					measure(b, count, func() {
						require.NoError(b, f.Exp(dst, exponents))
						require.NoError(b, m.OnePlusN(messages, plain))
						m.Mul(dst, dst, messages)
						dst.Bytes()
					})
				})
			}
		}
	}
}

// BenchmarkNewFixedBase measures how long a table takes to make.
func BenchmarkNewFixedBase(b *testing.B) {
	for _, bits := range []int{2048, 3072} {
		n := (&stream{seed: fmt.Sprint("benchmark", bits)}).odd(bits)
		for _, kernel := range Kernels() {
			m := mustModulus(b, kernel, n)
			b.Run(fmt.Sprintf("bits=%d/kernel=%s", bits, kernel), func(b *testing.B) {
				for b.Loop() {
					f, err := NewFixedBase(m, big.NewInt(3), bits/2, DefaultWindow)
					require.NoError(b, err)
					b.ReportMetric(float64(f.TableBytes())/1e6, "MB")
				}
			})
		}
	}
}

// BenchmarkProductOfPowers measures the batched proof's ∏ c^ρ with 128-bit ρ.
func BenchmarkProductOfPowers(b *testing.B) {
	s := &stream{seed: "benchmark2048"}
	n := s.odd(2048)
	for _, kernel := range Kernels() {
		m := mustModulus(b, kernel, n)
		for _, count := range []int{8, 64, 512, 4096} {
			numbers := make([]*big.Int, count)
			exponents := make([]*big.Int, count)
			for i := range numbers {
				numbers[i] = big.NewInt(int64(i + 3))
				exponents[i] = s.below(new(big.Int).Lsh(big.NewInt(1), 128))
			}
			x := mustBatch(b, m, numbers)
			b.Run(fmt.Sprintf("kernel=%s/count=%d", kernel, count), func(b *testing.B) {
				measure(b, count, func() { m.ProductOfPowersVarTime(x, exponents) })
			})
		}
	}
}

// BenchmarkConvert measures the conversion from bytes to the kernel's form and back.
func BenchmarkConvert(b *testing.B) {
	n := (&stream{seed: "convert"}).odd(2048)
	for _, kernel := range Kernels() {
		m := mustModulus(b, kernel, n)
		const count = 64
		x := m.NewBatch(count)
		data := x.Bytes()
		b.Run("kernel="+kernel+"/SetBytes", func(b *testing.B) {
			measure(b, count, func() {
				require.NoError(b, x.SetBytes(data))
			})
		})
		b.Run("kernel="+kernel+"/Bytes", func(b *testing.B) { measure(b, count, func() { x.Bytes() }) })
	}
}

// measure reports the processor time of one of count numbers, in the fastest run.
func measure(b *testing.B, count int, work func()) {
	runtime.LockOSThread() // whose time it is
	defer runtime.UnlockOSThread()
	best := math.Inf(1)
	for b.Loop() {
		start := processor.Time()
		work()
		best = min(best, float64((processor.Time()-start).Nanoseconds())/1000)
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(best/float64(count), "µs/number")
}
