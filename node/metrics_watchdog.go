package node

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"consilium/internal/base/clock"
	"consilium/internal/base/processor"
)

const (
	watchdogInterval = 5 * time.Second
	// minBusyCPUShare is the share of one processor above which a silent node counts as computing rather than stuck.
	minBusyCPUShare = 0.05
	// maxBusySilence is how long a busy node may stay silent before it counts as stuck.
	maxBusySilence = 15 * time.Minute
)

// watchdog tracks the liveness of one loop in this process. The loop is stuck if it has not answered for stuckAfter while the
// process was nearly idle, or for maxBusySilence in any case.
type watchdog struct {
	what     string
	answered time.Time
	cpuTime  time.Duration // of the process at the last answer
}

type watchdogs struct {
	sync.Mutex
	all []*watchdog
}

// Watch probes a loop by calling alive every few seconds, until that fails or ctx ends. alive should block until the loop responds. A
// loop that stops responding is reported under the name what by /healthz, `status` and `doctor`.
func (h *Hospital) Watch(ctx context.Context, what string, alive func(context.Context) error) {
	p := &watchdog{what, time.Now(), processor.Time()}
	h.watchdogs.Lock()
	h.watchdogs.all = append(h.watchdogs.all, p)
	h.watchdogs.Unlock()

	h.Go(func() {
		defer func() {
			h.watchdogs.Lock()
			defer h.watchdogs.Unlock()
			h.watchdogs.all = slices.DeleteFunc(h.watchdogs.all, func(other *watchdog) bool { return other == p })
		}()

		ctx, cancel := context.WithCancel(ctx)
		defer cancel()

		// Closing the hospital ends the probes, too.
		defer context.AfterFunc(h.ctx, cancel)()

		for alive(ctx) == nil {
			h.watchdogs.Lock()
			p.answered = time.Now()
			p.cpuTime = processor.Time()
			h.watchdogs.Unlock()
			if !clock.Sleep(ctx, watchdogInterval) {
				return
			}
		}
	})
}

// stuckLoops describes the loops that are stuck, or returns "".
func (h *Hospital) stuckLoops(now time.Time, cpuTime time.Duration) string {
	h.watchdogs.Lock()
	defer h.watchdogs.Unlock()

	var all []string
	for _, p := range h.watchdogs.all {
		silent := now.Sub(p.answered)
		busy := float64(cpuTime-p.cpuTime) >= minBusyCPUShare*float64(silent) && silent < maxBusySilence
		if silent >= stuckAfter && !busy {
			all = append(all, fmt.Sprintf("%s: no step for %.0f s", p.what, silent.Seconds()))
		}
	}
	return strings.Join(all, "; ")
}
