package protocol

import (
	"slices"
	"testing"

	"consilium/internal/test/require"
)

// expectingWorld returns a world in which all hospitals expect the first so many of them.
func expectingWorld(t *testing.T, d Description, members int) *world {
	w := newWorldOf(t, d)
	w.expected = AllOf(members)
	w.train()
	return w
}

// pledgeAsReleased turns a hospital's first attestation into the pledge that release 0.6.0 would have sent, if it would, and restarts the
// hospital on that log. It returns the effects up to the pledge.
func (w *world) pledgeAsReleased(p Party, e Effects) Effects {
	r := w.rounds[p]
	isFirst := func(m Message) bool {
		return m.From == p && (m.Slot == w.d.attestSlot(Attest) || m.Slot == w.d.attestSlot(Agree))
	}
	at := slices.IndexFunc(e.Save, func(rec Record) bool { return rec.Message != nil && isFirst(*rec.Message) })
	if at < 0 || r.described != w.expected || w.expected == r.all || !w.d.allowsPledges() {
		return e
	}
	first := *e.Save[at].Message
	if r.attestsOf(first.Slot.Phase).own().set != w.expected {
		return e
	}

	first.Slot.View = pledgeView
	pledge := w.message(p, first.Slot, first.Payload)
	e.Save = append(e.Save[:at], Record{Message: &pledge})
	e.Send = append(e.Send[:slices.IndexFunc(e.Send, isFirst)], pledge)

	var err error
	w.rounds[p], err = Restore(r.cfg, r.scheme, slices.Concat(w.saved[p], e.Save))
	require.NoError(w.t, err)
	return e
}

func TestNoRoundPledges(t *testing.T) {
	w := newWorld(t, 4)
	for _, r := range w.rounds[1:] {
		r.cfg.Expected = AllOf(3)
	}
	w.train()
	w.among(AllOf(3), 25, nil)

	w.haveSum(AllOf(3), AllOf(3))
	if pledges := w.rounds[1].attests.pledges; len(pledges) > 0 {
		t.Errorf("got the pledges %v, want none", pledges)
	}
}

// among plays some ticks in which only these hospitals are online. In each tick they get all that they lack from each other, unless lost
// holds for it.
func (w *world) among(online Set, ticks int, lost func(to Party, m Message) bool) {
	w.t.Helper()
	for range ticks {
		for to := range online.members {
			require.NoError(w.t, w.step(to, Ticked{Absent: w.rounds[to].all.Minus(online)}))
			for _, m := range slices.Clone(w.sent) {
				arrives := online.Has(m.From) && (m.For() == 0 || m.For() == to) && (lost == nil || !lost(to, m))
				if arrives && !w.rounds[to].hasMessage(&m) {
					require.NoError(w.t, w.step(to, Received{m}))
				}
			}
		}
	}
}

// haveSum checks that some hospitals have the sum of a set.
func (w *world) haveSum(hospitals, included Set) {
	w.t.Helper()
	for p := range hospitals.members {
		if o := w.rounds[p].Outcome(); o == nil || o.Sum == nil || NewSet(o.Included...) != included {
			w.t.Fatalf("hospital %d has the outcome %+v in %+v, want the sum of %v", p, o, w.rounds[p].Status(), included)
		}
	}
}

func (w *world) anyVote() bool {
	return slices.ContainsFunc(w.rounds[1:], func(r *Round) bool { return r.agreement.started || r.dealAgreement().started })
}

// silenceOf loses all that a hospital sends from its attestation on.
func silenceOf(silent Party) func(Party, Message) bool {
	return func(_ Party, m Message) bool { return m.From == silent && m.Slot.Phase >= Attest }
}

// attestationOf lists made-up deals of a set.
func attestationOf(set Set) (p attestPayload) {
	for member := range set.members {
		p.Held = append(p.Held, partyHash{member, Hash{1}})
	}
	return p
}

func pledgingDescriptions(n int) []Description {
	return []Description{testDescription(n), maskedDescription(n, 0, 2, 64)}
}

