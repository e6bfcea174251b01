package protocol

import (
	"slices"
	"testing"

	"consilium/internal/test/require"
)

// slicedRound returns the round of one hospital, before the first event.
func slicedRound(t *testing.T, d Description, self Party) *Round {
	t.Helper()
	r := newTestRound(t, testConfig(self, d), Schemes(&d))
	r.agreement.decided = &choice{Holders: AllOf(d.Thresholds.Parties), Included: []partyHash{{Party: 1}}}
	return r
}

func signedMessage(d Description, from Party, slot Slot, payload []byte) Message {
	m := Message{Round: d.Round, Description: d.Hash(), Slot: slot, From: from, Payload: payload}
	m.Signature = testSigner{from}.Sign(m.signedBytes(d.Federation, d.Epoch))
	return m
}

// says lets a hospital post one root for all slices of its message for slice i.
func (r *Round) says(from Party, i int, root Hash) error {
	d := r.cfg.Description
	s := r.sums.slicing
	subject := Party(0)
	if s.rank(i, from) >= s.adders() {
		subject = Party(i + 1)
	}
	of, _ := s.slicesIn(from, subject)
	p := sumPayload{}
	for range of {
		p.Roots = append(p.Roots, root)
	}
	_, err := r.Step(Received{signedMessage(d, from, sumSlot(subject), p.encode())})
	return err
}

// TestSliceSumNeedsAnHonestWitness: f hospitals that post the same wrong root do not make it right. f+1 do, and then hospitals with
// another root are named.
func TestSliceSumNeedsAnHonestWitness(t *testing.T) {
	d := slicedDescription(8, 2, 0, 16*8, 32)
	r := slicedRound(t, d, d.slicing().partyAt(0, 7))
	s := r.sums.slicing
	post := func(place int, root Hash) {
		t.Helper()
		require.NoError(t, r.says(s.partyAt(0, place), 0, root))
	}
	wrong := Hash{66}
	right := Hash{1}
	post(0, wrong)
	post(1, wrong)
	post(2, right)
	if r.sums.slices[0].settled {
		t.Fatal("two of two liars have settled a sum")
	}
	if len(r.evidence) > 0 {
		t.Fatal("somebody is named before it is known what is right")
	}
	post(3, right)
	if r.sums.slices[0].settled {
		t.Fatal("two against two have settled a sum")
	}
	post(4, right)
	if sum := r.sums.slices[0]; !sum.settled || sum.root != right {
		t.Fatalf("three have not: %+v", sum)
	}
	var named Set
	for _, e := range r.evidence {
		named.Add(e.Liar)
		verifySums(t, d, e)
	}
	if named != NewSet(s.partyAt(0, 0), s.partyAt(0, 1)) {
		t.Fatalf("named: %v", named)
	}
}

// verifySums checks evidence and its altered forms as a third party.
func verifySums(t *testing.T, d Description, e Evidence) {
	t.Helper()
	verify := func(e Evidence) error {
		encoded, err := e.Encode()
		require.NoError(t, err)
		if e, err = DecodeEvidence(encoded); err != nil {
			return err
		}
		scheme, err := Schemes(&d)(1)
		if err != nil {
			return err
		}
		return e.Verify(testSigner{1}.Verify, testSealer{}, scheme)
	}
	if err := verify(e); err != nil || e.Kind != WrongSum {
		t.Errorf("%v against hospital %d: %v", e.Kind, e.Liar, err)
	}
	for what, tamper := range map[string]func(*Evidence){
		"one of the others less":    func(e *Evidence) { e.Messages = e.Messages[:len(e.Messages)-1] },
		"one of the others twice":   func(e *Evidence) { e.Messages[1] = e.Messages[2] },
		"the liar's own among them": func(e *Evidence) { e.Messages[1] = e.Messages[0] },
		"the liar's other root among them": func(e *Evidence) {
			wrong := e.Messages[0]
			p, _ := decodeSum(wrong.Payload)
			other, _ := decodeSum(e.Messages[1].Payload)
			p.Roots = slices.Repeat(other.Roots[:1], len(p.Roots))
			e.Messages[1] = signedMessage(d, wrong.From, wrong.Slot, p.encode())
		},
		"against one of the others":      func(e *Evidence) { e.Liar = e.Messages[1].From; slices.Reverse(e.Messages) },
		"in a round that was not sliced": func(e *Evidence) { e.Description.Sliced = false },
		"of another kind":                func(e *Evidence) { e.Kind = WrongResult },
	} {
		forged := e
		forged.Messages = slices.Clone(e.Messages)
		tamper(&forged)
		if verify(forged) == nil {
			t.Errorf("%s: it convinces", what)
		}
	}
}

// posts records a root of slice 0.
func posts(r *Round, p Party, root byte) { r.sums.recordRoot(0, p, Hash{root}) }

