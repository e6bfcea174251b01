package protocol

import (
	"testing"

	"consilium/internal/test/long"
)

// A hospital refuses a second set at a model once it has recorded the first, which it does when it opens it. These tests measure the gap
// that this leaves between two studies, and the price of closing it by a record before PRECOMMIT (docs/design/protocol.md, A second study).

// recorder returns the set that a hospital remembers of a round, or the empty set.
type recorder func(*Round) Set

// atOpening is the rule of the nodes.
func atOpening(r *Round) Set { return r.Certified() }

// atPrecommit remembers the hospital's lock, until the round certifies a choice or the lock moves.
func atPrecommit(r *Round) Set {
	b := r.agreement
	if b.decided != nil || b.lockedView < 0 {
		return r.Certified()
	}

	for _, p := range b.views[uint32(b.lockedView)].proposals {
		if p.id == b.locked {
			return p.payload.Choice.set()
		}
	}
	panic("a lock without its proposal")
}

// secondStudy runs the round of another study among the hospitals that are online, and returns the set that it certifies. All but the
// dishonest hold it to the set that they remember of w.
func (w *world) secondStudy(remembers recorder, online, dishonest Set) Set {
	d := w.d
	d.Step = "second"
	second := newWorldOf(w.t, d)
	for p := range AllOf(d.Thresholds.Parties).Minus(dishonest).members {
		if earlier := remembers(w.rounds[p]); earlier != (Set{}) {
			second.rounds[p].cfg.Admits = func(s Set) bool { return s == earlier }
		}
	}

	second.train()
	second.until(150, func(to Party, m *Message) bool { return online.Has(to) && online.Has(m.From) })
	return second.rounds[online.Parties()[0]].Certified()
}

// packedAgainstThree describes a round of eight hospitals with colluders = 3: q is 6, and 4 openings reveal something.
func packedAgainstThree() Description {
	d := testDescription(8)
	d.Thresholds = d.Thresholds.WithStrictQuorum(3)
	d.Packing = 3
	return d
}

func isAgreement(m *Message, step uint8) bool { return m.Slot.Phase == Agree && m.Slot.Step == step }

// TestASecondStudyNeedsFewerMembers: r+q−n members get two sets at one model, and one fewer do not. They show the first certificate
// only to the r hospitals whose openings they need, and cut the honest ones among these off from the second study.
func TestASecondStudyNeedsFewerMembers(t *testing.T) {
	paillier := testDescription(5)
	paillier.Scheme = SchemePaillier
	paillier.Thresholds = paillier.Thresholds.WithSafeQuorum()

	for name, c := range map[string]struct {
		d       Description
		openers Set
	}{
		"packed":   {packedAgainstThree(), NewSet(5, 6, 7, 8)},
		"paillier": {paillier, NewSet(3, 4, 5)},
	} {
		t.Run(name, func(t *testing.T) {
			if c.d.Scheme == SchemePaillier {
				long.SkipIfShort(t)
			}
			n := c.d.Thresholds.Parties
			all := AllOf(n)

			w := newWorldOf(t, c.d)
			w.train()
			w.until(5, func(to Party, m *Message) bool {
				return c.openers.Has(to) || m.Slot.Phase < Open && !isAgreement(m, stepPrecommit)
			})
			for p := range all.members {
				if opened := w.rounds[n].peers[p].opening != nil; opened != c.openers.Has(p) {
					t.Fatalf("hospital %d has opened the first set: %v, want the openings of %v", p, opened, c.openers)
				}
			}

			two := NewSet(Party(n-1), Party(n))
			rest := all.Minus(c.openers).Or(two)
			if got := w.secondStudy(atOpening, rest, two); got != rest {
				t.Errorf("two members have %v certified, want %v", got, rest)
			}
			if got := w.secondStudy(atOpening, rest, NewSet(Party(n))); got != (Set{}) {
				t.Errorf("one member has %v certified, want no set", got)
			}
			if got := w.secondStudy(atPrecommit, rest, two); got != (Set{}) {
				t.Errorf("despite the records before PRECOMMIT, two members have %v certified, want no set", got)
			}
		})
	}
}

// TestARecordBeforePrecommitStallsHonestHospitals: a study is stopped when one hospital has precommitted. Nothing was certified, but that
// hospital can never learn so, and a later study with a tolerated number of dropouts lacks its vote.
func TestARecordBeforePrecommitStallsHonestHospitals(t *testing.T) {
	w := newWorldOf(t, packedAgainstThree())
	w.train()
	w.until(5, func(to Party, m *Message) bool { return to == 1 || !isAgreement(m, stepPrevote) })

	online := AllOf(6)
	if got := w.secondStudy(atOpening, online, Set{}); got != online {
		t.Errorf("the second study certifies %v, want %v", got, online)
	}
	if got := w.secondStudy(atPrecommit, online, Set{}); got != (Set{}) {
		t.Errorf("with the record before PRECOMMIT the second study certifies %v, want no set", got)
	}
}
