package protocol

import (
	"errors"
	"slices"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

// pickySealer is a testSealer that checks keys.
type pickySealer struct{ testSealer }

func (pickySealer) CheckKey(public []byte) error {
	if len(public) != 1 {
		return errors.New("no key")
	}
	return nil
}

func (s pickySealer) Seal(public, info []byte) (encapsulation, key []byte, err error) {
	if err := s.CheckKey(public); err != nil {
		return nil, nil, err
	}
	return s.testSealer.Seal(public, info)
}

// TestInvalidBoxKeyBlocksNobody: a hospital describes the round with an invalid key. Sealing a box to it would stop every other
// hospital. So the key is refused, the hospital is named, and the others continue without it.
func TestInvalidBoxKeyBlocksNobody(t *testing.T) {
	w := newWorld(t, 4)
	for p := 1; p <= 4; p++ {
		w.rounds[p].cfg.Sealer = pickySealer{}
		require.NoError(t, w.step(Party(p), Trained{Vector{int64(p), 1}}))
	}
	garbage := w.message(3, Slot{Phase: Describe}, describePayload{w.d.Encode(), []byte("garbage")}.encode())
	w.sent = slices.DeleteFunc(w.sent, func(m Message) bool { return m.From == 3 })
	for _, p := range []Party{1, 2, 4} {
		refused(t, w.step(p, Received{garbage}), 3, true, "the public key for boxes is invalid")
	}
	w.rounds[3] = nil
	for range 200 {
		for len(w.sent) > 0 {
			w.carryOne()
		}
		for _, p := range []Party{1, 2, 4} {
			require.NoError(t, w.step(p, Ticked{}))
		}
	}
	for _, p := range []Party{1, 2, 4} {
		r := w.rounds[p]
		if o := r.Outcome(); o == nil || len(o.Included) != 3 {
			t.Fatalf("hospital %d: %+v", p, r.Status())
		}
		if e := r.Evidence(); len(e) != 1 || e[0].Kind != Malformed || e[0].Liar != 3 ||
			e[0].Verify(testSigner{}.Verify, pickySealer{}, r.scheme) != nil {
			t.Fatalf("hospital %d has evidence %+v", p, e)
		}
	}
}

// TestForgedAttestationsCannotOverflowAProposal: liars attest invented deals, each with its own roots. A proposal with all attestations would
// not fit into a message, and would stop one leader after another.
func TestForgedAttestationsCannotOverflowAProposal(t *testing.T) {
	long.SkipIfShort(t)

	for _, parties := range []struct{ n, f, absent int }{{10, 3, 0}, {100, 33, 0}, {100, 20, 19}, {256, 85, 0}} {
		d := testDescription(parties.n)
		d.Scheme = "model"
		d.Thresholds = Thresholds{Parties: parties.n, Liars: parties.f, Dropouts: MostDropouts(parties.n, parties.f)}
		r, err := NewRound(testConfig(1, d), modelScheme{})
		require.NoError(t, err)
		honest := parties.n - parties.f
		var real []partyHash
		for p := range honest - parties.absent {
			real = append(real, partyHash{Party(p + 1), Hash{byte(p), byte(p >> 8), 1}})
		}
		for p := 1; p <= parties.n; p++ {
			held := slices.Clone(real)
			for q := len(real) + 1; q <= MaxParties && p > honest; q++ { // hospitals outside the set
				held = append(held, partyHash{Party(q), Hash{byte(q), byte(p), 2}})
			}
			m := Message{
				Round:       d.Round,
				Description: r.hash,
				From:        Party(p),
				Slot:        Slot{Phase: Attest},
				Payload:     attestPayload{Held: held}.encode(),
			}
			m.Signature = testSigner{self: m.From}.Sign(m.signedBytes(d.Federation, d.Epoch))
			if m.From == 1 {
				r.store(m, attestPayload{Held: held})
			} else if _, err := r.Step(Received{m}); err != nil && !errors.As(err, new(*Refusal)) {
				t.Fatal(err)
			}
		}
		c, ok := r.attests.candidate()
		if !ok || len(c.Included) < len(real) {
			t.Fatalf("n %d: candidate %v, %v", parties.n, c, ok)
		}
		p := r.attests.justify(c)
		if err := r.broadcast(Slot{Phase: Agree, View: 0, Step: stepPropose}, p.encode()); err != nil {
			t.Fatalf("n %d, f %d: %v", parties.n, parties.f, err)
		}
		if !r.agreement.justified(p) {
			t.Fatalf("n %d, f %d: what it proposes is not justified", parties.n, parties.f)
		}
	}
}

// TestListsOutsideTheRosterAreMalformed: no honest hospital signs a list with more hospitals than the roster has.
func TestListsOutsideTheRosterAreMalformed(t *testing.T) {
	w := paillierWorld(t)
	w.run(Attest)
	for slot, payload := range map[Slot][]byte{
		{Phase: Commit, Step: stepList}: listPayload{[]partyHash{{5, Hash{1}}}}.encode(),
		{Phase: Attest, View: 1}:        attestPayload{Held: []partyHash{{1, Hash{1}}, {200, Hash{1}}}}.encode(),
	} {
		refused(t, w.step(1, Received{w.message(3, slot, payload)}), 3, true, "is not in a roster of 4")
	}
}

// TestDigestOfByzantinePostsFitsAQuery: whatever liars post, a digest of all messages fits into a query.
func TestDigestOfByzantinePostsFitsAQuery(t *testing.T) {
	d := testDescription(13)
	d.Scheme = "model"
	d.Thresholds = Thresholds{Parties: 13, Liars: 4}
	r, err := NewRound(testConfig(1, d), modelScheme{})
	require.NoError(t, err)
	r.cfg.Signer = nullSigner{}
	for liar := Party(10); liar <= 13; liar++ {
		for view := range uint32(3000) {
			for _, slot := range []Slot{{Phase: Attest, View: view}, {Phase: Agree, View: view, Step: stepPrevote},
				{Phase: Agree, View: view, Step: stepPrecommit}} {
				payload := attestPayload{Held: []partyHash{{1, Hash{byte(view), byte(view >> 8)}}}}.encode()
				if slot.Phase == Agree {
					payload = votePayload{}.encode()
				}
				m := Message{
					Round:       d.Round,
					Description: r.hash,
					From:        liar,
					Slot:        slot,
					Payload:     payload,
					Signature:   make([]byte, SignatureSize),
				}
				if _, err := r.Step(Received{m}); err != nil && !errors.As(err, new(*Refusal)) {
					t.Fatal(err)
				}
			}
		}
	}
	query := Query{d.Round, r.index.digest()}.Encode()
	if _, err := DecodeQuery(query); err != nil || len(query) > MaxQuery(13) || len(query) > 64<<10 {
		t.Fatalf("%d bytes, %v", len(query), err)
	}
	if views := len(r.agreement.views); views > 2*maxViewsAhead {
		t.Errorf("%d views are kept", views)
	}
}

// TestFarBehindCatchesUp: a hospital that is too far behind for kept messages moves to an honest one's view (L55). It then
// receives that view's messages again.
func TestFarBehindCatchesUp(t *testing.T) {
	b, _ := modelBallot(t, Thresholds{Parties: 4, Liars: 1}, 0, 0)
	vote := func(from Party, view uint32) Message {
		return Message{
			Round:       5,
			Description: b.r.hash,
			From:        from,
			Slot:        Slot{Phase: Agree, View: view, Step: stepPrevote},
			Payload:     votePayload{}.encode(),
			Signature:   make([]byte, SignatureSize),
		}
	}
	for _, c := range []struct {
		from Party
		view uint32
		want uint32
	}{{3, 5000, 0}, {2, 300, 300}, {2, 300, 300}} {
		if _, err := b.r.Step(Received{vote(c.from, c.view)}); err != nil {
			t.Fatal(err)
		}
		if b.view != c.want {
			t.Fatalf("in view %d after a vote in view %d", b.view, c.view)
		}
	}
	if _, any := b.viewAt(300).count(stepPrevote, Hash{}); any != 1 {
		t.Fatalf("%d votes in view 300", any)
	}
	if _, any := b.viewAt(5000).count(stepPrevote, Hash{}); any != 0 {
		t.Fatal("a vote far ahead is kept")
	}
}

// TestEquivocatedResultReachesAbortingHospitals: a liar signs a result for some hospitals and an abort for others. Slow honest hospitals
// have signed an abort, too. Where a quorum's results have arrived, the round has ended. The hospitals that signed the abort must
// also learn the result. Otherwise the others would wait for them in the next round for ever.
func TestEquivocatedResultReachesAbortingHospitals(t *testing.T) {
	w := liarWorld(t)
	w.run(Open)
	w.carryUntil(Combine, func(m Message, to Party) bool { return to != 1 && to != 2 }) // hospitals 1 and 2 have no openings
	slot := Slot{Phase: Combine}
	var openings, results []Message
	for _, p := range []Party{3, 4, 5, 6} {
		openings = append(openings, w.rounds[p].peers[p].posts[Slot{Phase: Open}.key()].message)
		results = append(results, w.rounds[p].peers[p].posts[slot.key()].message)
	}
	for _, p := range []Party{1, 2} {
		abort := w.message(p, slot, resultPayload{Reason: "too few of the openings agree"}.encode())
		w.rounds[p].store(abort, resultPayload{Reason: "too few of the openings agree"}) // as abortIfStalled does
	}
	lie := w.message(6, slot, resultPayload{Reason: "the others are to blame"}.encode())
	r := w.rounds[1]
	for _, m := range slices.Concat([]Message{lie}, openings, results) {
		if err := w.step(1, Received{m}); err != nil && !errors.As(err, new(*Refusal)) {
			t.Fatal(err)
		}
	}
	if o := r.Outcome(); o == nil || o.Aborted != "" || o.Sum == nil {
		t.Fatalf("outcome %+v, %+v", o, r.Status())
	}
	if mine := r.peers[1].posts[slot.key()].message; string(mine.Payload[:32]) != string(make([]byte, 32)) {
		t.Fatal("it signed a result, and had signed an abort")
	}
}

// TestResultWithEnoughSignersIsAdopted: a hospital without enough openings adopts the result that f+1 others have signed, from any
// hospital that serves it. f signatures are not enough, and other content is refused.
func TestResultWithEnoughSignersIsAdopted(t *testing.T) {
	w := liarWorld(t)
	w.run(Open)
	w.carryUntil(Combine, func(_ Message, to Party) bool { return to != 1 })
	r := w.rounds[1]
	result := func(p Party) Message { return w.rounds[p].peers[p].posts[Slot{Phase: Combine}.key()].message }
	wait := func() (out Effects) {
		for range 30 {
			effects, err := r.Step(Ticked{})
			require.NoError(t, err)
			out.add(effects)
		}
		return out
	}
	w.deliver(1, result(2))
	if out := wait(); len(out.Want) > 0 || r.result.hash != (Hash{}) {
		t.Fatal("it believes one hospital")
	}
	out, err := r.Step(Received{result(3)})
	require.NoError(t, err)
	if len(out.Want) != 1 || r.Outcome() != nil {
		t.Fatalf("it wants %v", out.Want)
	}
	sum := Vector{21, -210}
	for _, content := range []Vector{{21, 210}, {21}, {21, -210, 0}, {}} {
		r.fetched[out.Want[0].Ref] = vectorSource(content)
		wait()
		if r.result.hash != (Hash{}) {
			t.Fatalf("it takes %v for the sum", content)
		}
	}
	r.fetched[out.Want[0].Ref] = vectorSource(sum)
	wait()
	if !r.hasPosted(Slot{Phase: Combine}) || !slices.Equal(r.result.sum, sum) {
		t.Fatalf("it has %v", r.result.sum)
	}
	w.deliver(1, result(4))
	if o := r.Outcome(); o == nil || !slices.Equal(o.Sum, sum) {
		t.Fatalf("outcome %+v", o)
	}
}

// TestConflictingOpeningReplacesAWrongOne: a second opening counts if the first is for another set, or proved wrong.
func TestConflictingOpeningReplacesAWrongOne(t *testing.T) {
	w := liarWorld(t)
	w.run(Open)
	w.carryUntil(Open, func(Message, Party) bool { return true })
	r := w.rounds[1]
	right := w.rounds[6].peers[6].posts[Slot{Phase: Open}.key()].message
	content, err := decodePayload(right.Slot, right.Payload)
	require.NoError(t, err)
	p := content.(openPayload)
	p.Set[0] ^= 1
	w.deliver(1, w.message(6, right.Slot, p.encode()))
	refused(t, w.step(1, Received{right}), 6, true, "a second message")
	if got := r.peers[6].opening; got.payload.Set != r.agreement.decidedID {
		t.Fatal("the opening of another set stands")
	}
	p.Set[0] ^= 1
	p.Body.Public = []byte{1}
	refused(t, w.step(1, Received{w.message(6, right.Slot, p.encode())}), 6, true, "a second message")
	if got := r.peers[6].opening; len(got.payload.Body.Public) > 0 {
		t.Fatal("a further opening took the place of one that is not proved wrong")
	}
}

// TestConflictingMessagesSurviveARestart: a second message that counts is kept in a restart, even if its sender has lied before. The
// liar does not send it again, and hospitals that did not need it do not have it.
func TestConflictingMessagesSurviveARestart(t *testing.T) {
	w := liarWorld(t)
	w.run(Open)
	w.carryUntil(Open, func(Message, Party) bool { return true })
	r := w.rounds[1]
	refused(t, w.step(1, Received{w.message(6, Slot{Phase: Attest}, attestPayload{}.encode())}), 6, true, "a second message")
	right := w.rounds[6].peers[6].posts[Slot{Phase: Open}.key()].message
	p, err := decodeOpen(right.Payload)
	require.NoError(t, err)
	p.Set[0] ^= 1
	w.deliver(1, w.message(6, right.Slot, p.encode()))
	refused(t, w.step(1, Received{right}), 6, true, "a second message")
	if r.peers[6].opening.payload.Set != r.agreement.decidedID {
		t.Fatal("the second opening does not count: the test shows nothing")
	}
	again, err := Restore(testConfig(1, w.d), r.scheme, w.saved[1])
	if err == nil {
		_, err = again.Step(Ticked{})
	}
	require.NoError(t, err)
	if !slices.Equal(again.index.digest(), r.index.digest()) || again.peers[6].opening.payload.Set != again.agreement.decidedID {
		t.Fatal("after a restart it has forgotten the second opening")
	}
}

// TestNoDealBeforeAQuorumOfLists: no deal is revealed before there are q lists with its commitment. Otherwise a hospital whose list
// is still open could accept a commitment that was made after the deal was seen.
func TestNoDealBeforeAQuorumOfLists(t *testing.T) {
	w := paillierWorld(t)
	w.train()
	w.carryUntil(Commit, func(Message, Party) bool { return true })
	lists := 0
	for i := 0; i < len(w.sent); i++ {
		m := w.sent[i]
		if m.Slot.Phase == Commit && m.Slot.Step == stepList && m.From != 1 {
			if lists++; lists >= w.d.Thresholds.Quorum()-1 { // the hospital's own list is one, too
				break
			}
		}
		if m.Slot.Phase == Commit && m.From != 1 {
			w.deliver(1, m)
		}
		for p := Party(2); p <= 4; p++ {
			if m.Slot.Phase == Commit && m.Slot.Step == stepCommitment && m.From != p {
				w.deliver(p, m)
			}
		}
		if w.rounds[1].hasPosted(Slot{Phase: Deal}) {
			t.Fatalf("hospital 1 reveals its deal with %d lists", lists)
		}
	}
	if lists < 2 || !w.rounds[1].hasPosted(Slot{Phase: Commit, Step: stepList}) {
		t.Fatal("the test shows nothing")
	}
}
