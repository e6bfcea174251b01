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

			suspect := Suspect{Line: lineOf(1), Carried: carried}
			got, rate := Judge(t.Context(), suspect, func() (Line, bool) { return c.alternative, c.alternative.Open != nil })
			if got != c.want {
				t.Errorf("%s: verdict %d at %.0f bytes a second, want %d", name, got, rate, c.want)
			}
		})
	}
}

func TestOneBurstDoesNotHideAStall(t *testing.T) {
	for gap, want := range map[time.Duration]Verdict{time.Millisecond: Stalled, 330 * time.Millisecond: Slow} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			packets := func() uint64 { return uint64(min(time.Since(began)/gap, 6)) }
			suspect := Suspect{Line: lineOf(1), Carried: func() int64 { return 1300 * int64(packets()) }, Packets: packets}

			if got, _ := Judge(t.Context(), suspect, func() (Line, bool) { return Line{}, false }); got != want {
				t.Errorf("six packets, %v apart: verdict %d, want %d", gap, got, want)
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

	suspect := Suspect{Line: lineOf(1), Carried: func() int64 { return 0 }}
	if got, _ := Judge(t.Context(), suspect, func() (Line, bool) { return Line{}, false }); got != Overloaded {
		t.Errorf("verdict %d, want %d", got, Overloaded)
	}
}
