package linecheck

import (
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/long"
)

func TestOnlyWhatHasArrivedCounts(t *testing.T) {
	for name, c := range map[string]struct {
		perSecond   Counters
		alternative Line
		want        Verdict
	}{
		"a dead path":                   {Counters{BytesSent: 30_000}, Line{}, Stalled},
		"only pings arrive":             {Counters{40, 1, 30_000}, Line{}, Stalled},
		"a large window on a dead path": {Counters{40, 1, 1_000_000}, lineOf(1_000_000), Impaired},
		"a slow upload":                 {Counters{120, 3, 4000}, Line{}, Slow},
		"a slow download":               {Counters{4000, 3, 120}, Line{}, Slow},
		"a busy upload":                 {Counters{14_000, 350, 1_000_000}, lineOf(1_000_000), Slow},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			carried := Delivered(func() Counters {
				s := int64(time.Since(began).Seconds())
				return Counters{s * c.perSecond.BytesReceived, s * c.perSecond.PacketsReceived, s * c.perSecond.BytesSent}
			})

			got, rate := Judge(t.Context(), Suspect{lineOf(1), carried}, func() (Line, bool) { return c.alternative, c.alternative.Open != nil })
			if got != c.want {
				t.Errorf("%s: verdict %d at %.0f bytes a second, want %d", name, got, rate, c.want)
			}
		})
	}
}

// In real time, which further load can only bring closer to the expected verdict.
func TestAnOverloadedNodeDoesNotBlameItsLine(t *testing.T) {
	long.SkipIfShort(t)
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))

	var spinners sync.WaitGroup
	var stop atomic.Bool
	defer spinners.Wait()
	defer stop.Store(true)
	for range 24 {
		spinners.Go(func() {
			for !stop.Load() {
			}
		})
	}

	suspect := Suspect{lineOf(1), func() int64 { return 0 }}
	if got, _ := Judge(t.Context(), suspect, func() (Line, bool) { return Line{}, false }); got != Overloaded {
		t.Errorf("verdict %d, want %d", got, Overloaded)
	}
}
