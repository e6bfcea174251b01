package node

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
		perSecond   lineCounters
		alternative probedLine
		want        lineVerdict
	}{
		"a dead path":                   {lineCounters{BytesSent: 30_000}, probedLine{}, lineStalled},
		"only pings arrive":             {lineCounters{40, 1, 30_000}, probedLine{}, lineStalled},
		"a large window on a dead path": {lineCounters{40, 1, 1_000_000}, lineOf(1_000_000), lineImpaired},
		"a slow upload":                 {lineCounters{120, 3, 4000}, probedLine{}, lineSlow},
		"a slow download":               {lineCounters{4000, 3, 120}, probedLine{}, lineSlow},
		"a busy upload":                 {lineCounters{14_000, 350, 1_000_000}, lineOf(1_000_000), lineSlow},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			carried := deliveredBytes(func() lineCounters {
				s := int64(time.Since(began).Seconds())
				return lineCounters{s * c.perSecond.BytesReceived, s * c.perSecond.PacketsReceived, s * c.perSecond.BytesSent}
			})

			suspect := suspectLine{probedLine: lineOf(1), Carried: carried}
			got, rate := judgeLine(t.Context(), suspect, func() (probedLine, bool) { return c.alternative, c.alternative.Open != nil })
			if got != c.want {
				t.Errorf("%s: verdict %d at %.0f bytes a second, want %d", name, got, rate, c.want)
			}
		})
	}
}

func TestOneBurstDoesNotHideAStall(t *testing.T) {
	for gap, want := range map[time.Duration]lineVerdict{time.Millisecond: lineStalled, 330 * time.Millisecond: lineSlow} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			packets := func() uint64 { return uint64(min(time.Since(began)/gap, 6)) }
			suspect := suspectLine{probedLine: lineOf(1), Carried: func() int64 { return 1300 * int64(packets()) }, Packets: packets}

			if got, _ := judgeLine(t.Context(), suspect, func() (probedLine, bool) { return probedLine{}, false }); got != want {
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

	suspect := suspectLine{probedLine: lineOf(1), Carried: func() int64 { return 0 }}
	if got, _ := judgeLine(t.Context(), suspect, func() (probedLine, bool) { return probedLine{}, false }); got != lineOverloaded {
		t.Errorf("verdict %d, want %d", got, lineOverloaded)
	}
}