func TestExpectedSetNeedsNoVote(t *testing.T) {
	for _, d := range pledgingDescriptions(4) {
		w := expectingWorld(t, d, 3)
		w.among(AllOf(3), 12, nil)
		w.haveSum(AllOf(3), AllOf(3))
		if w.anyVote() {
			t.Errorf("%s: the expected hospitals have voted", d.Scheme)
		}

		w.among(AllOf(4), 12, nil) // the outsider follows by the pledges
		w.haveSum(AllOf(4), AllOf(3))
	}
}

func TestRoundsThatAllowNoPledgesVote(t *testing.T) {
	paillier := testDescription(4)
	paillier.Scheme = SchemePaillier
	packed := testDescription(8)
	packed.Packing = 2

	sliced := maskedDescription(4, 0, 2, 64)
	sliced.Sliced = true
	if sliced.allowsPledges() {
		t.Error("a sliced round allows pledges")
	}

	for _, d := range []Description{paillier, packed, testDescription(5), maskedDescription(4, 1, 2, 64)} {
		members := d.Thresholds.Parties - 1
		w := expectingWorld(t, d, members)
		w.among(AllOf(members), 25, nil)
		w.haveSum(AllOf(members), AllOf(members))
		if !w.anyVote() {
			t.Errorf("%s with %+v and packing %d: nobody has voted", d.Scheme, d.Thresholds, d.Packing)
		}
	}
}

// Only hospital 1 hears of the outsider before it attests. The others have pledged by then.
func TestReturningOutsiderReleasesThePledgers(t *testing.T) {
	for _, d := range pledgingDescriptions(4) {
		w := expectingWorld(t, d, 3)
		require.NoError(t, w.step(1, Received{w.rounds[4].peers[4].posts[Slot{Phase: Describe}.key()].message}))
		w.among(AllOf(3), 4, func(_ Party, m Message) bool { return m.Slot.Phase >= Attest })
		if w.rounds[1].attests.lockingPledge() != nil || w.rounds[2].attests.lockingPledge() == nil {
			t.Fatalf("%s: want a pledge of hospital 2, and none of hospital 1", d.Scheme)
		}

		w.among(AllOf(4), 100, nil)
		w.haveSum(AllOf(4), AllOf(4))
	}
}

// Hospital 5 receives all pledges and opens, but its own is lost with it. The outsider returns, deals, and complains of hospital 5.
// Hospital 1 restarts, and no longer knows what it expected.
func TestLockedMembersVoteForTheSetThatADropoutHasOpened(t *testing.T) {
	for round := range uint64(6) { // every hospital leads the first view once
		d := testDescription(6)
		d.Round = round
		w := expectingWorld(t, d, 5)
		w.among(AllOf(5), 5, silenceOf(5))
		if !w.rounds[5].hasPosted(Slot{Phase: Open}) {
			t.Fatal("hospital 5 has not opened: the test shows nothing")
		}

		var err error
		w.rounds[1], err = Restore(testConfig(1, d), w.rounds[1].scheme, w.saved[1])
		require.NoError(t, err)
		survivors := NewSet(1, 2, 3, 4, 6)
		w.among(survivors, 100, nil)
		w.haveSum(survivors, AllOf(5))
	}
}

// A bare quorum has pledged, except for one that may have opened. The outsider lacks that one's shares, so the round needs its return.
func TestLockedMembersNameWhomTheyAwait(t *testing.T) {
	for _, d := range pledgingDescriptions(4) {
		w := expectingWorld(t, d, 3)
		w.among(AllOf(3), 5, silenceOf(3))
		w.among(NewSet(1, 2, 4), 80, nil)
		for _, p := range []Party{1, 4} {
			if s := w.rounds[p].Status(); !slices.Equal(s.Waiting, []Party{3}) || s.Needed != 1 {
				t.Errorf("%s: hospital %d has the status %+v, want a wait for hospital 3", d.Scheme, p, s)
			}
		}

		w.among(AllOf(4), 20, nil)
		w.haveSum(AllOf(4), AllOf(3))
	}
}

