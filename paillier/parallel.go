package paillier

import (
	"runtime"
	"sync"
	"sync/atomic"
)

// parallel calls work(0), …, work(count−1) on up to GOMAXPROCS goroutines, and waits for all calls.
func parallel(count int, work func(i int)) {
	workers := min(runtime.GOMAXPROCS(0), count)
	if workers <= 1 {
		for i := range count {
			work(i)
		}
		return
	}

	var next atomic.Int64
	var done sync.WaitGroup
	for range workers {
		done.Go(func() {
			for i := next.Add(1) - 1; i < int64(count); i = next.Add(1) - 1 {
				work(int(i))
			}
		})
	}
	done.Wait()
}

// perThread returns the number of residues for each thread, rounded up to a multiple of lanes, for work that is cheaper in large
// parts.
func perThread(count int) int {
	threads := runtime.GOMAXPROCS(0)
	return ((count+threads-1)/threads + lanes - 1) / lanes * lanes
}
