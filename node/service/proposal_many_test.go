package service

import (
	"fmt"
	"os"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/study/proposal"
)

// use is what a process takes from its machine.
type use struct{ memory, descriptors, goroutines int }

func measure(t *testing.T) use {
	t.Helper()
	runtime.GC()
	runtime.GC() // what finalizers have freed
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	open, err := os.ReadDir("/dev/fd")
	require.NoError(t, err)
	return use{int(m.HeapAlloc), len(open), runtime.NumGoroutine()}
}

// checkLeftovers fails if so many studies have left too much behind since before. What ends just now may still be there for a while.
func checkLeftovers(t *testing.T, before use, studies int) {
	t.Helper()
	await.State(t, fmt.Sprintf("%d studies have left little behind since %+v", studies, before), func() (use, bool) {
		after := measure(t)
		each := (after.memory - before.memory) / studies
		return after, each <= 128<<10 && after.descriptors <= before.descriptors+8 && after.goroutines <= before.goroutines+20
	})
}

// One study after the other in one process takes no more and more of the machine, and after a
// restart of all, who was away from the first and the last has their results.
func TestManyStudies(t *testing.T) {
	long.SkipUnlessSlow(t)

	synctest.Test(t, func(t *testing.T) {
		studies := long.Size(12, 60, 200) // a second each
		f := newFederation(t, 4)
		run := func(i int, hospitals ...int) string {
			name := f.propose(i%3, fmt.Sprintf("name = \"study-%d\"\nneeds = 3\nwait = \"1s\"\n%s", i, strings.Replace(small, "3", "1", 1)))
			for _, h := range hospitals {
				if h != i%3 {
					f.answerAll(name, h)
				}
			}
			return name
		}
		// away has hospital 4 approve a study, and miss it.
		away := func(i int) string {
			name := run(i, 3)
			f.end(3)
			for h := range 3 {
				if h != i%3 {
					f.answerAll(name, h)
				}
			}
			return name
		}
		first := away(0)
		var before use
		for i := 1; i < studies-1; i++ {
			name := run(i, 0, 1, 2)
			for h := range 3 {
				f.wait(h, name, proposal.Finished)
			}
			if i == studies/2 {
				before = measure(t)
			}
		}
		checkLeftovers(t, before, studies/2)
		f.start(3)
		last := away(studies - 1)
		for h := range 3 {
			f.wait(h, last, proposal.Finished)
			f.end(h)
		}
		for h := range 4 {
			f.start(h)
		}
		for _, name := range []string{first, last} {
			f.wait(3, name, proposal.Finished)
			f.sameResults(name, 0, 1, 2, 3)
		}
	})
}
