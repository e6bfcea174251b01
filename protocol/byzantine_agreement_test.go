package protocol

import (
	"slices"
	"testing"

	"consilium/internal/test/require"
)

// TestLockedValueIsProposedAfterARestart: a restart forgets which value was valid (L42), but not its lock. All hospitals restart
// after a quorum has locked. The next leader must still propose the locked value, or no vote would ever succeed again.
func TestLockedValueIsProposedAfterARestart(t *testing.T) {
	b, values := modelBallot(t, Thresholds{Parties: 4, Liars: 1}, 0, 1)
	p := values[0]
	b.viewAt(0).proposals = []*proposalState{p}
	cast(b, 0, stepPrevote, p.id, 4)
	for view := uint32(1); ; view++ {
		b.enterView(view)
		if b.leader(view) != b.r.cfg.Self {
			continue
		}
		require.NoError(t, b.advance())
		proposed := b.viewAt(view).proposals
		if len(proposed) != 1 || proposed[0].id != p.id || proposed[0].payload.ValidView != 1 {
			t.Fatalf("in view %d it proposes %+v", view, proposed)
		}
		return
	}
}

// TestOneByzantineVoteDoesNotStartTheAgreement: a liar's vote must not start the agreement early. Otherwise the set would have only the deals
// that have arrived by then.
func TestOneByzantineVoteDoesNotStartTheAgreement(t *testing.T) {
	b, _ := modelBallot(t, Thresholds{Parties: 4, Liars: 1}, 0, 0)
	b.started = false
	b.highest[2] = 7
	if b.mayStart() {
		t.Fatal("one hospital in view 7 made it begin")
	}
	b.skipAhead()
	if b.view != 0 {
		t.Fatalf("one hospital in view 7 moved it to view %d", b.view)
	}
	b.highest[3] = 2
	if !b.mayStart() {
		t.Fatal("two hospitals, one of them honest, have begun")
	}
	b.skipAhead()
	if b.view != 2 {
		t.Fatalf("it catches up to view %d, no honest hospital need be beyond 2", b.view)
	}
}

// TestConflictingVoteCountsForAKnownProposal: a liar's second vote counts for the value for which others received it. The value must
// be proposed, because a liar could otherwise invent any number of them.
func TestConflictingVoteCountsForAKnownProposal(t *testing.T) {
	b, values := modelBallot(t, Thresholds{Parties: 4, Liars: 1}, 0, 0)
	slot := Slot{Phase: Agree, Step: stepPrevote}
	send := func(value Hash) {
		m := Message{
			Round:       5,
			Description: b.r.hash,
			From:        3,
			Slot:        slot,
			Payload:     value[:],
			Signature:   make([]byte, SignatureSize),
		}
		_ = b.r.receive(m) // it is refused, which another test checks
	}
	send(Hash{1})
	send(values[0].id)
	if same, any := b.viewAt(0).count(stepPrevote, values[0].id); same != 0 || any != 1 {
		t.Fatalf("a vote for what nobody proposed counts: %d of %d", same, any)
	}
	proposal := Message{
		Round:       5,
		Description: b.r.hash,
		From:        b.leader(0),
		Slot:        Slot{Phase: Agree},
		Payload:     values[0].payload.encode(),
		Signature:   make([]byte, SignatureSize),
	}
	if _, err := b.r.Step(Received{proposal}); err != nil {
		t.Fatal(err)
	}
	if same, any := b.viewAt(0).count(stepPrevote, values[0].id); same != 1 || any != 2 { // one vote is this hospital's own
		t.Fatalf("%d of %d votes", same, any)
	}
	for i := range 100 {
		send(Hash{2, byte(i)})
	}
	if len(b.r.peers[3].conflicts) > 2 {
		t.Fatalf("%d second votes are kept", len(b.r.peers[3].conflicts))
	}
	if b.r.convicted != NewSet(2, 3) || len(b.r.evidence) != 2 { // 2 led with a set that it did not justify
		t.Fatalf("liars %v, %d pieces of evidence", b.r.convicted, len(b.r.evidence))
	}
}

// TestConflictingProposalCountsWhenVotedFor: a proposal counts if an honest hospital votes for it, even if its leader sent another one
// here. Otherwise L49 would never find it.
func TestConflictingProposalCountsWhenVotedFor(t *testing.T) {
	b, values := modelBallot(t, Thresholds{Parties: 4, Liars: 1}, 0, 0)
	p := values[1].payload
	cast(b, 0, stepPrecommit, values[1].id, 1)
	if b.needsProposal(0, p) {
		t.Fatal("one hospital, which may be its leader, votes for it")
	}
	cast(b, 0, stepPrecommit, values[1].id, 2)
	if b.needsProposal(0, p) {
		t.Fatal("it has no attestations")
	}
	b.viewAt(0).proposals = []*proposalState{{payload: p, id: values[1].id, checked: true}}
	if b.decide() {
		t.Fatal("decided an unjustified proposal")
	}
}

