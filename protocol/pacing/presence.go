package pacing

import (
	"time"

	"consilium/protocol"
)

// presence tracks a hospital's participation, to decide whether to wait for it. One that joins every round but never deals, because
// its network drops large messages or its training hangs, costs the others two rounds of waiting. In a training, backOff then takes over.
type presence struct {
	last uint64 // the latest round in which it counts as present
	next uint64 // the round after the latest that it has entered
	done uint64 // the round after the latest for which it has sent a result

	// Of the rounds that it has entered since it last committed, dealt or was offline:
	idle int // those that awaited it
	late int // the others

	sitsOut uint64 // the round after the one that it has said it sits out
}

// maxLateRounds is how often a hospital that is catching up gets the next round to wait for it. One that never makes it must not cost
// a deadline in every other round.
const maxLateRounds = 3

func (p *presence) forgive() {
	p.idle = 0
	p.late = 0
}

// observe updates the record with a valid message from the hospital, which arrives in the observer's current round.
func (p *presence) observe(m protocol.Message, current uint64) {
	if m.Slot.Phase == protocol.Combine {
		p.done = max(p.done, m.Round+1)
	}
	switch {
	case m.Slot == protocol.Slot{Phase: protocol.Commit}, m.Slot == protocol.Slot{Phase: protocol.Deal}:
		p.forgive()
		p.last = max(p.last, m.Round)
	case m.Round >= p.next:
		// It has entered a new round. If that did not await it, it may have come too late to deal.
		p.next = m.Round + 1
		if p.last+1 >= m.Round {
			p.idle++
		} else {
			p.late++
		}
		// It counts as present in our current round, and not only in its own. Where rounds are shorter than the download of the model,
		// it always arrives in one that has ended, and no round would ever wait for it.
		if p.idle < 2 && p.late <= maxLateRounds {
			p.last = max(p.last, m.Round, current)
		}
	}
}

// Observe records a message of any round that the session has not refused.
func (p *Pacer) Observe(m protocol.Message) {
	p.presence[m.From].observe(m, p.round.Description.Round)
	delete(p.outside, m.From)
}

// span has the times of the first and the latest of consecutive observations.
type span struct{ first, latest time.Duration }

// ObserveQuery records a hospital's request for messages. One that holds none has not entered its round, and one that keeps asking in that
// state is in a [Recall].
func (p *Pacer) ObserveQuery(party protocol.Party, q protocol.Query, now time.Duration) {
	if len(q.Digest) > 0 || q.Round != p.round.Description.Round {
		delete(p.outside, party)
		return
	}

	s, known := p.outside[party]
	if !known {
		s.first = now
	}
	s.latest = now
	p.outside[party] = s
}

// AwaitedByRestored returns the offline hospitals if the round lacks a quorum because a restored peer waits for one of them.
func (p *Pacer) AwaitedByRestored(offline protocol.Set) protocol.Set {
	d := &p.round.Description
	t := d.Thresholds
	away := offline
	for party, s := range p.outside {
		if s.latest-s.first >= time.Duration(d.Deadlines.Commit)*p.tick {
			away.Add(party)
		}
	}

	if away == offline || !t.GuardsRestores() || t.Parties-away.Len() >= t.Quorum() {
		return protocol.Set{}
	}
	return offline
}

// ObserveSitOut records a hospital's statement that it has lost its log of a round.
func (p *Pacer) ObserveSitOut(party protocol.Party, round uint64) {
	p.presence[party].sitsOut = round + 1
}

// HasHeard reports whether anything has been observed of a hospital.
func (p *Pacer) HasHeard(party protocol.Party) bool { return p.presence[party] != presence{} }

// HasFinishedBefore reports whether a hospital has signed the result of the round before the given one, or of a later round.
func (p *Pacer) HasFinishedBefore(party protocol.Party, round uint64) bool {
	return p.presence[party].done >= round
}

// Absent returns the hospitals that a round need not wait for: those that are offline, and those not present for two rounds.
func (p *Pacer) Absent(round uint64, offline protocol.Set) protocol.Set {
	if p.roundsEntered < 2 { // a hospital that has only just started has had no chance to see who is present
		return offline
	}

	absent := offline
	for _, party := range p.others {
		if p.presence[party].last+1 < round {
			absent.Add(party)
		}
	}
	return absent
}