// TestAddersTakeOverByRank: the first f+1 hospitals add up a slice. For each of them that is offline, a liar, silent for long, or
// contradicted, the next one follows.
func TestAddersTakeOverByRank(t *testing.T) {
	d := slicedDescription(10, 1, 2, 16*10, 32)
	patience := uint64(d.Deadlines.Attest)
	for what, c := range map[string]struct {
		befalls func(r *Round, at func(place int) Party)
		places  int // number of hospitals that have their turn
	}{
		"nothing":              {func(*Round, func(int) Party) {}, 2},
		"the first is away":    {func(r *Round, at func(int) Party) { r.absent.Add(at(0)) }, 3},
		"both are away":        {func(r *Round, at func(int) Party) { r.absent = NewSet(at(0), at(1)) }, 4},
		"the second has lied":  {func(r *Round, at func(int) Party) { r.convicted.Add(at(1)) }, 3},
		"the first has posted": {func(r *Round, at func(int) Party) { posts(r, at(0), 1) }, 2},
		"both are silent":      {func(r *Round, _ func(int) Party) { r.tick += patience }, 4},
		"one is silent":        {func(r *Round, at func(int) Party) { posts(r, at(0), 1); r.tick += patience }, 3},
		"they contradict":      {func(r *Round, at func(int) Party) { posts(r, at(0), 1); posts(r, at(1), 2) }, 3},
		"they agree":           {func(r *Round, at func(int) Party) { posts(r, at(0), 1); posts(r, at(1), 1) }, 2},
		"they agree, and time passes": {func(r *Round, at func(int) Party) {
			posts(r, at(0), 1)
			posts(r, at(1), 1)
			r.tick += 10 * patience
		}, 2},
		"four are silent, one after the other": {func(r *Round, _ func(int) Party) {
			r.tick += patience
			r.sums.mustAdd(0)
			r.tick += patience
		}, 6},
	} {
		for place := range 10 {
			self := d.slicing().partyAt(0, place)
			r := slicedRound(t, d, self)
			r.sums.mustAdd(0)
			c.befalls(r, func(place int) Party { return d.slicing().partyAt(0, place) })
			if turn := r.sums.mustAdd(0); turn != (place < c.places) {
				t.Errorf("%s: at place %d it is its turn: %v", what, place, turn)
			}
			r.own.lostLog = true
			if r.sums.mustAdd(0) && place < 2 {
				t.Errorf("%s: a hospital that has forgotten what it signed adds up", what)
			}
		}
	}
}

// TestConflictingRootCountsWithWitnesses: a liar posts different roots to different hospitals. Hospitals that settled on the first
// root, with the liar's help, add nothing more up. So those that got the second root must also count the first, if others post
// it.
func TestConflictingRootCountsWithWitnesses(t *testing.T) {
	d := slicedDescription(8, 1, 0, 16*8, 32)
	r := slicedRound(t, d, d.slicing().partyAt(0, 7))
	liar := r.sums.slicing.partyAt(0, 0)
	honest := r.sums.slicing.partyAt(0, 1)
	_ = r.says(liar, 0, Hash{2})
	_ = r.says(liar, 0, Hash{9}) // no other hospital posts it
	if r.sums.slices[0].settled || len(r.sums.slices[0].posted[liar]) != 1 {
		t.Fatal("a second root counts that nobody else posts")
	}
	_ = r.says(liar, 0, Hash{1})
	require.NoError(t, r.says(honest, 0, Hash{1}))
	if _, err := r.Step(Ticked{}); err != nil {
		t.Fatal(err)
	}
	_ = r.says(liar, 0, Hash{1}) // a hospital that counts it passes it on
	if sum := r.sums.slices[0]; !sum.settled || sum.root != (Hash{1}) {
		t.Fatalf("the honest root is not settled: %+v", sum)
	}
}

// TestSlicesAfterARestart: after a restart a hospital holds less for a while. It withdraws no claim, keeps the claimed slices,
// and posts the same sums.
func TestSlicesAfterARestart(t *testing.T) {
	d := slicedDescription(8, 1, 1, 16*8, 32)
	s := d.slicing()
	self := Party(3)
	r := slicedRound(t, d, self)
	m := r.masking
	extra := slices.IndexFunc(s.slicesRanked(self, 8), func(i int) bool { return !m.duty.has(i) })
	claimed := s.newClaim(append(s.slicesRanked(self, s.replicas()), extra)...)
	held := []partyHash{{1, Hash{1}}, {2, Hash{2}}, {4, Hash{4}}, {5, Hash{5}}, {6, Hash{6}}}
	slot := Slot{Phase: Mask, Step: stepAttestMasked}
	require.NoError(t, r.broadcast(slot, attestPayload{held, claimed}.encode()))
	r.tick = 1000
	require.NoError(t, m.attestSlices(choice{Included: held}))
	if !m.duty.has(extra) {
		t.Error("it does not want the slice that it had stepped in for")
	}
	less := s.newClaim(s.slicesRanked(self, s.replicas())...)
	require.NoError(t, m.attests.attest(attestPayload{append(held, partyHash{7, Hash{7}}), less}, Set{}, true))
	slot.View = 1
	if r.hasPosted(slot) {
		t.Error("it takes a claim back")
	}

	var content Chunks
	for range s.chunks() {
		content = append(content, make([]byte, s.chunk))
	}
	state := &maskedState{held: content, id: Hash{9}}
	m.posts[1] = []*maskedState{state}
	for _, same := range []bool{true, false} {
		r.sums.addUp = func(updates []Source, first, count int) Source { return updates[0].(Chunks)[first : first+count] }
		r.sums.slices[0].mine = nil
		r.sums.slices[0].posted = map[Party][]Hash{}
		ref, err := RefOf(content[:s.chunksPerSlice])
		require.NoError(t, err)
		if !same {
			ref.Root[0] ^= 1
		}
		r.sums.slices[0].posted[self] = []Hash{ref.Root}
		if err := r.sums.add(0, choice{Included: []partyHash{{1, Hash{9}}}}); (err == nil) != same {
			t.Errorf("the sum that was posted is the same: %v, %v", same, err)
		}
	}
}