// TestFreshProposalWithConvictedDealerGetsNoVote: a new proposal with a liar's deal gets no vote if the round does not need that deal.
// Evidence never invalidates a certificate, so a proposal with a quorum of prevotes does get votes.
func TestFreshProposalWithConvictedDealerGetsNoVote(t *testing.T) {
	vote := func(lean uint32, held int) Hash {
		b, values := modelBallot(t, Thresholds{Parties: 5, Liars: 1}, 1, 0)
		p := values[0]
		p.payload.Choice.Included = []partyHash{{Party: 2}}
		p.payload.ValidView = lean
		cast(b, 0, stepPrevote, p.id, 4)
		b.viewAt(1).proposals = []*proposalState{p}
		b.r.convicted = NewSet(2)
		for q := 1; q <= held; q++ {
			b.r.peers[q].deal = &dealState{}
			b.r.setDealStatus(Party(q), dealHeld)
		}
		require.NoError(t, b.prevote(b.viewAt(1)))
		return b.viewAt(1).votesOf(stepPrevote, 1)[0]
	}
	if vote(0, 5) != (Hash{}) {
		t.Error("a fresh set with a liar in it gets a vote")
	}
	if vote(1, 5) == (Hash{}) {
		t.Error("evidence undoes what a quorum prevoted")
	}
	if vote(0, 4) == (Hash{}) {
		t.Error("a round that cannot do without the liar is stalled")
	}
}

// TestOversizedPartsAreNotFetched: a liar cannot make others fetch a part that no deal of the round needs.
func TestOversizedPartsAreNotFetched(t *testing.T) {
	w := newWorld(t, 4)
	w.run(Attest)
	huge := header{Part: Ref{Chunks: 1 << 14, Size: 1 << 30}}
	m := w.message(3, Slot{Phase: Open}, openPayload{Hash{1}, huge}.encode())
	refused(t, w.step(1, Received{m}), 3, true, "the opening has 1073741824 bytes")
}

// TestStorageForOnePeerIsBounded: the others keep only a limited amount of what a hospital signs.
func TestStorageForOnePeerIsBounded(t *testing.T) {
	b, _ := modelBallot(t, Thresholds{Parties: 4, Liars: 1}, 0, 0)
	for view := range uint32(2 * b.r.t.maxPosts()) {
		b.enterView(view) // what is further ahead is not kept
		m := Message{
			Round:       5,
			Description: b.r.hash,
			From:        3,
			Slot:        Slot{Phase: Agree, View: view, Step: stepPrevote},
			Payload:     make([]byte, 32),
			Signature:   make([]byte, SignatureSize),
		}
		_ = b.r.receive(m)
	}
	if held := len(b.r.peers[3].posts); held != b.r.t.maxPosts() {
		t.Fatalf("%d messages of one hospital are kept", held)
	}
}

// TestResultOrAbortNeverBoth: a result and an abort share one slot, so they cannot both be certified.
func TestResultOrAbortNeverBoth(t *testing.T) {
	w := newWorld(t, 4)
	w.run(Done)
	abort := w.message(3, Slot{Phase: Combine}, resultPayload{Reason: "no"}.encode())
	refused(t, w.step(1, Received{abort}), 3, true, "a second message for slot combine")
}

// TestAttestedDealsCount: attestations of f+1 hospitals replace the lists that a dealer kept from this one. Those of f do not,
// because all f may lie.
func TestAttestedDealsCount(t *testing.T) {
	b, _ := modelBallot(t, Thresholds{Parties: 4, Liars: 1}, 0, 0)
	b.r.cfg.Description.Scheme = SchemePaillier
	deal := dealPayload{Nonce: Hash{1}}
	attest := func(p Party) {
		held := attestPayload{Held: []partyHash{{4, deal.Body.root()}}}
		b.r.attests.record(Message{From: p, Slot: Slot{Phase: Attest}}, held)
	}
	attest(3)
	if got := b.r.bindingStatus(4, &dealState{payload: deal}); got != dealPending {
		t.Fatalf("with one attestation: %v", got)
	}
	attest(2)
	if got := b.r.bindingStatus(4, &dealState{payload: deal}); got != dealHeld {
		t.Fatalf("with two attestations: %v", got)
	}
	for p := range Party(3) {
		b.r.tallyList(p+1, listPayload{[]partyHash{{4, Hash{9}}, {200, Hash{9}}}})
	}
	if got := b.r.bindingStatus(4, &dealState{payload: deal}); got != dealInvalid {
		t.Fatalf("with another commitment on a quorum of lists: %v", got)
	}
}

