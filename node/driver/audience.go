package driver

import "consilium/protocol"

// admits reports whether a hospital belongs to the study's audience. Pubsub, exchanges and the transfer of parts all ask it at the
// time of sending, so a member that approves later catches up like one that was offline, and one that withdraws is cut off at once.
//
// The thresholds stay those of the whole roster. A member outside the audience counts as offline, and what it delivers is ignored.
// Its own signed messages are still accepted from the others, since they may be in the agreed set of the round in which it withdrew.
func (n *Node) admits(p protocol.Party) bool {
	switch {
	case p == n.hospital.Self:
		return true
	case n.cfg.Approved != nil:
		return n.cfg.Approved(p)
	}
	return n.takesPart(p)
}

// audience returns the hospitals that the study admits now.
func (n *Node) audience() (set protocol.Set) {
	for p := range protocol.Party(n.hospital.Parties()) {
		if n.admits(p + 1) {
			set.Add(p + 1)
		}
	}
	return set
}
