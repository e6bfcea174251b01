package protocol

import (
	"fmt"
	"slices"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

// compare lets every hospital send every other one the messages that it lacks.
func (w *world) compare() {
	w.t.Helper()
	for p := 1; p < len(w.rounds); p++ {
		for q := 1; q < len(w.rounds); q++ {
			lacked, err := w.rounds[p].index.missingFrom(w.rounds[q].index.digest(), AllOf(MaxParties))
			require.NoError(w.t, err)
			for _, m := range lacked {
				if m.For() == 0 || m.For() == Party(q) {
					_ = w.step(Party(q), Received{m}) // a lie is refused
				}
			}
		}
	}
}

// TestEquivocatedAttestationOpensOneSet: a hospital attests different deals to different hospitals. All open the same set, although
// some do so without a vote and others have voted.
func TestEquivocatedAttestationOpensOneSet(t *testing.T) {
	long.SkipIfShort(t)

	const liar = 2
	lies := map[string]func([]partyHash) []partyHash{
		"without one": func(l []partyHash) []partyHash {
			return slices.DeleteFunc(l, func(e partyHash) bool { return e.Party == 1 })
		},
		"another deal": func(l []partyHash) []partyHash { l[2].Hash[0] ^= 1; return l },
		"silence":      func([]partyHash) []partyHash { return nil },
	}
	voted := 0
	for _, d := range []Description{testDescription(4), testDescription(5), maskedDescription(4, 0, 2, 64)} {
		for dark := 1; dark < 1<<d.Thresholds.Parties; dark++ {
			if dark>>(liar-1)&1 == 1 {
				continue
			}
			for name, lie := range lies {
				w := newWorldOf(t, d)
				w.train()
				for range 40 {
					if !slices.ContainsFunc(w.rounds[1:], func(r *Round) bool { return r.Outcome() == nil }) {
						break
					}
					w.until(3, func(to Party, m *Message) bool {
						if m.From != liar || !isAttestation(m.Slot) || dark>>(to-1)&1 == 0 {
							return true
						}
						p, err := contentOf[attestPayload](*m)
						require.NoError(t, err)
						p.Held = lie(slices.Clone(p.Held))
						*m = w.message(liar, m.Slot, p.encode())
						return p.Held != nil
					})
					w.compare()
				}
				w.openedOnce(fmt.Sprintf("%s, %d hospitals, %s for %b", d.Scheme, d.Thresholds.Parties, name, dark), liar)
				if _, ok := w.rounds[1].peers[1].posts[Slot{Phase: Agree, Step: stepPrevote}.key()]; ok {
					voted++
				}
			}
		}
	}
	if voted == 0 {
		t.Error("nobody has ever voted: the test shows nothing")
	}
}

// openedOnce checks that all hospitals but a liar have ended the round with one set, and opened no other.
func (w *world) openedOnce(what string, liar Party) {
	w.t.Helper()
	sets := map[Hash]bool{}
	for p, r := range w.rounds {
		if r == nil || Party(p) == liar {
			continue
		}
		if o := r.Outcome(); o == nil || o.Sum == nil {
			w.t.Fatalf("%s: hospital %d: %+v, %+v", what, p, o, r.Status())
		}
		sets[r.Outcome().Set] = true
		if m, ok := r.peers[p].posts[Slot{Phase: Open}.key()]; ok {
			opened, err := contentOf[openPayload](m.message)
			require.NoError(w.t, err)
			sets[opened.Set] = true
		}
	}
	if len(sets) != 1 {
		w.t.Fatalf("%s: %d sets are open", what, len(sets))
	}
}

// TestFastPathDecisionSurvivesARestart: a hospital has opened a set without a vote, and crashes. It finds the same set
// again, although it first receives a different attestation.
func TestFastPathDecisionSurvivesARestart(t *testing.T) {
	const liar = 2
	w := newWorld(t, 4)
	w.train()
	w.until(5, func(to Party, m *Message) bool { return m.Slot.Phase < Open })
	r := w.rounds[1]
	if !r.hasPosted(Slot{Phase: Open}) || r.agreement.started {
		t.Fatal("it has not opened without a vote: the test shows nothing")
	}
	p, err := contentOf[attestPayload](r.peers[liar].posts[Slot{Phase: Attest}.key()].message)
	require.NoError(t, err)
	again, err := Restore(testConfig(1, w.d), r.scheme, w.saved[1])
	require.NoError(t, err)
	w.rounds[1] = again
	refused(t, w.step(1, Received{w.message(liar, Slot{Phase: Attest}, attestPayload{Held: p.Held[1:]}.encode())}), liar, true,
		"second message")
	if again.agreement.decidedID != r.agreement.decidedID {
		t.Fatal("it does not know what it has opened")
	}
	w.compare()
	w.until(5, nil)
	w.finished(AllOf(4))
}

// TestWrongOpeningIsProvedOnTheFastPath: without a vote there is no proposal that names the set of an opening.
func TestWrongOpeningIsProvedOnTheFastPath(t *testing.T) {
	const liar = 2
	w := newWorldOf(t, maskedDescription(4, 0, 2, 64))
	w.train()
	other := map[Slot][]byte{}
	w.until(300, func(_ Party, m *Message) bool {
		if m.Slot.Phase != Open {
			return true
		}
		if m.From != liar {
			other[m.Slot] = m.Payload
		}
		if payload := other[m.Slot]; m.From == liar && payload != nil {
			*m = w.message(liar, m.Slot, payload)
		}
		return m.From != liar || other[m.Slot] != nil
	})
	r := w.rounds[1]
	if len(r.Evidence()) != 1 || r.Evidence()[0].Kind != WrongOpening || r.Evidence()[0].Messages[1].Slot.Phase == Agree {
		t.Fatalf("%+v", r.Evidence())
	}
	scheme, err := Schemes(&w.d)(1)
	require.NoError(t, err)
	require.NoError(t, r.Evidence()[0].Verify(testSigner{1}.Verify, testSealer{}, scheme))
}

// TestNoEmptyChoiceAfterAFastPathOpening: only one hospital has received that all have attested the same, and opens it. The
// others have received no attestations. They do not end the round, however late it is, and open the same set in the end.
func TestNoEmptyChoiceAfterAFastPathOpening(t *testing.T) {
	d := testDescription(4)
	d.Deadlines.Stall = 30
	w := newWorldOf(t, d)
	w.train()
	w.until(200, func(to Party, m *Message) bool { return m.Slot.Phase != Attest || to == 1 })
	if !w.rounds[1].hasPosted(Slot{Phase: Open}) {
		t.Fatal("nobody has opened anything: the test shows nothing")
	}
	for p := Party(2); p <= 4; p++ {
		if o := w.rounds[p].Outcome(); o != nil {
			t.Fatalf("hospital %d ends the round: %+v", p, o)
		}
	}
	w.compare()
	w.until(50, nil)
	w.finished(AllOf(4))
}

// TestFastPathNeedsEverybodyToAdmitTheSet: a hospital does not agree to a sum over all, so its first attestation has another slot.
// The others then vote, and it opens the set that a quorum has certified.
func TestFastPathNeedsEverybodyToAdmitTheSet(t *testing.T) {
	for _, d := range []Description{testDescription(4), maskedDescription(4, 0, 2, 64)} {
		for refuses := Party(1); refuses <= 4; refuses++ {
			w := newWorldOf(t, d)
			w.rounds[refuses].cfg.Admits = func(s Set) bool { return s != AllOf(4) }
			w.train()
			w.until(100, nil)
			w.openedOnce(fmt.Sprintf("%s, hospital %d refuses", d.Scheme, refuses), 0)
			if !w.rounds[refuses%4+1].agreement.started {
				t.Errorf("%s: nobody has voted, and hospital %d does not agree", d.Scheme, refuses)
			}
		}
	}
}