func FuzzEvidence(f *testing.F) {
	d := testDescription(4)
	m := Message{Round: 5, Description: d.Hash(), From: 2, Signature: make([]byte, SignatureSize)}
	e := Evidence{Kind: Equivocation, Liar: 2, Description: d, Messages: []Message{m, m}}
	part := Chunks{{1, 2, 3}}
	ref, err := RefOf(part)
	require.NoError(f, err)
	e.Parts = []Part{{ref, part}}
	encoded, err := e.Encode()
	require.NoError(f, err)
	f.Add(encoded)
	f.Fuzz(func(t *testing.T, data []byte) {
		e, err := DecodeEvidence(data)
		if err != nil {
			return
		}
		again, err := e.Encode()
		if err != nil || !slices.Equal(again, data) {
			t.Fatalf("%x decodes and encodes to %x, %v", data, again, err)
		}
		_ = e.Verify(func(Party, []byte, []byte) bool { return true }, testSealer{}, modelScheme{})
	})
}

// TestEquivocationIsRelayed: two different signed messages for one slot are evidence of equivocation. Hospitals pass it on, so both
// sides learn of the other message and hold the same.
func TestEquivocationIsRelayed(t *testing.T) {
	w := paillierWorld(t)
	w.run(Agree)
	other := w.message(3, Slot{Phase: Commit}, commitPayload{Hash{1}}.encode())
	refused(t, w.step(1, Received{other}), 3, true, "a second message for slot commit")
	if known := w.rounds[1].peers[3].commit.Commitment; known == (Hash{1}) {
		t.Fatal("the second message replaced the first")
	}
	missing, err := w.rounds[1].index.missingFrom(w.rounds[2].index.digest(), AllOf(MaxParties))
	require.NoError(t, err)
	for _, m := range missing {
		_ = w.step(2, Received{m}) // one of them is refused
	}
	if evidence := w.rounds[2].Evidence(); len(evidence) != 1 || evidence[0].Liar != 3 || len(evidence[0].Messages) != 2 {
		t.Fatalf("hospital 2 holds %+v", evidence)
	}
	if missing, err = w.rounds[1].index.missingFrom(w.rounds[2].index.digest(), AllOf(MaxParties)); err != nil || len(missing) > 0 {
		t.Fatalf("it is told again and again: %d messages, %v", len(missing), err)
	}
	again, err := Restore(testConfig(2, w.d), w.rounds[2].scheme, w.saved[2])
	require.NoError(t, err)
	if evidence := again.Evidence(); len(evidence) != 1 || evidence[0].Liar != 3 {
		t.Fatalf("after a restart it holds %+v", evidence)
	}
}

// TestMalformedMessageIsRelayed: signed garbage is evidence, too, and survives a restart.
func TestMalformedMessageIsRelayed(t *testing.T) {
	w := paillierWorld(t)
	w.run(Agree)
	m := w.message(3, Slot{Phase: Open}, []byte("garbage"))
	refused(t, w.step(1, Received{m}), 3, true, "slot open")
	missing, err := w.rounds[1].index.missingFrom(w.rounds[2].index.digest(), AllOf(MaxParties))
	if err != nil || len(missing) != 1 {
		t.Fatalf("%d messages are passed on, %v", len(missing), err)
	}
	again, err := Restore(testConfig(1, w.d), w.rounds[1].scheme, w.saved[1])
	if err != nil || len(again.Evidence()) != 1 {
		t.Fatalf("after a restart it holds %+v, %v", again, err)
	}
}

// TestLeaderExcludesConvictedDealers: liars are left out of what is not certified yet, as long as enough hospitals remain. Lying must not
// stop a round.
func TestLeaderExcludesConvictedDealers(t *testing.T) {
	d := testDescription(5)
	d.Scheme = SchemePaillier // it always votes
	w := newWorldOf(t, d)
	w.run(Agree)
	r := w.rounds[1]
	for _, c := range []struct{ liars, included Set }{
		{Set{}, AllOf(5)}, {NewSet(2), NewSet(1, 3, 4, 5)}, {NewSet(2, 3), NewSet(1, 4, 5)}, {NewSet(2, 3, 4), AllOf(5)},
	} {
		r.convicted = c.liars
		if got, ok := r.attests.candidate(); !ok || got.set() != c.included {
			t.Errorf("with liars %v it proposes %v, %v", c.liars, got.set(), ok)
		}
	}
}
