package num

import (
	"cmp"
	"runtime"
	"sync"
	"sync/atomic"

	"consilium/internal/base/panics"
)

// BlockRows is the size of a block, whose intermediate results fit a processor's cache.
const BlockRows = 4096

// InBlocks computes sums over n patients, in blocks on all processors. Blocks are the same everywhere and are added in their
// order, so the result has the same bits on any number of processors.
func InBlocks(n int, sums func(from, to int) []float64) []float64 {
	parts := make([][]float64, max(1, (n+BlockRows-1)/BlockRows))
	Parallel(len(parts), func(i int) { parts[i] = sums(i*BlockRows, min(n, (i+1)*BlockRows)) })
	total := parts[0]
	for _, part := range parts[1:] {
		for j, x := range part {
			total[j] += x
		}
	}
	return total
}

// Parallel calls do for 0 to n−1, on all processors. A panic in do is raised in the caller's goroutine, where it can be recovered.
func Parallel(n int, do func(i int)) {
	var next atomic.Int64
	var all sync.WaitGroup
	failures := make([]error, min(n, runtime.GOMAXPROCS(0)))
	for worker := range failures {
		all.Go(func() {
			failures[worker] = panics.Catch(func() error {
				for i := int(next.Add(1)) - 1; i < n; i = int(next.Add(1)) - 1 {
					do(i)
				}
				return nil
			})
		})
	}
	all.Wait()

	if err := cmp.Or(failures...); err != nil {
		panic(err)
	}
}
