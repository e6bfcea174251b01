package protocoltest

import (
	"maps"
	"slices"

	"consilium/protocol"
)

// This file judges a study that stands still by the exceptions to the promise of progress (docs/reference/absences.md). It sees
// only the posted messages and the faults, and never asks a round why it waits, so a round cannot excuse its own stall.

// Exception is a reason for which a round may wait for ever. Its text is the one in the manual.
type Exception string

const (
	NoException    Exception = ""
	TooFew         Exception = "Too few hospitals are online"
	HolderLeft     Exception = "A holder left between its prevote and its opening"
	LostAfterVote  Exception = "A needed hospital lost its log while a set was being agreed or opened"
	RestoreGuarded Exception = "A needed hospital was restored, and the number of members is even or the quorum is strict"
	TooManyLost    Exception = "More needed hospitals lost their logs than the quorum tolerates"
)

// Oracle records the latest rounds of a study. It is not safe for concurrent use.
type Oracle struct {
	thresholds protocol.Thresholds
	scheme     string
	rounds     map[uint64]*round
	restored   protocol.Set // have posted nothing since they lost their logs
}

// round is what has been posted in one round.
type round struct {
	joined protocol.Set
	forgot protocol.Set // have lost their logs since they joined
	bound  protocol.Set // by the fast path: their first attestations list the deals of all
	opened protocol.Set // their openings have reached a hospital that is online

	attested map[protocol.Party]protocol.Set // the dealers whose deals each holds
	proposed map[protocol.Slot]protocol.Set
	prevotes map[protocol.Slot]protocol.Set // for a set; without equivocation a view has only one
}

const (
	stepPropose = 0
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
		r = &round{
			attested: map[protocol.Party]protocol.Set{},
			proposed: map[protocol.Slot]protocol.Set{},
			prevotes: map[protocol.Slot]protocol.Set{},
		}
		o.rounds[m.Round] = r
		delete(o.rounds, m.Round-keptRounds)
	}

	r.joined.Add(m.From)
	o.restored = o.restored.Minus(protocol.NewSet(m.From))
	switch {
	case m.Slot.Phase == protocol.Attest:
		r.attested[m.From] = attestedDealers(m)
		// A sliced round votes on its sum, but has the fast path in its agreement on the deals.
		if m.Slot.View == 0 && r.attested[m.From].Len() == o.thresholds.Parties && o.scheme != protocol.SchemePaillier {
			r.bound.Add(m.From)
		}
	case isAgreement(m, stepPropose):
		r.proposed[m.Slot] = proposedSet(m)
	case isPrevoteForSet(m):
		r.prevotes[m.Slot] = r.prevotes[m.Slot].Or(protocol.NewSet(m.From))
	}
}

// RecordHeld notes the messages that a hospital which stays online holds. An opening among them counts although its author has left.
func (o *Oracle) RecordHeld(messages []protocol.Message) {
	for _, m := range messages {
		if r := o.rounds[m.Round]; r != nil && m.Slot.Phase == protocol.Open {
			r.opened.Add(m.From)
		}
	}
}

// LoseLog notes that a hospital has forgotten all that it has posted so far.
func (o *Oracle) LoseLog(p protocol.Party) {
	o.restored.Add(p)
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
	if t.GuardsRestores() {
		intact = intact.Minus(o.restored)
	}
	if intact.Len() < t.Quorum() {
		return o.excuseLostLog(r, intact)
	}

	if o.scheme == protocol.SchemePaillier { // the deals are public, so every key holder can open them
		return NoException
	}
	for slot, voters := range r.prevotes {
		binds := slot.Phase == protocol.Agree && voters.Len() >= t.Quorum()
		if binds && voters.Or(o.holders(r, slot.View)).And(intact).Or(r.opened).Len() < t.Openings() {
			return HolderLeft
		}
	}
	return NoException
}

// holders returns the hospitals that have attested all deals that it takes to open the set of a view.
func (o *Oracle) holders(r *round, view uint32) (holders protocol.Set) {
	dealers := r.proposed[protocol.Slot{Phase: protocol.Agree, View: view}]
	if o.scheme == protocol.SchemeMasked {
		dealers = o.maskers(r)
	}

	for p, held := range r.attested {
		if dealers.Within(held) {
			holders.Add(p)
		}
	}
	return holders
}

// maskers returns the set that the first agreement of scheme masked has decided: the last that a quorum has prevoted, or everybody.
func (o *Oracle) maskers(r *round) protocol.Set {
	maskers := protocol.AllOf(o.thresholds.Parties)
	latest := uint32(0)
	for slot, voters := range r.prevotes {
		if slot.Phase == protocol.Mask && slot.View >= latest && voters.Len() >= o.thresholds.Quorum() {
			latest = slot.View
			maskers = r.proposed[protocol.Slot{Phase: protocol.Mask, View: latest}]
		}
	}
	return maskers
}

// excuseLostLog is Excuse for a round whose quorum needs a hospital that has lost its log.
func (o *Oracle) excuseLostLog(r *round, intact protocol.Set) Exception {
	t := o.thresholds
	overlap := 2*t.Quorum() - t.Parties
	if overlap < 2 || intact.Len() < t.Quorum()-1 {
		return TooManyLost
	}
	if t.GuardsRestores() {
		return RestoreGuarded
	}

	for _, voters := range r.prevotes {
		if voters.Len() >= t.Quorum() {
			return LostAfterVote
		}
	}
	if r.bound.And(intact).Len() > 0 {
		return LostAfterVote
	}
	return NoException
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
