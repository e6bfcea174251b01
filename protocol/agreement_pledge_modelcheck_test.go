package protocol

import (
	"fmt"
	"testing"

	"consilium/internal/test/require"
)

// This file models the pledges of an expected set. As in agreement_modelcheck_test.go, the code says what a hospital does, and the
// model chooses which first attestations it has received. Members that act alike are only counted.

// sight counts the attestations that a member has received from the other members, and from outsiders.
type sight struct {
	pledged, declined, outsiders int
}

// stance is what a member that has pledged does with a sight.
type stance struct {
	decides  bool // without a vote
	released bool // it may prevote for another set
	proposes bool // the expected set, and prevotes for it
}

type pledgeModel struct {
	t        Thresholds
	expected int // members
	stances  map[sight]stance
}

// stanceOfTheCode shows hospital 1 the attestations of a sight. The members come first in the roster. Those that decline, and the
// outsiders, attest everybody except the last member.
func stanceOfTheCode(t *testing.T, th Thresholds, expected int, seen sight) stance {
	d := testDescription(th.Parties)
	d.Thresholds = th
	d.Scheme = "model"
	r, err := NewRound(Config{Self: 1, Description: d, Signer: nullSigner{}, Sealer: testSealer{}, Random: &counter{}}, modelScheme{})
	require.NoError(t, err)

	pledged := attestationOf(AllOf(expected))
	other := attestationOf(r.all.Minus(NewSet(Party(expected))))
	attest := func(first, count int, view uint32, p attestPayload) {
		for from := first; from < first+count; from++ {
			r.attests.record(Message{From: Party(from), Slot: Slot{Phase: Attest, View: view}, Payload: p.encode()}, p)
		}
	}
	attest(1, 1+seen.pledged, pledgeView, pledged)
	attest(2+seen.pledged, seen.declined, 0, other)
	attest(1+expected, seen.outsiders, 0, other)
	r.tick = 1000 // every deadline has passed
	r.absent = r.all.Minus(r.attests.senders)

	b := r.agreement
	own := choice{Included: pledged.Held}
	candidate, ok := r.attests.candidate()
	return stance{
		released: !b.premature(choice{Included: other.Held}),
		proposes: ok && candidate.id(r.hash) == own.id(r.hash) && !b.premature(own) && !b.objectsTo(own),
		decides:  b.decide(),
	}
}

func newPledgeModel(t *testing.T, th Thresholds, expected int) pledgeModel {
	m := pledgeModel{th, expected, map[sight]stance{}}
	for pledged := range expected {
		for declined := range expected - pledged {
			for outsiders := range th.Parties - expected + 1 {
				seen := sight{pledged, declined, outsiders}
				m.stances[seen] = stanceOfTheCode(t, th, expected, seen)
			}
		}
	}
	return m
}

// with returns the model of a protocol with another rule for the release.
func (m pledgeModel) with(released func(sight) bool) pledgeModel {
	stances := map[sight]stance{}
	for seen, s := range m.stances {
		s.released = released(seen)
		stances[seen] = s
	}
	m.stances = stances
	return m
}

// splits reports whether one member can decide the expected set while a quorum prevotes for another, if so many members both pledge
// and decline. Everybody but a locked member is free to prevote.
func (m pledgeModel) splits(equivocators int) bool {
	for declining := range m.expected - equivocators {
		pledging := m.expected - equivocators - declining
		var decides, released bool
		for seen, s := range m.stances {
			if seen.pledged < pledging+equivocators && seen.declined <= declining+equivocators {
				decides = decides || s.decides
				released = released || s.released
			}
		}

		free := m.t.Parties - 1 // of those that have not decided
		if !released {
			free = m.t.Parties - pledging
		}
		if decides && free >= m.t.Quorum() {
			return true
		}
	}
	return false
}

// opensTwo reports whether one equivocator gets k openings of two sets. Every other hospital opens one of them.
func (m pledgeModel) opensTwo() bool {
	return m.splits(1) && 2*(m.t.Openings()-1) <= m.t.Parties-1
}

// blocks reports whether a round can wait for ever with at most c dropouts. The outsiders count among these, and may return. Members
// die before they attest, or after a pledge that has reached all or nobody. The survivors receive each other's attestations.
func (m pledgeModel) blocks() bool {
	outsiders := m.t.Parties - m.expected
	for seen, s := range m.stances {
		silent := m.expected - 1 - seen.pledged - seen.declined
		for dead := silent; outsiders+dead <= m.t.Dropouts && dead <= silent+seen.pledged; dead++ {
			lockedVoters := 1 + seen.pledged - (dead - silent)
			if !s.decides && !s.released && !(s.proposes && lockedVoters >= m.t.Quorum()) {
				return true
			}
		}
	}
	return false
}

// For n ≤ 10 and every size of the expected set, no schedule certifies two sets or blocks the round, and an equivocator opens only one.
// Each rule is also left out, to prove that the model finds the fault.
func TestNoScheduleOfPledgesSplitsOrBlocks(t *testing.T) {
	for n := 4; n <= 10; n++ {
		majority := Thresholds{Parties: n, Dropouts: MostDropouts(n, 0)}
		th := majority.WithSafeQuorum()
		for expected := n - th.Dropouts; expected < n; expected++ {
			label := fmt.Sprintf("%d of %d expected", expected, n)
			m := newPledgeModel(t, th, expected)
			if m.splits(0) || m.opensTwo() || m.blocks() {
				t.Errorf("%s: splits %v, opens two sets %v, blocks %v; want none", label, m.splits(0), m.opensTwo(), m.blocks())
			}

			if !m.with(func(seen sight) bool { return seen.declined+seen.outsiders > 0 }).splits(0) {
				t.Errorf("%s: the model does not see that an outsider must release nobody", label)
			}
			if !m.with(func(sight) bool { return false }).blocks() {
				t.Errorf("%s: the model does not see that a declining member must release the lock", label)
			}
			if majority != th && !newPledgeModel(t, majority, expected).opensTwo() {
				t.Errorf("%s: the model does not see that pledges need 2k > n+1", label)
			}
		}

		if d := (Description{Thresholds: majority}); d.allowsPledges() != (majority == th) {
			t.Errorf("the majority of %d allows pledges: %v, want %v", n, d.allowsPledges(), majority == th)
		}
	}
}
