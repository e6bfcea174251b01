// Package liveness judges a study that stands still by the exceptions to the promise of progress, which docs/dropouts.md lists. It sees
// only the posted messages and the faults, and never asks a round why it waits, so a round cannot excuse its own stall.
package liveness

import (
	"bytes"
	"maps"
	"slices"

	"consilium/protocol"
)

// Exception is a reason for which a round may wait for ever. Its text is the one in the manual.
type Exception string

const (
	None          Exception = ""
	TooFew        Exception = "Too few hospitals are online"
	HolderLeft    Exception = "A holder left between its prevote and its opening"
	LostAfterVote Exception = "A needed hospital lost its log while a set was being agreed or opened"
	LostAmongEven Exception = "A needed hospital lost its log, and the number of members is even"
	TooManyLost   Exception = "More needed hospitals lost their logs than the quorum tolerates"
)

// Oracle records the latest rounds of a study. It is not safe for concurrent use.
type Oracle struct {
	thresholds protocol.Thresholds
	scheme     string
	rounds     map[uint64]*round
}

// round is what has been posted in one round.
type round struct {
	joined   protocol.Set
	forgot   protocol.Set // have lost their logs since they joined
	dealt    protocol.Set
	fastPath bool                           // somebody may have attested the deals of all, which binds it
	prevotes map[protocol.Slot]protocol.Set // for a set; without equivocation a view has only one
}

const (
	stepPrevote = 1
	keptRounds  = 8
)

// NewOracle returns the oracle of a study that has posted nothing yet.
func NewOracle(t protocol.Thresholds, scheme string) *Oracle {
	return &Oracle{thresholds: t, scheme: scheme, rounds: map[uint64]*round{}}
}

// Record notes a message that its author has posted, whether or not it arrives.
func (o *Oracle) Record(m protocol.Message) {
	r := o.rounds[m.Round]
	if r == nil {
		r = &round{prevotes: map[protocol.Slot]protocol.Set{}}
		o.rounds[m.Round] = r
		delete(o.rounds, m.Round-keptRounds)
	}

	r.joined.Add(m.From)
	switch {
	case m.Slot == protocol.Slot{Phase: protocol.Deal}:
		r.dealt.Add(m.From)
	case m.Slot == protocol.Slot{Phase: protocol.Attest}:
		r.fastPath = r.fastPath || r.dealt.Len() == o.thresholds.Parties && o.scheme != protocol.SchemePaillier
	case isPrevoteForSet(m):
		r.prevotes[m.Slot] = r.prevotes[m.Slot].Or(protocol.NewSet(m.From))
	}
}

func isPrevoteForSet(m protocol.Message) bool {
	if m.Slot.Phase != protocol.Agree && m.Slot.Phase != protocol.Mask || m.Slot.Step != stepPrevote {
		return false
	}

	var none protocol.Hash
	empty := protocol.Digest("consilium/set/1", m.Description[:], make([]byte, 4)) // no holders and no deals
	return !bytes.Equal(m.Payload, none[:]) && !bytes.Equal(m.Payload, empty[:])
}

// LoseLog notes that a hospital has forgotten all that it has posted so far.
func (o *Oracle) LoseLog(p protocol.Party) {
	for _, r := range o.rounds {
		if r.joined.Has(p) {
			r.forgot.Add(p)
		}
	}
}

// Excuse returns the exception that covers a standstill of these hospitals, or None if they should have advanced.
func (o *Oracle) Excuse(online protocol.Set) Exception {
	t := o.thresholds
	if online.Len() < max(t.Parties-t.Dropouts, t.SmallestSet()) {
		return TooFew
	}

	r := o.latestRoundOf(online)
	intact := online.Minus(r.forgot)
	if intact.Len() < t.Quorum() {
		return o.excuseLostLog(r, intact)
	}

	// Under paillier the deals are public, so every key holder can open them.
	for slot, voters := range r.prevotes {
		binds := slot.Phase == protocol.Agree && voters.Len() >= t.Quorum()
		if binds && voters.And(intact).Len() < t.Quorum() && o.scheme != protocol.SchemePaillier {
			return HolderLeft
		}
	}
	return None
}

// excuseLostLog is Excuse for a round whose quorum needs a hospital that has lost its log.
func (o *Oracle) excuseLostLog(r *round, intact protocol.Set) Exception {
	t := o.thresholds
	overlap := 2*t.Quorum() - t.Parties
	if overlap < 2 || intact.Len() < t.Quorum()-1 {
		return TooManyLost
	}

	for _, voters := range r.prevotes {
		if voters.Len() >= t.Quorum() {
			return LostAfterVote
		}
	}
	if r.fastPath {
		return LostAfterVote
	}
	if overlap == 2 {
		return LostAmongEven
	}
	return None
}

// latestRoundOf returns the latest round that one of the hospitals remembers. Those in earlier rounds have no excuse: they must catch up.
func (o *Oracle) latestRoundOf(hospitals protocol.Set) *round {
	for _, number := range slices.Backward(slices.Sorted(maps.Keys(o.rounds))) {
		if r := o.rounds[number]; r.joined.Minus(r.forgot).And(hospitals) != (protocol.Set{}) {
			return r
		}
	}
	return &round{}
}
