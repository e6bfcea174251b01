package protocoltest

import (
	"fmt"
	"testing"

	"consilium/protocol"
)

// playReplacement runs a round in which a bare quorum begins without the others. Its last member deals, and nothing that it sends
// afterwards arrives, although it still hears the rest. Then the others return.
func (s twinSetting) playReplacement(t testing.TB, round uint64) (w *twinNetwork, silent int) {
	w = newTwinNetwork(t, s.describe(round), 0, round)
	silent = s.thresholds.Quorum() - 1

	w.run(2, func(from, to int) cut {
		switch {
		case from > silent || to > silent:
			return severed
		case from == silent:
			return cut{phase: protocol.Attest}
		}
		return intact
	})
	w.run(300, func(from, to int) cut {
		if from == silent || to == silent {
			return severed
		}
		return intact
	})
	return w, silent
}

// The quorum is not the expected set. If it were, the silent member could have opened it, and the others would await its return.
func TestReturningHospitalsReplaceADealerThatFellSilentBeforeAttesting(t *testing.T) {
	for _, name := range []string{protocol.SchemeShamir, protocol.SchemeMasked} {
		for n := 4; n <= 7; n++ {
			s := twinSetting{thresholds: majorityOf(n).WithSafeQuorum(), scheme: name}
			for round := range uint64(n) { // every hospital leads the first view once
				w, silent := s.playReplacement(t, round)
				label := fmt.Sprintf("%v, round %d", s, round)
				w.checkHonestSums(label)

				for i, r := range w.replicas {
					if o := r.round.Outcome(); i != silent && (o == nil || o.Sum == nil) {
						t.Errorf("%s: hospital %d is in phase %v without a sum", label, r.cfg.Self, r.round.Phase())
					}
				}
				if v := w.replicas[silent].revealed; len(v.opened)+len(v.masked) > 0 {
					t.Errorf("%s: the silent hospital has acted on a set that the others have not certified", label)
				}
			}
		}
	}
}
