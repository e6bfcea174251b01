// Package cores spreads independent pieces of work over the processor's cores.
package cores

import (
	"cmp"
	"runtime"
	"sync"
	"sync/atomic"

	"consilium/internal/base/panics"
)

// Each calls work(0), …, work(count−1) on up to GOMAXPROCS goroutines, and waits for all calls. A panic in work is raised in the
// caller's goroutine, where it can be recovered.
func Each(count int, work func(i int)) {
	workers := min(count, runtime.GOMAXPROCS(0))
	if workers <= 1 {
		for i := range count {
			work(i)
		}
		return
	}

	var next atomic.Int64
	take := func() error {
		for i := int(next.Add(1)) - 1; i < count; i = int(next.Add(1)) - 1 {
			work(i)
		}
		return nil
	}

	// The caller works too, which spares it a sleep and a wake-up.
	var others sync.WaitGroup
	failures := make([]error, workers)
	for worker := 1; worker < workers; worker++ {
		others.Go(func() { failures[worker] = panics.Catch(take) })
	}
	failures[0] = panics.Catch(take)
	others.Wait()

	if err := cmp.Or(failures...); err != nil {
		panic(err)
	}
}

// Spans is Each for the runs [from, to) of size indices below count, of which the last may be shorter.
func Spans(count, size int, work func(from, to int)) {
	Each((count+size-1)/size, func(i int) { work(i*size, min((i+1)*size, count)) })
}

// TrySpans is Spans for work that can fail. It returns the error of the earliest run, whatever the number of cores.
func TrySpans(count, size int, work func(from, to int) error) error {
	errs := make([]error, (count+size-1)/size)
	Spans(count, size, func(from, to int) { errs[from/size] = work(from, to) })
	return cmp.Or(errs...)
}

// Values is a size for the spans of a simple loop over numbers. Such a span takes far longer than waking a core.
const Values = 1 << 18
