package protocol

import (
	"slices"
	"testing"

	"consilium/internal/test/require"
)

// TestStalledRoundEndsUnopened: too few deals arrive, and the deadline passes. A quorum then agrees that there is no set, and no
// hospital can open one later.
func TestStalledRoundEndsUnopened(t *testing.T) {
	d := testDescription(4)
	d.Deadlines.Stall = 30
	w := newWorldOf(t, d)
	w.train()
	lost := func(_ Party, m *Message) bool { return m.From <= 2 || m.Slot.Phase != Deal }
	w.until(20, lost)
	if w.rounds[1].agreement.started {
		t.Fatal("it ends before its deadline")
	}
	w.until(60, lost)
	for p := 1; p <= 4; p++ {
		if o := w.rounds[p].Outcome(); o == nil || o.Unopened == "" || o.Sum != nil || w.rounds[p].hasPosted(Slot{Phase: Open}) {
			t.Fatalf("hospital %d: %+v", p, o)
		}
	}
	if got, want := w.rounds[1].Outcome().Unopened, "fewer than 3 hospitals' updates arrived in time"; got != want {
		t.Errorf("people read %q, want %q", got, want)
	}
}

// TestNoEmptyChoiceWhileASetIsPossible: if a set is possible, no hospital votes to end the round. Neither a leader's proposal nor the
// time changes that.
func TestNoEmptyChoiceWhileASetIsPossible(t *testing.T) {
	d := testDescription(4)
	d.Deadlines.Stall = 1
	d.Scheme = SchemePaillier // it always votes
	w := newWorldOf(t, d)
	w.run(Agree)
	r := w.rounds[1]
	r.tick = 1000
	end := w.message(r.agreement.leader(0), Slot{Phase: Agree}, proposalPayload{}.encode())
	w.sent = nil
	require.NoError(t, w.step(1, Received{end}))
	if v := voted(r, 0, stepPrevote); v == nil || *v != (Hash{}) {
		t.Fatalf("it votes %v for the end", v)
	}
	if named := r.Evidence(); len(named) > 0 {
		t.Fatalf("an honest leader that holds less is named: %+v", named)
	}
	padded := proposalPayload{Roots: []partyHash{{Party: 1}}}
	if r.agreement.justified(padded) || !r.agreement.justified(proposalPayload{}) {
		t.Fatal("the end of a round has two encodings")
	}
}

// TestAbortNeedsInconsistentOpenings: a hospital posts an abort only if all available openings are here and do not give the
// sum. A result and an abort share one slot, and offline hospitals are waited for.
func TestAbortNeedsInconsistentOpenings(t *testing.T) {
	w := liarWorld(t)
	w.d.Deadlines.Stall = 0
	for _, c := range []struct {
		stall    uint32
		openings int
		tick     uint64
		gives    bool
	}{{0, 6, 100, false}, {30, 5, 29, false}, {30, 4, 100, false}, {30, 5, 31, true}} {
		w := liarWorld(t)
		w.run(Agree)
		r := w.rounds[1]
		r.cfg.Description.Deadlines.Stall = c.stall
		require.NoError(t, r.abortIfStalled(c.openings))
		r.tick += c.tick
		require.NoError(t, r.abortIfStalled(c.openings))
		if r.hasPosted(Slot{Phase: Combine}) != c.gives {
			t.Errorf("%+v", c)
		}
	}
}

// TestRoundWithoutUpdatesEnds: if too many hospitals have no update for a sum, the round ends at once, the same at all. No
// deadline has to pass.
func TestRoundWithoutUpdatesEnds(t *testing.T) {
	for _, d := range []Description{testDescription(4), maskedDescription(4, 0, 2, 64)} {
		w := newWorldOf(t, d)
		for p := Party(1); p <= 4; p++ {
			update := Vector{1, 2}
			if p > 2 {
				update = nil
			}
			require.NoError(t, w.step(p, Trained{update}))
		}
		w.until(5, nil)
		for p := 1; p <= 4; p++ {
			if o := w.rounds[p].Outcome(); o == nil || o.Unopened == "" || NewSet(o.Idle...) != NewSet(3, 4) || o.Sum != nil {
				t.Errorf("%s, hospital %d: %+v", d.Scheme, p, o)
			}
		}
	}
}

// TestMissingHospitalIsNotAnAbstainer: a missing hospital may have an update. So the round waits for it, and the status names it.
func TestMissingHospitalIsNotAnAbstainer(t *testing.T) {
	w := newWorld(t, 4)
	for p, update := range []Vector{{1, 1}, {2, 2}, nil} {
		require.NoError(t, w.step(Party(p+1), Trained{update}))
	}
	w.until(50, nil)
	if s := w.rounds[1].Status(); s.Phase != Commit || NewSet(s.Waiting...) != NewSet(4) || s.Needed != 1 {
		t.Errorf("%+v", s)
	}
}

