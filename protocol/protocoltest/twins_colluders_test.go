package protocoltest

import (
	"fmt"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/study"
	"consilium/protocol"
	"consilium/protocol/pacing"
)

// This file compares the coalition that a proposal states with what twins achieve, with and without a restore.

const packedShamir = "shamir, packed"

// proposed returns the rounds of a training that is proposed with that many colluders, and the smallest coalition that its texts give.
func proposed(t *testing.T, n, colluders int, variant string) (twinSetting, int) {
	keys := study.Study{Task: "synthetic", Scheme: variant, Colluders: colluders}
	switch variant {
	case protocol.SchemeShamir:
		keys.Packing = 1
	case packedShamir:
		variant = protocol.SchemeShamir
		keys.Scheme = variant
	case slicedMasked:
		keys.Scheme = protocol.SchemeMasked
	}
	s, err := study.New(keys)
	require.NoError(t, err)

	roster := majorityOf(n)
	s.Quorum = study.QuorumForColluders(s, roster)
	_, err = s.Settle(roster)
	require.NoError(t, err)
	return twinSetting{thresholds: s.RoundThresholds(roster), scheme: variant, packing: s.Packing}, study.Coalition(s.Exposure(roster, 0))
}

// playRestore lets a quorum with hospital 1 and the first twins run ahead. Hospital 1 is then restored, asks the peers that the adversary
// lets it reach, and joins the other side if its recall allows that. The messages of its lost home still reach the first quorum.
func (s twinSetting) playRestore(t testing.TB, seed uint64) *twinNetwork {
	random := newRandom(seed, 0)
	w := newTwinNetwork(t, s.describe(seed), s.dishonest, seed)
	n := s.thresholds.Parties
	sides := make([]int, len(w.replicas))
	for i, r := range w.replicas {
		if i >= n || i >= s.thresholds.Quorum()-s.dishonest && !r.dishonest {
			sides[i] = 1
		}
	}

	links := w.drawLinks(random, sides)
	w.hideFirstHospital(random, links, sides)
	w.run(1+random.IntN(60), func(from, to int) cut { return links[from][to] })

	restored := w.replicas[0]
	forgotten := restored.sent
	asksAll := random.chance(0.5)
	recall := w.recallFrom(func(i int) bool { return asksAll || sides[i] == 1 })
	waits := !recall.IsComplete(protocol.Set{})
	if waits || recall.SitsOut() || len(recall.Own()) > 0 {
		w.loseLog(restored)
		restored.sitsOut = !waits
	} else {
		w.loseLogUnawares(restored)
	}

	sides[0] = 1
	for i, r := range w.replicas {
		for _, m := range forgotten {
			if sides[i] == 0 && (m.For() == 0 || m.For() == r.cfg.Self) {
				w.step(r, protocol.Received{Message: m})
			}
		}
	}
	w.run(100, func(from, to int) cut {
		if sides[from] != sides[to] || waits && (from == 0 || to == 0) {
			return severed
		}
		return intact
	})
	return w
}

// hideFirstHospital keeps the messages of hospital 1 from the other side, from all honest hospitals, or from nobody.
func (w *twinNetwork) hideFirstHospital(random *random, links [][]cut, sides []int) {
	extent := random.IntN(3)
	for to, r := range w.replicas {
		if extent > 0 && sides[to] == 1 || extent > 1 && !r.dishonest {
			links[0][to] = severed
		}
	}
}

// recallFrom runs the recall of hospital 1 with the honest replicas that it reaches, and with the dishonest, which show nothing.
func (w *twinNetwork) recallFrom(reaches func(replica int) bool) *pacing.Recall {
	recall := pacing.NewRecall(1, w.d.Round, w.d.Thresholds, w.d.Deadlines)
	for i, peer := range w.replicas {
		if i == 0 || !reaches(i) {
			continue
		}
		if !peer.dishonest {
			for _, m := range peer.round.Posts() {
				recall.Collect(peer.cfg.Self, m)
			}
		}
		recall.Answer(peer.cfg.Self, w.d.Round, w.d.Round)
	}
	return recall
}

// sumsOfStep plays a schedule, and returns how many sums of its step the dishonest members can open.
func (s twinSetting) sumsOfStep(t *testing.T, seed uint64, withRestore bool) int {
	if !withRestore {
		e := s.play(t, seed).exposure()
		if e.repeated {
			return len(e.sums) + 1
		}
		return len(e.sums)
	}

	w := s.playRestore(t, seed)
	sums := len(w.exposure().sums)
	if sums == 1 {
		sums += len(w.retry(seed))
	}
	return sums
}

// expectCoalition fails unless it takes exactly that many members to open a second sum.
func (s twinSetting) expectCoalition(t *testing.T, coalition int, withRestore bool) {
	s.dishonest = coalition - 1
	runs := 0
	opened := 0
	for seed := range long.Search(t, 12) {
		sums := s.sumsOfStep(t, seed, withRestore)
		if sums > 1 {
			t.Errorf("%v, seed %d: %d sums can be opened", s, seed, sums)
		}
		runs++
		opened += sums
	}

	s.dishonest = coalition
	for seed := range uint64(500) {
		if s.sumsOfStep(t, seed, withRestore) > 1 {
			t.Logf("%d of %d schedules open a sum; one member more opens a second with seed %d", opened, runs, seed)
			return
		}
	}
	t.Errorf("%v: no schedule opens a second sum", s)
}

func TestTwinsNeedTheCoalitionThatAProposalStates(t *testing.T) {
	long.SkipIfShort(t)

	takes := long.Some(t, 5)
	for _, c := range []struct{ n, colluders int }{{4, 1}, {5, 2}, {6, 1}, {7, 2}, {8, 3}, {9, 4}, {10, 3}, {16, 5}} {
		for _, variant := range append([]string{packedShamir}, twinSchemes...) {
			s, coalition := proposed(t, c.n, c.colluders, variant)
			if coalition != c.colluders+1 {
				t.Errorf("%v: the texts give a coalition of %d, want %d", s, coalition, c.colluders+1)
			}
			if variant == packedShamir && s.packing == 1 || c.n > 8 && !long.Run() {
				continue
			}

			for _, withRestore := range []bool{false, true} {
				if takes() {
					t.Run(fmt.Sprintf("n=%d/%s/restore=%v", c.n, variant, withRestore), func(t *testing.T) {
						t.Parallel()
						s.expectCoalition(t, coalition, withRestore)
					})
				}
			}
		}
	}
}

// The safe quorum of five has the size of the strict one, so the search above holds only because of the rules for a restore.
func TestARestoreCostsTheSafeQuorumOfFiveOneMember(t *testing.T) {
	twinSetting{thresholds: majorityOf(5).WithSafeQuorum(), scheme: protocol.SchemeShamir}.expectCoalition(t, 2, true)
}
