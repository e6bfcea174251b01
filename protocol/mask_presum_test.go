package protocol

import (
	"bytes"
	"slices"
	"testing"

	"consilium/internal/test/require"
)

// addFirstWorld makes five hospitals, of which two may drop out. Those in old do not add before they open.
func addFirstWorld(t *testing.T, old Set) *world {
	t.Helper()
	w := newWorldOf(t, slicedDescription(5, 0, 2, 40, 32))
	for _, p := range AllOf(5).Parties() {
		w.restart(p, !old.Has(p))
		require.NoError(t, w.step(p, Trained{slices.Repeat(Vector{1 << p}, 40)}))
	}
	return w
}

func (w *world) restart(p Party, addFirst bool) {
	w.t.Helper()
	cfg := testConfig(p, w.d)
	cfg.AddFirst = addFirst
	scheme, err := Schemes(&w.d)(p)
	require.NoError(w.t, err)
	w.rounds[p], err = Restore(cfg, scheme, w.saved[p])
	require.NoError(w.t, err)
}

// carryUpTo delivers messages and parts without ticks, and stops before the first message that stop selects.
func (w *world) carryUpTo(stop func(Message) bool) {
	for w.fetch(); len(w.sent) > 0 && !stop(w.sent[0]); w.fetch() {
		w.carryOne()
	}
}

// finishWithout lets the other hospitals finish. They must hold the sum of all five.
func (w *world) finishWithout(gone Set) {
	w.t.Helper()
	left := AllOf(5).Minus(gone).Parties()
	for _, p := range gone.Parties() {
		w.rounds[p] = nil
	}
	for range 100 {
		w.carryUpTo(func(Message) bool { return false })
		for _, p := range left {
			require.NoError(w.t, w.step(p, Ticked{Absent: gone}))
		}
	}

	for _, p := range left {
		if o := w.rounds[p].Outcome(); o == nil || !slices.Equal(o.Sum, slices.Repeat(Vector{62}, 40)) {
			w.t.Fatalf("hospital %d ends with %+v in %+v", p, o, w.rounds[p].Status())
		}
	}
}

func isProposal(m Message) bool { return m.Slot == Slot{Phase: Agree, Step: stepPropose} }

// Nothing is opened before the agreement, although every hospital already holds the masked sum.
func TestMaskedSumIsHiddenUntilTheAgreement(t *testing.T) {
	w := addFirstWorld(t, Set{})
	w.carryUpTo(isProposal)

	s := w.rounds[1].masking.presum
	masked, err := ReadAll(s.certifiedSum(choice{Holders: AllOf(5), Sums: s.current.choice.Sums}))
	require.NoError(t, err)
	values := make(Vector, 40)
	w.rounds[1].sums.slicer.Values(values, bytes.Join(masked, nil))
	if slices.Contains(values, 62) {
		t.Error("the masked sum shows the sum")
	}
	for _, records := range w.saved {
		if slices.ContainsFunc(records, func(r Record) bool { return r.Message != nil && r.Message.Slot.Phase >= Open }) {
			t.Error("a hospital has opened")
		}
	}
}

func TestProposalOfAMaskedSumNeedsItsHolders(t *testing.T) {
	w := addFirstWorld(t, Set{})
	w.carryUpTo(isProposal)
	r := w.rounds[1]
	honest := w.sent[0].Payload

	for name, forge := range map[string]func(p *proposalPayload){
		"as it is":          nil,
		"another root":      func(p *proposalPayload) { p.Choice.Sums[0][0] ^= 1 },
		"a smaller set":     func(p *proposalPayload) { p.Choice.Included = p.Choice.Included[1:] },
		"without the roots": func(p *proposalPayload) { p.Choice.Sums = nil },
		"without a set": func(p *proposalPayload) {
			p.Choice = choice{Sums: p.Choice.Sums}
			p.Attests = nil
		},
		"one holder thrice": func(p *proposalPayload) { p.Attests = slices.Repeat(p.Attests[:1], 3) },
		"an unsigned holder": func(p *proposalPayload) {
			p.Choice.Holders = AllOf(5)
			p.Attests = p.Attests[:3]
		},
		"as many holders as may drop out": func(p *proposalPayload) {
			p.Choice.Holders = NewSet(p.Attests[0].From, p.Attests[1].From)
			p.Attests = p.Attests[:2]
		},
	} {
		p, err := decodeProposal(honest)
		require.NoError(t, err)
		if forge != nil {
			forge(&p)
		}
		if r.agreement.justified(p) != (forge == nil) || r.masking.join.justified(p) {
			t.Errorf("%s: justified %v, and for who masks %v", name, r.agreement.justified(p), r.masking.join.justified(p))
		}
	}
}

