package num

import "consilium/internal/base/cores"

// BlockRows is the size of a block, whose intermediate results fit a processor's cache.
const BlockRows = 4096

// InBlocks computes sums over n patients, in blocks on all processors. Blocks are the same everywhere and are added in their
// order, so the result has the same bits on any number of processors.
func InBlocks(n int, sums func(from, to int) []float64) []float64 {
	parts := make([][]float64, max(1, (n+BlockRows-1)/BlockRows))
	cores.Each(len(parts), func(i int) { parts[i] = sums(i*BlockRows, min(n, (i+1)*BlockRows)) })
	total := parts[0]
	for _, part := range parts[1:] {
		for j, x := range part {
			total[j] += x
		}
	}
	return total
}
