package protocol

import (
	"slices"
	"testing"

	"consilium/internal/test/require"
)

// maskedLiarWorld makes a world of four that tolerates one liar, with scheme masked.
func maskedLiarWorld(t *testing.T) *world {
	t.Helper()
	d := maskedDescription(4, 1, 2, 64)
	return newWorldOf(t, d)
}

// crookedMasks deals hospital 2 a share that does not match its commitment.
type crookedMasks struct{ Scheme }

func (b crookedMasks) Deal(update Vector, seed Seed) (Body, error) {
	body, err := b.Scheme.Deal(update, seed)
	if err != nil {
		return body, err
	}
	part, err := ReadAll(body.Parts[2])
	if err != nil {
		return body, err
	}
	part = Chunks{slices.Clone(part[0])}
	part[0][0] ^= 1
	body.Parts[2] = part
	return body, nil
}

// TestInvalidAnswerExcludesAMasker: a dealer publishes something that it did not deal, or that does not match its
// commitments. The complaint stays open, and no hospital masks over such a deal.
func TestInvalidAnswerExcludesAMasker(t *testing.T) {
	for what, falsify := range map[string]func(*answerPayload){
		"not valid":    nil,
		"another part": func(p *answerPayload) { p.Membership.Salt[0] ^= 1 },
	} {
		t.Run(what, func(t *testing.T) {
			w := maskedLiarWorld(t)
			if falsify == nil {
				w.rounds[3].scheme = crookedMasks{w.rounds[3].scheme}
			}
			w.train()
			published := 0
			w.until(150, func(to Party, m *Message) bool {
				if m.From == 3 && m.Slot.Phase == Check {
					published++
					if falsify != nil {
						p, err := decodeAnswer(m.Payload)
						require.NoError(t, err)
						falsify(&p)
						*m = w.message(3, m.Slot, p.encode())
					}
				}
				return falsify == nil || w.badly(m, 3, 2)
			})
			if published == 0 {
				t.Fatal("nothing is published: the test shows nothing")
			}
			for _, p := range []Party{1, 2, 4} {
				w.finishedFor(t, p, NewSet(1, 2, 4))
				w.convicted(t, what, p, 3, InvalidAnswer)
				for _, a := range w.rounds[p].attests.latest {
					if a != nil && a.message.From == 2 && a.set.Has(3) {
						t.Errorf("hospital 2 attests the deal")
					}
				}
			}
		})
	}
}

// TestInvalidAnswerSettlesNoComplaint: an invalid answer does not end the complaint, even before the evidence against the dealer
// has an effect.
func TestInvalidAnswerSettlesNoComplaint(t *testing.T) {
	w := maskedLiarWorld(t)
	w.run(Attest)
	r := w.rounds[1]
	w.deliver(1, w.message(2, Slot{Phase: Attest},
		attestPayload{Held: []partyHash{{1, r.peers[1].deal.root()}, {2, r.peers[2].deal.root()}, {4, r.peers[4].deal.root()}}}.encode()))
	for status, open := range map[dealStatus]bool{dealPending: true, dealInvalid: true, dealHeld: false} {
		r.peers[3].answers[2] = &answerState{status: status}
		if r.hasComplaint(2, 3) != open {
			t.Errorf("with an answer of status %d the complaint is open: %v", status, !open)
		}
	}
}

// whoMasks returns hospital 1 with the attestations of all. Its function reports whether that hospital votes against a new choice
// of who masks.
func whoMasks(t *testing.T, d Description) (*Round, func(included []partyHash, view uint32) bool) {
	t.Helper()
	w := newWorldOf(t, d)
	w.run(Mask)
	r := w.rounds[1]
	return r, func(included []partyHash, view uint32) bool {
		b := r.masking.join
		b.view = view
		b.led = Set{}
		for led := range view {
			b.led.Add(b.leader(led))
		}
		return b.objectsTo(choice{Holders: r.attests.holdersOf(included), Included: included})
	}
}

// TestLeaderCannotCensorMaskers: a hospital does not vote for only a part of its own best choice, until every hospital has led
// once.
func TestLeaderCannotCensorMaskers(t *testing.T) {
	r, excludes := whoMasks(t, maskedDescription(5, 0, 2, 64))
	c, ok := r.attests.candidate()
	if !ok || len(c.Included) != 5 {
		t.Fatalf("the test shows nothing: %+v", c)
	}
	for view, want := range map[uint32]bool{0: true, 4: true, 5: false} {
		if got := excludes(c.Included[:4], view); got != want {
			t.Errorf("in view %d it votes against a part: %v", view, got)
		}
		if excludes(c.Included, view) {
			t.Errorf("in view %d it votes against all", view)
		}
	}
}

// TestEligibleMaskerIsNeverOmitted: where liars are tolerated, a choice must not leave out a deal that fits in by the present
// attestations. That holds after all have led, too.
func TestEligibleMaskerIsNeverOmitted(t *testing.T) {
	r, excludes := whoMasks(t, maskedDescription(4, 1, 2, 64))
	c, ok := r.attests.candidate()
	if !ok || len(c.Included) != 4 {
		t.Fatalf("the test shows nothing: %+v", c)
	}
	for _, view := range []uint32{0, 4, 40} {
		if !excludes(c.Included[1:], view) {
			t.Errorf("in view %d it votes for a choice without hospital 1", view)
		}
		if excludes(c.Included, view) {
			t.Errorf("in view %d it votes against all", view)
		}
	}
	r.convicted.Add(4)
	if excludes(c.Included[:3], 4) {
		t.Error("it wants a proved liar in")
	}
}