// After the agreement two adders disappear, and no masked update is served any more. Their slices live on in the masked sum.
func TestMaskedSumOutlivesItsAdders(t *testing.T) {
	w := addFirstWorld(t, Set{})
	w.carryUpTo(func(m Message) bool { return m.Slot.Phase == Open })
	clear(w.served)
	w.finishWithout(NewSet(4, 5))
}

// An adder restarts after it has posted its sum, and the others no longer serve their masked updates.
func TestARestartedAdderNeedsOnlyItsOwnSum(t *testing.T) {
	w := addFirstWorld(t, Set{})
	w.carryUpTo(func(m Message) bool { return m.Slot == Slot{Phase: Mask, Step: stepPresum} })
	for _, p := range AllOf(5).Parties() {
		delete(w.served, w.rounds[1].masking.presum.update(p).payload.Body.Part.Root)
	}

	w.restart(2, true)
	require.NoError(t, w.step(2, Ticked{}))
	w.carryUpTo(isProposal)
	if !w.rounds[2].hasPosted(Slot{Phase: Mask, Step: stepHoldsSum}) {
		t.Errorf("it does not attest the masked sum: %+v", w.rounds[2].Status())
	}
	w.finishWithout(Set{})
}

// An adder posts two roots for its slice. Hospitals that got the second cannot attest, and follow the certified roots.
func TestTwoRootsFromOneAdder(t *testing.T) {
	for _, deceived := range []Set{NewSet(2), NewSet(1, 2), NewSet(1, 2, 4)} {
		w := addFirstWorld(t, Set{})
		w.carryUpTo(func(m Message) bool { return m.From == 3 && m.Slot == Slot{Phase: Mask, Step: stepPresum} })

		second, _ := Forge(w.sent[0], w.d, testSigner{3}, 0, Hash{})
		for _, p := range AllOf(5).Minus(NewSet(3)).Parties() {
			m := w.sent[0]
			if deceived.Has(p) {
				m = second
			}
			require.NoError(t, w.step(p, Received{m}))
		}
		w.sent = w.sent[1:]
		w.finishWithout(Set{})
	}
}

// A round that was stored without AddFirst has the same description with it, and resumes from every point.
func TestRoundResumesWithAddFirst(t *testing.T) {
	for _, slot := range []Slot{{Phase: Attest}, {Phase: Mask, Step: stepMasked}, {Phase: Mask, Step: stepAttestMasked}, {Phase: Open}} {
		w := addFirstWorld(t, AllOf(5))
		w.carryUpTo(func(m Message) bool { return m.Slot == slot })
		for _, p := range AllOf(5).Parties() {
			w.restart(p, true)
		}
		w.finishWithout(Set{})
	}
}

// One hospital without AddFirst makes the others fall back without waiting for a deadline.
func TestAddFirstNeedsAllHospitals(t *testing.T) {
	w := addFirstWorld(t, NewSet(2))
	w.carryUpTo(func(Message) bool { return false })
	if o := w.rounds[1].Outcome(); o == nil || len(o.Included) != 5 || w.rounds[1].agreement.decided.presummed() {
		t.Errorf("outcome %+v in %+v", o, w.rounds[1].Status())
	}
}

func TestNoMaskedSumWhereLiarsAreTolerated(t *testing.T) {
	w := newWorldOf(t, slicedDescription(4, 1, 0, 40, 32))
	m := w.message(2, Slot{Phase: Mask, Step: stepHoldsSum}, holdsSumPayload{Hash{1}}.encode())
	refused(t, w.step(1, Received{m}), 2, true, "does not add before it opens")
}

func TestWrappingIsPartOfTheDescription(t *testing.T) {
	d := slicedDescription(4, 0, 1, 40, 32)
	plain := d.Hash()
	d.Wraps = true
	if decoded, err := DecodeDescription(d.Encode()); err != nil || decoded != d || d.Hash() == plain {
		t.Errorf("decoded %+v, %v", decoded, err)
	}

	d.Limit = 1 << 31
	if testConfig(1, d).Validate() == nil {
		t.Error("words of more than 32 bits are accepted")
	}
}

// An attempt that fails when it is the last one leads to copies.
func TestAttemptsAreBounded(t *testing.T) {
	w := addFirstWorld(t, Set{})
	w.carryUpTo(isPresumOf(5, 0))
	s := w.rounds[1].masking.presum
	s.attempts = s.attempts[:1]

	require.NoError(t, w.step(1, Ticked{Absent: NewSet(5)}))
	if !s.fellBack || s.current.number != 0 {
		t.Errorf("it is in attempt %d, and has fallen back: %v", s.current.number, s.fellBack)
	}
}
