package analysis

import (
	"cmp"
	"runtime"
	"sync"
	"sync/atomic"

	"consilium/internal/panics"
	"consilium/model/table"
)

// blockRows are few enough that what is computed of them stays in a processor's cache.
const blockRows = 4096

// inBlocks computes sums over n patients, in blocks on all processors. Blocks are the same everywhere and are added in their
// order, so the result has the same bits on any number of processors.
func inBlocks(n int, sums func(from, to int) []float64) []float64 {
	parts := make([][]float64, max(1, (n+blockRows-1)/blockRows))
	parallel(len(parts), func(i int) { parts[i] = sums(i*blockRows, min(n, (i+1)*blockRows)) })
	total := parts[0]
	for _, part := range parts[1:] {
		for j, x := range part {
			total[j] += x
		}
	}
	return total
}

// parallel calls do for 0 to n−1, on all processors. A panic in do is raised in the caller's goroutine, where it can be recovered.
func parallel(n int, do func(i int)) {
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

// rowRange selects consecutive rows of a table.
func rowRange(t *table.Table, from, to int) *table.Table {
	some := &table.Table{Dictionary: t.Dictionary, Rows: to - from, Columns: make(map[string][]float64, len(t.Columns))}
	for name, values := range t.Columns {
		some.Columns[name] = values[from:to]
	}
	return some
}
