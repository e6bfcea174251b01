package driver

import (
	"slices"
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

// observe updates the record with a valid message from the hospital.
func (p *presence) observe(m protocol.Message) {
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
		if p.idle < 2 && p.late <= maxLateRounds {
			p.last = max(p.last, m.Round)
		}
	}
}

// neverConnected reports whether a hospital is neither connected nor known to have dropped out. Only others can serve it.
func (n *Node) neverConnected(p protocol.Party) bool {
	return !n.hospital.IsConnected(p) && !n.hospital.Offline().Has(p)
}

// absent returns the hospitals that a round need not wait for: those whose connection was lost, those outside the audience, and
// those not present for two rounds.
func (n *Node) absent() protocol.Set {
	set := n.hospital.Offline()
	for _, p := range n.hospital.Others() {
		// A node that has only just started has had no chance to see who is present.
		if !n.admits(p) || n.roundsEntered >= 2 && n.present[p].last+1 < n.round {
			set.Add(p)
		}
	}
	return set
}

// warnLeftOut logs when this hospital begins to be left out of the sums because its training takes too long.
func (n *Node) warnLeftOut(o protocol.Outcome) {
	wait := time.Duration(n.study.Deadlines.Commit) * n.study.Tick
	late := o.Sum != nil && !slices.Contains(o.Included, n.hospital.Self) && !n.trained && time.Since(n.started) > wait
	if late && !n.late {
		n.hospital.Logger.Warn("this hospital's update came too late for the sum: raise `training` in [deadlines] of the study, or "+
			"train less", "round", n.round)
	}
	n.late = late
}
