package protocoltest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/module"
	"consilium/internal/test/require"
	"consilium/protocol"
)

// checkHonestSums fails unless every honest hospital that has a sum has the right one, over a set that is large enough.
func (w *twinNetwork) checkHonestSums(label string) {
	for _, r := range w.honest() {
		o := r.round.Outcome()
		if o == nil || o.Sum == nil {
			continue
		}

		want := int64(0)
		for _, p := range o.Included {
			want += twinUpdate(p)
		}
		if o.Sum[0] != want || len(o.Included) < w.d.SmallestSet() {
			w.t.Errorf("%s: hospital %d has the sum %d of %v", label, r.cfg.Self, o.Sum[0], o.Included)
		}
	}
}

// searchInVain plays schedules, each under the next of the schemes, and fails if the dishonest members gain more than one sum.
func (s twinSetting) searchInVain(t *testing.T, schemes []string, count int) {
	runs := 0
	opened := 0
	for seed := range long.Search(t, count) {
		s.scheme = schemes[seed%uint64(len(schemes))]
		w := s.play(t, seed)
		label := fmt.Sprintf("%v, seed %d", s, seed)
		w.checkHonestSums(label)

		e := w.exposure()
		if len(e.sums) > 1 || e.readsUpdate() || e.repeated {
			t.Errorf("%s: the sums of %v can be opened; the step is repeated: %v", label, e.sums, e.repeated)
		}
		runs++
		opened += len(e.sums)
	}

	t.Logf("%d of %d schedules open a sum", opened, runs)
	if opened == 0 {
		t.Error("no schedule gets as far as a sum")
	}
}

// Among three the quorum is the majority, and the only possible set protects them.
func TestOneDishonestMemberOpensNoSecondSum(t *testing.T) {
	for n := 3; n <= 7; n++ {
		t.Run(fmt.Sprint("n = ", n), func(t *testing.T) {
			t.Parallel()
			twinSetting{thresholds: majorityOf(n).WithSafeQuorum(), dishonest: 1}.searchInVain(t, twinSchemes, 32)
		})
	}
}

// Two safe quorums of an odd number share three members.
func TestTwoDishonestMembersAmongAnOddNumberOpenNoSecondSum(t *testing.T) {
	for _, n := range []int{5, 7} {
		t.Run(fmt.Sprint("n = ", n), func(t *testing.T) {
			t.Parallel()
			twinSetting{thresholds: majorityOf(n).WithSafeQuorum(), dishonest: 2}.searchInVain(t, twinSchemes, 24)
		})
	}
}

// With the fast path, seed 15 yields three shares of a sum among seven, and has the step repeated.
func TestOneDishonestMemberGetsNoPackedSharesOfASecondSum(t *testing.T) {
	for _, n := range []int{7, 8} {
		t.Run(fmt.Sprint("n = ", n), func(t *testing.T) {
			t.Parallel()
			s := twinSetting{thresholds: majorityOf(n).WithSafeQuorum(), packing: 3, dishonest: 1}
			s.thresholds.SafeQuorum = true
			s.searchInVain(t, []string{protocol.SchemeShamir}, 16)
		})
	}
}

// finds reports whether one of the first schedules shows a fault.
func (s twinSetting) finds(t *testing.T, fault func(exposure) bool) bool {
	for seed := range uint64(400) {
		if fault(s.play(t, seed).exposure()) {
			return true
		}
	}
	return false
}

// The searches above prove something only if the same schedules break the majority.
func TestOneDishonestMemberBreaksTheMajorityOfFive(t *testing.T) {
	t.Parallel()
	for _, name := range twinSchemes {
		s := twinSetting{thresholds: majorityOf(5), scheme: name, dishonest: 1}
		if !s.finds(t, exposure.readsUpdate) {
			t.Errorf("%v: no schedule reveals an update", s)
		}
		if !s.finds(t, func(e exposure) bool { return e.repeated }) {
			t.Errorf("%v: no schedule has an opened step repeated", s)
		}
	}
}

// The search finds an attack by each coalition in SECURITY.md. The tests above find none by one member fewer.
func TestSecurityPageStatesTheCoalitionsThatTwinsFind(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile(filepath.Join(module.Root(t), "SECURITY.md"))
	require.NoError(t, err)

	takes := long.Some(t, 7)
	for _, quorum := range []string{"majority", "safe quorum"} {
		_, row, _ := strings.Cut(string(page), "| equivocating, "+quorum+" |")
		for i, cell := range strings.Split(row, "|")[:5] { // the first columns are n = 3 to 7
			s := twinSetting{thresholds: majorityOf(3 + i)}
			if quorum != "majority" {
				s.thresholds = s.thresholds.WithSafeQuorum()
			}
			_, err := fmt.Sscan(cell, &s.dishonest)
			require.NoError(t, err)
			if shared := 2*s.thresholds.Quorum() - s.thresholds.Parties; i > 0 && s.dishonest != shared {
				t.Errorf("%v: two quorums share %d members", s, shared)
			}

			for _, s.scheme = range twinSchemes {
				if takes() && !s.finds(t, exposure.readsUpdate) {
					t.Errorf("%v: no schedule reveals an update", s)
				}
			}
		}
	}
}

func TestHonestHospitalsEndTheRoundWhenThePartitionHeals(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()
	for seed := range long.Search(t, 60) {
		s := twinSetting{thresholds: majorityOf(4 + int(seed%3)), scheme: twinSchemes[seed%uint64(len(twinSchemes))]}
		if seed%5 < 2 {
			s.thresholds = s.thresholds.WithSafeQuorum()
		}
		w := s.play(t, seed)
		label := fmt.Sprintf("%v, seed %d", s, seed)
		w.checkHonestSums(label)

		for _, r := range w.replicas {
			if r.round.Outcome() == nil || len(r.sent) > 400 {
				t.Errorf("%s: hospital %d is in phase %v after %d messages", label, r.cfg.Self, r.round.Phase(), len(r.sent))
			}
		}
	}
}
