package protocoltest

import (
	"fmt"
	"slices"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/protocol"
)

// This file adds an honest hospital that loses its log to the twins, a twin that only claims to have, and the round that retries the step.

// recall runs a complete exchange for a hospital that has lost its log. A dishonest peer shows only its own messages.
func (w *twinNetwork) recall(to, from *replica) {
	for _, m := range from.round.Posts() {
		if (m.For() == 0 || m.For() == to.cfg.Self) && (!from.dishonest || m.From == from.cfg.Self) {
			w.step(to, protocol.Received{Message: m})
		}
	}
	w.step(to, protocol.Recalled{From: from.cfg.Self})
}

// loseLog restores a hospital from a backup. It learns of its description, and so sits the round out.
func (w *twinNetwork) loseLog(r *replica) {
	honest, err := honestScheme(r.cfg.Self, w.d, nil)
	require.NoError(w.t, err)
	r.round, err = protocol.NewRound(r.cfg, r.revealed.watch(honest))
	require.NoError(w.t, err)

	description := r.sent[0]
	r.log = nil
	r.sent = nil
	r.wants = nil
	r.heard = make([][]bool, len(w.replicas))
	r.sitsOut = true
	for _, other := range w.replicas {
		other.heard[r.cfg.Self-1] = nil
	}
	w.step(r, protocol.Received{Message: description})
}

// playLostLog lets a quorum with hospital 1 and the first twin run ahead, heard by the others up to a random cut. Hospital 1 then loses its
// log and joins the others, with as many of the quorum as these need. In one run of four it keeps its log, and the second twin says that
// it sits out instead.
func (s twinSetting) playLostLog(t testing.TB, seed uint64) *twinNetwork {
	random := newRandom(seed, 0)
	w := newTwinNetwork(t, s.describe(seed), s.dishonest, seed)
	n := s.thresholds.Parties
	q := s.thresholds.Quorum()

	sides := make([]int, len(w.replicas))
	for i, r := range w.replicas {
		if i >= n || i >= q-s.dishonest && !r.dishonest {
			sides[i] = 1
		}
	}
	links := w.drawLinks(random, sides)
	if random.chance(0.5) { // the quorum has everybody's deal, and the others learn nothing of its decision
		last := []cut{{phase: protocol.Commit}, {phase: protocol.Attest}, {phase: protocol.Agree}}[random.IntN(3)]
		for from := range links {
			for to := range links {
				if links[from][to] = intact; sides[from] < sides[to] {
					links[from][to] = last
				}
			}
		}
	}
	w.run(1+random.IntN(40), func(from, to int) cut { return links[from][to] })

	if s.dishonest > 0 && random.chance(0.25) {
		w.replicas[n].sitsOut = true
	} else {
		w.loseLog(w.replicas[0])
	}
	for i := range 2*q - n - s.dishonest {
		sides[i] = 1
	}
	w.run(150, func(from, to int) cut {
		if sides[from] != sides[to] {
			return severed
		}
		return intact
	})
	return w
}

// retry plays the next round among the dishonest members and the hospitals that have ended this one without a sum, and returns the sums
// that can be opened. A hospital that sits out follows them, and one that has opened does not.
func (w *twinNetwork) retry(seed uint64) []protocol.Set {
	d := w.d
	d.Round++
	next := newTwinNetwork(w.t, d, w.dishonest, seed)
	joins := func(i int) bool {
		r := w.replicas[i]
		o := r.round.Outcome()
		return i < d.Thresholds.Parties && (r.dishonest || o == nil && r.sitsOut || o != nil && o.Unopened != "")
	}

	next.run(40, func(from, to int) cut {
		if joins(from) && joins(to) {
			return intact
		}
		return severed
	})
	return next.exposure().sums
}

// A hospital that knows of its lost log never helps one dishonest member to a second sum. Seconding among an even number would.
func TestAKnownLostLogOpensNoSecondSum(t *testing.T) {
	long.SkipIfShort(t)

	for n := 4; n <= 7; n++ {
		t.Run(fmt.Sprint("n = ", n), func(t *testing.T) {
			t.Parallel()
			retried := 0
			for seed := range long.Search(t, 24) {
				s := twinSetting{thresholds: majorityOf(n).WithSafeQuorum(), scheme: twinSchemes[seed%4], dishonest: min(1, int(seed%3))}
				w := s.playLostLog(t, seed)
				label := fmt.Sprintf("%v, seed %d", s, seed)
				w.checkHonestSums(label)

				second := w.retry(seed)
				retried += len(second)
				if sums := append(w.exposure().sums, second...); len(sums) > 1 {
					t.Errorf("%s: the sums of %v can be opened", label, sums)
				}
			}

			t.Logf("%d schedules retry the step", retried)
			if retried == 0 && n%2 == 1 && !long.IsFresh() {
				t.Error("no schedule gets as far as a retry")
			}
		})
	}
}

// If the dishonest member keeps every message of hospital 1 from hospital 3, nothing tells hospital 1 that it has been in the round before.
// That is why it must not be content with the answers of these two.
func TestALostLogThatNobodyWitnessedIsAnEquivocation(t *testing.T) {
	for _, name := range twinSchemes {
		s := twinSetting{thresholds: majorityOf(4), scheme: name, dishonest: 1}
		w := newTwinNetwork(t, s.describe(1), s.dishonest, 1)
		w.run(60, among(0, 1, 3))
		w.loseLogUnawares(w.replicas[0])
		w.run(60, among(0, 2, 4))

		want := []protocol.Set{protocol.NewSet(1, 2), protocol.NewSet(1, 3)}
		if sums := w.exposure().sums; !slices.Equal(sums, want) {
			t.Errorf("%s: the sums of %v can be opened, want %v", name, sums, want)
		}
	}
}

// Deals under paillier are public, so the first sum can include hospital 3 although that has heard nothing of hospital 1.
func TestALostLogThatNobodyWitnessedExposesAnUpdateUnderPaillier(t *testing.T) {
	s := twinSetting{thresholds: majorityOf(4), scheme: protocol.SchemePaillier, dishonest: 1}
	w := newTwinNetwork(t, s.describe(1), s.dishonest, 1)
	w.run(10, func(from, to int) cut {
		switch {
		case from == 2 || among(2, 4)(from, to) == intact:
			return intact
		case from == 1 && (to == 2 || to == 4):
			return cut{phase: protocol.Deal}
		}
		return among(0, 1, 3)(from, to)
	})
	w.run(60, among(0, 1, 3))
	w.loseLogUnawares(w.replicas[0])
	w.run(100, among(0, 2, 4))

	if e := (exposure{sums: append(w.exposure().sums, w.retry(1)...)}); !e.readsUpdate() {
		t.Errorf("the sums of %v can be opened, want two that differ by one hospital", e.sums)
	}
}

// among returns links that connect only these replicas.
func among(replicas ...int) func(from, to int) cut {
	return func(from, to int) cut {
		if slices.Contains(replicas, from) && slices.Contains(replicas, to) {
			return intact
		}
		return severed
	}
}

// loseLogUnawares restores a hospital that learns of none of its messages, and so takes part afresh.
func (w *twinNetwork) loseLogUnawares(r *replica) {
	w.loseLog(r)
	r.log = nil
	r.sitsOut = false
	w.restart(r)
}
