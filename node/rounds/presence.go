package rounds

import (
	"slices"
	"time"

	"consilium/protocol"
)

// presence is what is known of a hospital's part in the rounds. One that greets each of
// them and never has anything to deal, because its network loses what is long or its
// training hangs, costs the others two rounds' wait, once.
type presence struct {
	last uint64 // round in which it was there
	idle int    // rounds since its last deal, or its word that it has none, in which it said something
	next uint64 // the round after the latest of these
	done uint64 // the round after the latest whose result it has
}

// heard notes a message of the hospital.
func (p *presence) heard(m protocol.Message) {
	if m.Slot.Phase == protocol.Combine {
		p.done = max(p.done, m.Round+1)
	}
	switch {
	case m.Slot == protocol.Slot{Phase: protocol.Commit}, m.Slot == protocol.Slot{Phase: protocol.Deal}:
		p.idle, p.last = 0, max(p.last, m.Round)
	case m.Round >= p.next:
		p.next = m.Round + 1
		if p.idle++; p.idle == 1 {
			p.last = max(p.last, m.Round)
		}
	}
}

// apart records that a hospital was never connected with this one: only others can help it.
func (n *Node) apart(p protocol.Party) bool {
	return !n.hospital.IsConnected(p) && !n.hospital.Offline().Has(p)
}

// absent are the hospitals that need not be waited for: their connection is lost, or they
// were not there for two rounds.
func (n *Node) absent() protocol.Set {
	set := n.hospital.Offline()
	for _, p := range n.hospital.Others() {
		if n.begun >= 2 && n.present[p].last+1 < n.round {
			set.Add(p)
		}
	}
	return set
}

// warnLeftOut logs when this hospital begins to be left out of the sums because its training takes too long.
func (n *Node) warnLeftOut(o protocol.Outcome) {
	wait := time.Duration(n.cfg.Study.Deadlines.Commit) * n.cfg.Study.TickLength()
	late := o.Sum != nil && !slices.Contains(o.Included, n.hospital.Self) && !n.trained && time.Since(n.started) > wait
	if late && !n.late {
		n.hospital.Logger.Warn("this hospital's update came too late for the sum: raise `training` in [deadlines] of the study, or "+
			"train less", "round", n.round)
	}
	n.late = late
}
