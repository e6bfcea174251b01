package protocol

import (
	"testing"

	"consilium/internal/test/require"
)

// lockedOn lets hospital 1 precommit the good proposal in view 0, and returns another acceptable one.
func lockedOn(t *testing.T) (w *world, r *Round, other proposalPayload) {
	t.Helper()
	w, r, good := atAgreement(t)
	id := good.Choice.id(r.hash)
	w.deliver(1, w.message(2, Slot{Phase: Agree}, good.encode()), w.vote(2, 0, stepPrevote, id), w.vote(3, 0, stepPrevote, id))
	if v := voted(r, 0, stepPrecommit); v == nil || *v != id {
		t.Fatal("hospital 1 did not precommit: the test shows nothing")
	}
	other = good
	other.Choice.Included = good.Choice.Included[:3]
	if !r.agreement.justified(other) {
		t.Fatal("the other proposal is not acceptable: the test shows nothing")
	}
	return w, r, other
}

// TestLockHolds checks L22: a locked hospital does not prevote another value in a later view. That also holds after a restart,
// when only its own vote proves its lock.
func TestLockHolds(t *testing.T) {
	w, r, other := lockedOn(t)
	again, err := Restore(testConfig(1, w.d), r.scheme, w.saved[1])
	require.NoError(t, err)
	for name, locked := range map[string]*Round{"running": r, "restored": again} {
		w.rounds[1] = locked
		w.deliver(1, w.message(3, Slot{Phase: Agree, View: 1}, other.encode()))
		if v := voted(locked, 1, stepPrevote); v == nil || *v != (Hash{}) {
			t.Errorf("%s: prevote %v for another value than the locked one", name, v)
		}
	}
}

// TestValidViewNeedsItsPrevotes checks L28: a proposal that refers to an earlier view needs the quorum of prevotes there.
// With that quorum it releases a lock of that view or an earlier one.
func TestValidViewNeedsItsPrevotes(t *testing.T) {
	w, r, other := lockedOn(t)
	id := other.Choice.id(r.hash)
	other.ValidView = 2
	w.deliver(1, w.message(4, Slot{Phase: Agree, View: 2}, other.encode()))
	if v := voted(r, 2, stepPrevote); v != nil {
		t.Fatalf("prevote %v before the prevotes that the proposal leans on", *v)
	}
	w.deliver(1, w.vote(2, 1, stepPrevote, id), w.vote(3, 1, stepPrevote, id))
	if v := voted(r, 2, stepPrevote); v != nil {
		t.Fatalf("prevote %v with fewer than a quorum of them", *v)
	}
	w.deliver(1, w.vote(4, 1, stepPrevote, id))
	if v := voted(r, 2, stepPrevote); v == nil || *v != id {
		t.Fatalf("prevote %v with all of them", v)
	}
}

func TestValidViewMustPrecedeTheView(t *testing.T) {
	w, _, good := atAgreement(t)
	good.ValidView = 1
	refused(t, w.step(1, Received{w.message(2, Slot{Phase: Agree}, good.encode())}), 2, true, "cites valid view 0")
}

// TestOpeningsOfAnotherSetDoNotCount: an opening counts only for its own set.
func TestOpeningsOfAnotherSetDoNotCount(t *testing.T) {
	w := newWorld(t, 4)
	w.run(Combine)
	r := w.rounds[1]
	counts := func() bool {
		return r.usableOpeners().Has(2)
	}
	if !counts() {
		t.Fatal("the opening of hospital 2 is not here: the test shows nothing")
	}
	r.peers[2].opening.payload.Set = Hash{9}
	if counts() || r.openers().Has(2) {
		t.Fatal("it counts")
	}
}