// TestClaimedAbstentionsEndNoRound: a leader's claim that others have no update does not end a round.
func TestClaimedAbstentionsEndNoRound(t *testing.T) {
	w := newWorld(t, 4)
	w.run(Agree)
	r := w.rounds[1]
	for _, idle := range []Set{NewSet(2), NewSet(2, 3), AllOf(4)} {
		p := proposalPayload{Choice: choice{Holders: idle}}
		if possible := 4-idle.Len() < r.minSet; r.agreement.justified(p) != possible {
			t.Errorf("%v: a reason to end the round is %v", idle, !possible)
		}
		if !r.agreement.objectsTo(p.Choice) {
			t.Errorf("%v: it would end the round", idle)
		}
	}
}

// TestViewsStopAtTheLimit: where no liars are tolerated, one hospital can pull all others into its view, even the
// last possible one. That may stop the round, but must not stop a node.
func TestViewsStopAtTheLimit(t *testing.T) {
	d := testDescription(4)
	liar := d.leader(maxView)
	w := newWorldOf(t, d)
	w.train()
	w.sent = append(w.sent, w.message(liar, Slot{Phase: Agree, View: maxView, Step: stepPrevote}, votePayload{}.encode()))
	w.until(1000, func(_ Party, m *Message) bool { // it fails if a hospital cannot continue
		return m.From != liar || m.Slot.Phase < Agree || m.Slot.View == maxView
	})
	if view := w.rounds[1+liar%4].agreement.view; view != maxView {
		t.Errorf("the test shows nothing: view %d", view)
	}
}

// Hospital 3 may have been repaired long before hospital 4 returns without an update.
func TestAnOldAbstentionCannotEndTheStudy(t *testing.T) {
	for round := range uint64(4) { // every hospital leads the first view once
		d := testDescription(4)
		d.Round = round
		w := newWorldOf(t, d)
		for i, update := range []Vector{{1, 2}, {3, 4}, nil, nil} {
			require.NoError(t, w.step(Party(i+1), Trained{Update: update}))
		}

		w.among(AllOf(3), 20, nil)
		if got := w.rounds[1].Status().Abstained; got != NewSet(3) {
			t.Errorf("the status names the abstainers %v, want {3}", got)
		}
		w.among(AllOf(4), 60, nil)
		if o := w.rounds[1].Outcome(); o == nil || len(o.Idle) > 0 {
			t.Errorf("round %d has the outcome %+v, want one that blames nobody", round, o)
		}
	}
}

// A bare quorum votes, and one of them falls silent after its prevote. The outsider lacks its shares, so the round needs its return.
func TestVotersAwaitAHolder(t *testing.T) {
	w := newWorld(t, 4)
	w.train()
	afterPrevote := func(_ Party, m Message) bool {
		return m.From == 3 && m.Slot.key() > Slot{Phase: Agree, Step: stepPrevote}.key()
	}
	w.among(AllOf(3), 20, afterPrevote)
	w.among(AllOf(4), 100, func(to Party, m Message) bool { return to == 3 || afterPrevote(to, m) }) // its earlier messages are relayed
	if r := w.rounds[1]; r.Outcome() != nil || r.Certified() != AllOf(3) {
		t.Errorf("hospital 1 has the outcome %+v and the set %v, want it to wait with {1 2 3}", r.Outcome(), r.Certified())
	}
}

// The round needs every deal, and the last dealer dies with half of its boxes. Those who hold its deal are locked until the others attest.
func TestRoundEndsWhenTooFewHoldAnIndispensableDeal(t *testing.T) {
	for _, c := range []struct{ parties, members int }{{4, 4}, {6, 5}} {
		d := testDescription(c.parties)
		d.Smallest = uint32(c.members)
		d.Deadlines.Stall = 30
		w := newWorldOf(t, d)
		w.train()

		dropout := Party(c.members)
		w.among(AllOf(c.members), 5, func(to Party, m Message) bool {
			return m.From == dropout && (m.For() > dropout/2 || m.Slot.Phase >= Attest || m.Slot.View > 0)
		})
		w.sent = slices.DeleteFunc(w.sent, func(m Message) bool { return m.From == dropout })
		w.among(AllOf(c.members-1), 200, nil)

		for _, r := range w.rounds[1:dropout] {
			if o := r.Outcome(); o == nil || o.Unopened == "" {
				t.Errorf("%+v: hospital %d has the outcome %+v in %+v, want an end without a set", c, r.cfg.Self, o, r.Status())
			}
		}
	}
}
