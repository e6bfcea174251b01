package joining

import (
	"runtime"
	"sync"
	"sync/atomic"
	"testing"

	"consilium/internal/test/require"
)

func TestTellGetsOneLineAtATime(t *testing.T) {
	var inside, overlaps atomic.Int32
	d, err := newJoiner(newHospital(t, "bern", false).home, Options{Tell: func(string) {
		if inside.Add(1) > 1 {
			overlaps.Add(1)
		}
		runtime.Gosched()
		inside.Add(-1)
	}})
	require.NoError(t, err)

	var all sync.WaitGroup
	for range 100 {
		all.Go(func() { d.Tell("a line") })
	}
	all.Wait()
	if overlaps.Load() > 0 {
		t.Errorf("%d calls overlap", overlaps.Load())
	}
}
