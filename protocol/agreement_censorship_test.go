package protocol

import (
	"slices"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

// blind never attests its victim's deal, even if it holds that.
type blind struct {
	Scheme
	victim Party
}

func (x blind) Check(from Party, deal Body) error {
	if from == x.victim {
		return &Invalid{"none"}
	}
	return x.Scheme.Check(from, deal)
}

// TestOneAttesterCannotCensor: one hospital's attestations do not decide who is in the sum. This holds for any leader and
// every scheme, with and without a tolerated liar. All other hospitals are connected.
func TestOneAttesterCannotCensor(t *testing.T) {
	long.SkipIfShort(t)

	const deviates, victim = 1, 3
	for name, d := range map[string]Description{
		"shamir": testDescription(4), "masked": maskedDescription(4, 0, 2, 64), "masked, f=1": maskedDescription(4, 1, 2, 64),
		"shamir, c=0": {Scheme: SchemeShamir}, "shamir, n=7, c=1": {Scheme: SchemeShamir, Thresholds: Thresholds{Parties: 7, Dropouts: 1}},
	} {
		if d.Length == 0 {
			base := testDescription(max(4, d.Thresholds.Parties))
			base.Thresholds.Dropouts = d.Thresholds.Dropouts
			d = base
		}
		n := d.Thresholds.Parties
		for d.Round = range uint64(n) {
			w := newWorldOf(t, d)
			w.rounds[deviates].scheme = blind{w.rounds[deviates].scheme, victim}
			w.train()
			w.until(300, nil)
			if o := w.rounds[victim].Outcome(); o == nil || !slices.Contains(o.Included, victim) {
				t.Errorf("%s, hospital %d leads: %+v", name, d.leader(0), o)
			}
		}
	}
}

// TestOneAttesterCannotCensorDuringADropout: a dealer that falls silent after it has dealt is in the sum. A connected hospital cannot be kept
// out while others than the deviating one hold its deal.
func TestOneAttesterCannotCensorDuringADropout(t *testing.T) {
	d := testDescription(5)
	w := newWorldOf(t, d)
	w.rounds[1].scheme = blind{w.rounds[1].scheme, 3}
	w.train()
	w.until(300, func(to Party, m *Message) bool { return m.Slot.Phase < Attest || m.From != 2 && to != 2 })
	if o := w.rounds[3].Outcome(); o == nil || !slices.Equal(o.Included, AllOf(5).Parties()) {
		t.Errorf("%+v", o)
	}
}

// TestCensoringLeaderGetsNoVote: a leader that leaves a hospital out gets no vote, even where no liars are tolerated.
func TestCensoringLeaderGetsNoVote(t *testing.T) {
	for _, d := range []Description{testDescription(4), maskedDescription(4, 0, 2, 64)} {
		leader := d.leader(0)
		w := newWorldOf(t, d)
		w.train()
		forged := map[Hash]Message{}
		w.until(300, func(to Party, m *Message) bool {
			content, _ := decodePayload(m.Slot, m.Payload)
			said, attests := content.(attestPayload)
			if to == leader && m.From == 4 && attests { // otherwise it does not vote
				return false
			}
			if m.From == leader && attests { // the others do not vote either
				said.Held = slices.DeleteFunc(slices.Clone(said.Held), func(e partyHash) bool { return e.Party == 4 })
				*m = w.message(leader, m.Slot, said.encode())
			}
			if m.From != leader || m.Slot != (Slot{Phase: Agree, Step: stepPropose}) {
				return m.From != leader || m.Slot.Phase != Agree // its own votes are for another set
			}
			p, err := decodeProposal(m.Payload)
			require.NoError(t, err)
			p.Choice.Included = slices.DeleteFunc(slices.Clone(p.Choice.Included), func(e partyHash) bool { return e.Party == 4 })
			id := p.Choice.id(d.Hash())
			if _, ok := forged[id]; !ok {
				forged[id] = w.message(leader, m.Slot, p.encode())
			}
			*m = forged[id]
			return true
		})
		if o := w.rounds[1].Outcome(); o == nil || len(o.Included) != 4 || len(forged) == 0 {
			t.Errorf("%s: %+v", d.Scheme, o)
		}
	}
}

// paillierLiarWorld tolerates one liar of four.
func paillierLiarWorld(t *testing.T, round uint64) *world {
	t.Helper()
	d := testDescription(4)
	d.Thresholds = Thresholds{Parties: 4, Liars: 1}
	d.Round = round
	d.Scheme = SchemePaillier
	d.Deadlines = d.Deadlines.Again(0, d.Thresholds)
	return newWorldOf(t, d)
}

// excluder deals its victim an additional part that the scheme does not have. So the victim does not hold its deal, and excluder
// does not attest the victim's.
type excluder struct{ blind }

func (x excluder) Deal(update Vector, seed Seed) (Body, error) {
	body, err := x.Scheme.Deal(update, seed)
	if err == nil {
		body.Parts[x.victim] = Chunks{{1}}
	}
	return body, err
}

// TestExtraPartConvictsItsDealer: an additional part convicts its dealer, and keeps no other hospital out.
func TestExtraPartConvictsItsDealer(t *testing.T) {
	long.SkipIfShort(t)

	for round := uint64(4); round < 8; round++ {
		for liar := Party(1); liar <= 4; liar++ {
			victim := liar%4 + 1
			w := paillierLiarWorld(t, round)
			w.rounds[liar].scheme = excluder{blind{w.rounds[liar].scheme, victim}}
			w.train()
			w.until(200, nil)
			for p := Party(1); p <= 4; p++ {
				if p != liar {
					w.finishedFor(t, p, AllOf(4).Minus(NewSet(liar)))
					w.convicted(t, "a part too many", p, liar, Malformed)
				}
			}
		}
	}
}

// noPart makes a deal that has no part for some hospitals.
type noPart struct {
	Scheme
	victims []Party
	whole   *Body
}

func (b noPart) Deal(update Vector, seed Seed) (Body, error) {
	body, err := b.Scheme.Deal(update, seed)
	*b.whole = Body{Parts: map[Party]Source{}}
	for p, part := range body.Parts {
		b.whole.Parts[p] = part
		if slices.Contains(b.victims, p) {
			delete(body.Parts, p)
		}
	}
	return body, err
}

func (b noPart) Prove(deal Body, seed Seed) ([]byte, error) {
	deal.Parts = b.whole.Parts
	return b.Scheme.Prove(deal, seed)
}

// TestMissingPartCausesAComplaint: a missing part does not stop the round either. Only the hospital that lacks it can tell, and complains.
// The dealer has no answer that the others would accept.
func TestMissingPartCausesAComplaint(t *testing.T) {
	for _, world := range []func(*testing.T) *world{maskedLiarWorld, liarWorld} {
		for _, victims := range [][]Party{{1}, {1, 2, 4, 5, 6}} {
			w := world(t)
			w.rounds[3].scheme = noPart{w.rounds[3].scheme, victims, new(Body)}
			w.train()
			w.until(200, nil)
			for p := Party(1); int(p) < len(w.rounds); p++ {
				if p != 3 {
					w.finishedFor(t, p, AllOf(len(w.rounds)-1).Minus(NewSet(3)))
				}
			}
		}
	}
}

// TestSkippingViewsCannotCensor: a hospital skips views when others are further. One such hospital is enough where no liars
// are tolerated. So a hospital could lead as if all others had led before. It holds its attestation back until it has all others.
// Then it proposes a set without its victim, in a view far ahead.
func TestSkippingViewsCannotCensor(t *testing.T) {
	const victim = 4
	for _, d := range []Description{testDescription(4), maskedDescription(4, 0, 2, 64)} {
		for _, agreement := range []Phase{Mask, Agree} {
			if agreement == Mask && d.Scheme != SchemeMasked {
				continue
			}
			const jump = 40
			liar := d.leader(jump)
			held := d.attestSlot(agreement)
			w := newWorldOf(t, d)
			w.train()
			var attested []Message
			w.until(4, func(_ Party, m *Message) bool {
				if m.From == liar && m.Slot == held {
					attested = append(attested, *m)
				}
				return m.From != liar || m.Slot != held && m.Slot.Phase != agreement
			})
			if len(attested) == 0 || w.rounds[1].agreementOf(agreement).started {
				t.Fatalf("%s, agreement %v: the liar is too late: %+v", d.Scheme, agreement, w.rounds[1].Status())
			}
			w.sent = append(attested[:1], w.jumps(liar, victim, agreement, jump)...)
			w.until(400, func(_ Party, m *Message) bool {
				return m.From != liar || m.Slot.Phase != agreement || m.Slot.View == jump || m.Slot.Step > stepPrecommit
			})
			if o := w.rounds[1].Outcome(); o == nil || !slices.Contains(o.Included, victim) {
				t.Errorf("%s, agreement %v: %+v, %+v", d.Scheme, agreement, o, w.rounds[1].Status())
			}
		}
	}
}

// jumps returns a proposal without the victim in a view, and the liar's votes for it.
func (w *world) jumps(liar, victim Party, agreement Phase, view uint32) []Message {
	r := w.rounds[liar]
	a := r.agreementOf(agreement).attests
	c, ok := a.candidateAmong(r.all.Minus(NewSet(victim)))
	if !ok {
		w.t.Fatal("there is nothing to propose")
	}
	slot := Slot{Phase: agreement, View: view}
	id := c.id(w.d.Hash())
	list := []Message{w.message(liar, slot, a.justify(c).encode())}
	for _, slot.Step = range []uint8{stepPrevote, stepPrecommit} {
		list = append(list, w.message(liar, slot, votePayload{id}.encode()))
	}
	return list
}
