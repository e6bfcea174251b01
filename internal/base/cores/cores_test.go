package cores

import (
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"testing"

	"consilium/internal/base/panics"
)

func TestSpansCoverEachIndexOnceAndReportTheEarliestError(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	for _, procs := range []int{1, 4} {
		runtime.GOMAXPROCS(procs)
		for _, count := range []int{0, 1, 7, 8, 100} {
			visits := make([]int, count)
			err := TrySpans(count, 7, func(from, to int) error {
				for i := from; i < to; i++ {
					visits[i]++
				}
				if from == 0 {
					return nil
				}
				return fmt.Errorf("at %d", from)
			})
			if !slices.Equal(visits, slices.Repeat([]int{1}, count)) || (count > 7) != (fmt.Sprint(err) == "at 7") {
				t.Errorf("%d indices on %d cores: visits %v, error %v", count, procs, visits, err)
			}
		}
	}
}

func TestAPanicOfAnyWorkerReachesTheCaller(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2))
	for culprit := range 2 {
		var both sync.WaitGroup // so that each call has a goroutine of its own
		both.Add(2)
		err := panics.Catch(func() error {
			Each(2, func(i int) {
				both.Done()
				both.Wait()
				if i == culprit {
					panic("a bug")
				}
			})
			return nil
		})
		if !errors.As(err, new(*panics.Error)) {
			t.Errorf("call %d panics, and the caller gets %v", culprit, err)
		}
	}
}
