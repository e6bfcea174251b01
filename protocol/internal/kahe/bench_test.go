package kahe

import (
	"math"
	"testing"

	"consilium/internal/base/processor"
	"consilium/internal/test/require"
)

// BenchmarkCipher measures the processor time for one value of 32 bits, in a sum of four vectors of a million.
func BenchmarkCipher(b *testing.B) {
	a := encryptAll(b, newCipher(b, math.MaxInt32/4, 4, 1_000_000), 1, 2, 3, 4)
	measure := func(name string, operation func() error) {
		b.Run(name, func(b *testing.B) {
			before := processor.Time()
			for b.Loop() {
				require.NoError(b, operation())
			}
			b.ReportMetric(float64(processor.Time()-before)/float64(b.N*a.length), "cpu-ns/value")
		})
	}

	values := make([]int64, a.length)
	measure("encrypt", func() error {
		_, _, err := a.Encrypt(1, values, Seed{1})
		return err
	})
	measure("decrypt", func() error {
		_, err := a.decrypt()
		return err
	})
}
