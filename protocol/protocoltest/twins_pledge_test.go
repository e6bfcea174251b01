package protocoltest

import (
	"fmt"
	"slices"
	"testing"

	"consilium/internal/test/long"
	"consilium/protocol"
)

// pledgeSetting varies the scheme, the size of the federation and the number of outsiders with the seed.
func pledgeSetting(seed uint64, dishonest int) twinSetting {
	t := majorityOf(4 + int(seed/2%4)).WithSafeQuorum()
	return twinSetting{
		thresholds: t,
		scheme:     twinSchemes[seed%2],
		dishonest:  dishonest,
		outsiders:  1 + int(seed/8)%t.Dropouts,
	}
}

// openedSets counts the sets of which some honest hospital has made an opening.
func (w *twinNetwork) openedSets() int {
	var ids []protocol.Hash
	for _, r := range w.honest() {
		for _, set := range r.revealed.opened {
			if !slices.Contains(ids, set.ID) {
				ids = append(ids, set.ID)
			}
		}
	}
	return len(ids)
}

// A member that pledges to some and declines to others can have openings of two sets made, but gets enough of only one.
func TestOneDishonestPledgerOpensNoSecondSum(t *testing.T) {
	t.Parallel()
	splits := 0
	for seed := range long.Seeds(t, 64, 5000) {
		s := pledgeSetting(seed, 1)
		w := s.play(t, seed)
		label := fmt.Sprintf("%v, seed %d", s, seed)
		w.checkHonestSums(label)

		if e := w.exposure(); len(e.sums) > 1 || e.readsUpdate() || e.repeated {
			t.Errorf("%s: the sums of %v can be opened; the step is repeated: %v", label, e.sums, e.repeated)
		}
		if w.openedSets() > 1 {
			splits++
		}
	}

	t.Logf("%d schedules have openings of two sets", splits)
	if splits == 0 && !long.IsFresh() { // one in twenty does
		t.Error("no schedule gets as far as two sets")
	}
}

func TestHonestPledgersOpenOneSetAndEndTheRound(t *testing.T) {
	t.Parallel()
	for seed := range long.Seeds(t, 32, 5000) {
		s := pledgeSetting(seed, 0)
		w := s.play(t, seed)
		label := fmt.Sprintf("%v, seed %d", s, seed)
		w.checkHonestSums(label)

		if sets := w.openedSets(); sets > 1 {
			t.Errorf("%s: there are openings of %d sets, want one", label, sets)
		}
		for _, r := range w.replicas {
			if r.round.Outcome() == nil {
				t.Errorf("%s: hospital %d has no outcome in %+v", label, r.cfg.Self, r.round.Status())
			}
		}
	}
}
