package protocol

import (
	"slices"
	"testing"
)

// TestInvalidBoxBlocksNobody: where no liars are tolerated, a dealer's box for one hospital is useless twice, and the dealer does
// not open. Too few of the others could open its deal. So the dealer publishes that hospital's part, or is left out, and the
// round does not hang.
func TestInvalidBoxBlocksNobody(t *testing.T) {
	const liar, victim = 2, 4
	for _, d := range []Description{testDescription(4), maskedDescription(4, 0, 2, 64)} {
		for _, answers := range []bool{true, false} {
			w := newWorldOf(t, d)
			w.train()
			w.until(400, func(_ Party, m *Message) bool {
				if isBox(m, liar) && m.Slot.Subject == victim {
					w.spoil(m)
				}
				return m.From != liar || m.Slot.Phase != Open && (answers || m.Slot.Phase != Check)
			})
			included := AllOf(4)
			if !answers {
				included = included.Minus(NewSet(liar))
			}
			for _, p := range []Party{1, 3, victim} {
				w.finishedFor(t, p, included)
			}
		}
	}
}

// TestRejectionRevealsOnlyTheComplainantsPart: a hospital may call an honest dealer's box useless. It then reveals only its own part,
// and keeps no hospital out of the sum. A hospital whose box has only not arrived costs its dealer no share, however long that
// takes.
func TestRejectionRevealsOnlyTheComplainantsPart(t *testing.T) {
	const caller, dealer = 1, 3
	for _, d := range []Description{testDescription(4), maskedDescription(4, 0, 2, 64)} {
		for _, calls := range []bool{true, false} {
			w := newWorldOf(t, d)
			if calls {
				w.rounds[caller].scheme = blind{w.rounds[caller].scheme, dealer}
			}
			w.train()
			w.until(400, func(to Party, m *Message) bool {
				return calls || to != caller || !isBox(m, dealer) || w.rounds[dealer].tick > 200
			})
			w.finishedFor(t, dealer, AllOf(4))
			slots, from := w.answers()
			if want := (Slot{
				Phase:   Check,
				Step:    stepAnswer,
				Subject: caller,
			}); calls && (!slices.Equal(slots, []Slot{want}) || from[0] != dealer) || !calls && len(slots) > 0 {
				t.Errorf("%s, calls %v: hospitals %v published %v", d.Scheme, calls, from, slots)
			}
		}
	}
}

// TestSmallContentMustBeInline: small content travels in the message that names it. Otherwise a liar could name content that no
// hospital has, and the others would wait for it.
func TestSmallContentMustBeInline(t *testing.T) {
	w := newWorldOf(t, maskedDescription(4, 0, 2, 64))
	w.run(Combine)
	kinds := 0
	for _, held := range w.rounds[1].postsOf(2) {
		m := held.message
		content, err := decodePayload(m.Slot, m.Payload)
		if err != nil {
			t.Fatal(err)
		}
		switch p := content.(type) {
		case openPayload:
			p.Body.Inline = nil
			content = p
		case boxPayload:
			p.Inline = nil
			content = p
		case maskedPayload:
			p.Body.Inline = nil
			content = p
		default:
			continue
		}
		kinds++
		if w.rounds[1].validator().check(m, content) == nil {
			t.Errorf("slot %v: nothing is sent along", m.Slot)
		}
	}
	if kinds < 3 {
		t.Errorf("the test looked at %d messages", kinds)
	}
}

// After a restore, a box may be invalid because one side has forgotten its key or its deal. The precaution survives a restart.
func TestARejoinedHospitalCausesNoPublishedShare(t *testing.T) {
	const recipient, dealer = 1, 3
	for _, rejoined := range []Party{recipient, dealer} {
		w := newWorld(t, 4)
		before := w.rounds[rejoined]
		restarted, err := Restore(before.cfg, before.scheme, before.Rejoin().Save)
		if err != nil {
			t.Fatal(err)
		}
		w.rounds[rejoined] = restarted

		w.rounds[recipient].scheme = blind{w.rounds[recipient].scheme, dealer}
		w.train()
		w.until(400, nil)
		if slots, from := w.answers(); len(slots) > 0 {
			t.Errorf("hospital %d has rejoined, and hospitals %v published %v", rejoined, from, slots)
		}
		if o := w.rounds[2].Outcome(); o == nil || o.Sum == nil {
			t.Errorf("hospital %d has rejoined: %+v, want a sum", rejoined, w.rounds[2].Status())
		}
	}
}
