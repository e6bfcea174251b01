package protocol

import (
	"slices"
	"testing"

	"consilium/internal/test/require"
)

// ticksUntilCopies returns after how many ticks hospital 1 falls back to copies if its slice of hospital 5's update never arrives,
// while other chunks keep arriving for the first ticks.
func ticksUntilCopies(t *testing.T, progress int) int {
	w := addFirstWorld(t, Set{})
	for _, r := range w.rounds[1:] {
		r.cfg.MinRate = 4 // the two vectors of 160 bytes take 80 ticks
	}

	for tick := range 1000 {
		for len(w.sent) > 0 || len(w.wanted) > 0 {
			w.wanted = slices.DeleteFunc(w.wanted, func(x wanted) bool { return x.by == 1 && x.want.From == 5 && x.want.Count > 0 })
			w.fetch()
			if len(w.sent) > 0 {
				w.carryOne()
			}
		}
		if w.rounds[1].masking.presum.fellBack {
			return tick
		}
		for _, p := range AllOf(5).Parties() {
			require.NoError(t, w.step(p, Ticked{Progress: p == 1 && tick < progress}))
		}
	}
	t.Fatal("the round is held for ever")
	return 0
}

// The deadline of 10 ticks counts from the last progress, also where the others see none. A peer that trickles for ever gains no
// more than the content takes at the minimum rate.
func TestDeadlineCountsFromTheLastProgress(t *testing.T) {
	for progress, want := range map[int]int{0: 10, 35: 45, 1000: 90} {
		if got := ticksUntilCopies(t, progress); got != want {
			t.Errorf("with progress for %d ticks it falls back after %d, want %d", progress, got, want)
		}
	}
}

func TestStallGrowsWithTheTransfers(t *testing.T) {
	w := addFirstWorld(t, Set{})
	r := w.rounds[1]
	r.cfg.MinRate = 1
	r.cfg.Description.Deadlines.Stall = 100

	dealing := r.stallTimeout()
	w.carryUpTo(isPresumOf(5, 0))
	if adding := r.stallTimeout(); dealing != 100+r.dealBytes || adding != dealing+2*160 {
		t.Errorf("%d ticks with %d bytes of deals, and %d with two vectors more", dealing, r.dealBytes, adding)
	}
}

// A hospital that sits out is not waited for. If the sum needs it, the round ends after one view, whereas a patient round waits
// for a hospital that is offline.
func TestSittingOutEndsTheWait(t *testing.T) {
	for _, c := range []struct {
		n     int
		tick  Ticked
		ended bool
		sum   bool
	}{
		{4, Ticked{SittingOut: NewSet(2)}, true, true},
		{4, Ticked{}, false, false},
		{3, Ticked{SittingOut: NewSet(2)}, true, false},
		{3, Ticked{Absent: NewSet(2)}, false, false},
	} {
		d := testDescription(c.n)
		d.Deadlines = Deadlines{Commit: 100, Deal: 100, Attest: 100, View: 5}.Again(0, d.Thresholds)
		w := newWorldOf(t, d)
		w.train()
		w.kill(NewSet(2))
		for range 10 {
			w.carry()
			w.tick(c.tick)
		}

		if o := w.rounds[1].Outcome(); (o != nil) != c.ended || (o != nil && o.Sum != nil) != c.sum {
			t.Errorf("among %d with %+v: outcome %+v", c.n, c.tick, o)
		}
	}
}

// Content that has not arrived within stall is still awaited for as long as it takes at the minimum rate.
func TestRoundStallsOnlyAfterTheAllowance(t *testing.T) {
	w := addFirstWorld(t, Set{})
	w.carryUpTo(func(m Message) bool { return m.Slot.Phase == Attest })
	r := w.rounds[1]
	r.cfg.MinRate = 1
	r.cfg.Description.Deadlines.Stall = 100
	r.cfg.Description.Deadlines.Patient = false

	for ticks, want := range map[uint64]bool{100: false, 99 + r.dealBytes: false, 100 + r.dealBytes: true} {
		r.tick = r.began[Commit] + ticks
		if r.dealAgreement().stalled() != want {
			t.Errorf("after %d ticks, with %d bytes of deals: stalled is %v", ticks, r.dealBytes, !want)
		}
	}
}
