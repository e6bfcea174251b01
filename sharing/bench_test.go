package sharing

import (
	"fmt"
	"testing"

	"consilium/internal/base/processor"
	"consilium/internal/test/require"
)

// perValue starts to measure. The returned function reports the processor time for each value, so other work on the machine does
// not count.
func perValue(b *testing.B, values int) func() {
	b.Helper()
	before := processor.Time()
	return func() {
		b.ReportMetric(float64((processor.Time()-before).Nanoseconds())/float64(b.N)/float64(values), "cpu-ns/value")
	}
}

func BenchmarkFill(b *testing.B) {
	dst := make([]Element, 8192)
	random := NewExpander([SeedSize]byte{1}, 0)
	done := perValue(b, len(dst))
	for b.Loop() {
		random.Fill(dst)
	}
	done()
}

// BenchmarkDeal deals one block, including all randomness.
func BenchmarkDeal(b *testing.B) {
	for _, c := range []struct{ n, k, l int }{{3, 2, 1}, {10, 6, 1}, {10, 6, 4}, {30, 16, 1}, {100, 51, 1}} {
		b.Run(fmt.Sprintf("n=%d/k=%d/packed=%d", c.n, c.k, c.l), func(b *testing.B) {
			const width = 8192
			secrets := make([][]Element, c.l)
			shares := make([][]Element, c.n)
			for i := range secrets {
				secrets[i] = make([]Element, width)
			}
			for i := range shares {
				shares[i] = make([]Element, width)
			}
			random := NewExpander([SeedSize]byte{1}, 0)
			dealer, err := NewDealer(c.n, c.k, c.l, 0)
			require.NoError(b, err)
			done := perValue(b, width*c.l)
			for b.Loop() {
				for _, share := range shares[:c.k-c.l] {
					random.Fill(share)
				}
				dealer.Extend(shares, secrets)
			}
			done()
		})
	}
}

func BenchmarkReconstruct(b *testing.B) {
	const width, k = 8192, 6
	rows := make([][]Element, k)
	weights := make([]Element, k)
	sum := make([]Element, width)
	for j := range rows {
		rows[j] = make([]Element, width)
		weights[j] = Element(j)<<50 + 12345
		NewExpander([SeedSize]byte{1}, uint64(j)).Fill(rows[j])
	}
	done := perValue(b, width)
	for b.Loop() {
		Weigh(sum, weights, rows)
	}
	done()
}