// A vote has the same wait, for a member that falls silent after its prevote.
func TestVotersAwaitAHolderToo(t *testing.T) {
	w := expectingWorld(t, testDescription(4), 0)
	afterPrevote := func(_ Party, m Message) bool {
		return m.From == 3 && m.Slot.key() > Slot{Phase: Agree, Step: stepPrevote}.key()
	}
	w.among(AllOf(3), 20, afterPrevote)
	w.among(AllOf(4), 100, func(to Party, m Message) bool { return to == 3 || afterPrevote(to, m) }) // its earlier messages are relayed
	if r := w.rounds[1]; r.Outcome() != nil || r.Certified() != AllOf(3) {
		t.Errorf("hospital 1 has the outcome %+v and the set %v, want it to wait with {1 2 3}", r.Outcome(), r.Certified())
	}
}

// Hospital 3 does not consent to a sum without hospital 4, and so has nothing to attest.
func TestMemberThatRefusesTheSetReleasesThePledgers(t *testing.T) {
	for _, d := range pledgingDescriptions(4) {
		d.Deadlines.Stall = 30
		w := newWorldOf(t, d)
		w.expected = AllOf(3)
		w.rounds[3].cfg.Admits = func(s Set) bool { return s.Has(4) }
		w.train()
		w.among(AllOf(3), 200, nil)

		for _, r := range w.rounds[1:4] {
			if o := r.Outcome(); o == nil || o.Unopened == "" {
				t.Errorf("%s: hospital %d has the outcome %+v, want an end without a set", d.Scheme, r.cfg.Self, o)
			}
		}
	}
}

// A later attestation leaves the lock as it is, whatever it lists, since a pledge has come before it.
func TestWhatReleasesAPledge(t *testing.T) {
	for name, c := range map[string]struct {
		view     uint32
		set      Set
		releases bool
	}{
		"the same pledge":          {pledgeView, AllOf(4), false},
		"a later attestation":      {pledgeView + 1, NewSet(2, 5), false},
		"another pledge":           {pledgeView, NewSet(2, 3, 4, 5), true},
		"the set without a pledge": {0, AllOf(4), true},
	} {
		w := newWorld(t, 6)
		r := w.rounds[1]
		require.NoError(t, r.broadcast(Slot{Phase: Attest, View: pledgeView}, attestationOf(AllOf(4)).encode()))
		require.NoError(t, w.step(1, Received{w.message(2, Slot{Phase: Attest, View: c.view}, attestationOf(c.set).encode())}))
		if released := r.attests.lockingPledge() == nil; released != c.releases {
			t.Errorf("%s releases the lock: %v, want %v", name, released, c.releases)
		}
	}
}

// The round needs every deal, and the last dealer dies with half of its boxes. Those who hold its deal are locked until the others attest.
func TestRoundEndsWhenTooFewHoldAnIndispensableDeal(t *testing.T) {
	for _, c := range []struct{ parties, members int }{{4, 4}, {6, 5}} {
		d := testDescription(c.parties)
		d.Smallest = uint32(c.members)
		d.Deadlines.Stall = 30
		w := expectingWorld(t, d, c.members)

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

func TestMalformedPledgesAreRefused(t *testing.T) {
	for _, c := range []struct {
		parties int
		set     Set
		why     string
	}{
		{4, NewSet(1, 2), "too small"},
		{4, NewSet(1, 3, 4), "lacks the sender"},
		{5, NewSet(1, 2, 3, 4), "at most 69"},
	} {
		w := newWorld(t, c.parties)
		pledge := w.message(2, Slot{Phase: Attest, View: pledgeView}, attestationOf(c.set).encode())
		refused(t, w.step(1, Received{pledge}), 2, true, c.why)
	}
}

func TestWrongOpeningIsProvedByAPledge(t *testing.T) {
	const liar = 2
	w := expectingWorld(t, maskedDescription(4, 0, 2, 64), 3)
	w.among(AllOf(3), 12, func(_ Party, m Message) bool { return m.From == liar && m.Slot.Phase >= Open })

	r := w.rounds[1]
	stolen := r.peers[3].posts[Slot{Phase: Open}.key()].message.Payload
	_ = w.step(1, Received{w.message(liar, Slot{Phase: Open}, stolen)})
	if len(r.Evidence()) != 1 || r.Evidence()[0].Kind != WrongOpening {
		t.Fatalf("the evidence is %+v, want a wrong opening", r.Evidence())
	}
	require.NoError(t, r.Evidence()[0].Verify(testSigner{1}.Verify, testSealer{}, r.scheme))
}
