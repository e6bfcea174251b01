package driver

import (
	"slices"
	"time"

	"consilium/protocol"
	"consilium/protocol/pacing"
)

// neverConnected reports whether a hospital is neither connected nor known to have dropped out. Only others can serve it.
func (n *Node) neverConnected(p protocol.Party) bool {
	return !n.hospital.IsConnected(p) && !n.hospital.Offline().Has(p)
}

// offline returns the hospitals that cannot take part at present: those that nobody reaches or whose connection was lost, and
// those outside the audience.
func (n *Node) offline() protocol.Set {
	outsiders := protocol.AllOf(n.hospital.Parties()).Minus(n.audience())
	return n.hospital.Offline().Or(n.unreachable()).Or(outsiders)
}

// awaitsLatecomers reports whether the first round still waits for members to start the study, and names them in a report. A member that has
// begun the round has seen them all, or has waited long enough, and needs this one for its quorum.
func (n *Node) awaitsLatecomers() bool {
	others := n.hospital.Others()
	if n.round > 0 || !n.cfg.Gathers || n.awaited().Len() == 0 || slices.ContainsFunc(others, n.pacer.HasHeard) {
		return false
	}

	late := protocol.NewSet(others...).Minus(n.gossip.topology.Load().subscribers)
	if late.Len() == 0 {
		return false
	}
	if status := (protocol.Status{Waiting: late.Parties(), Awaited: late}); !isSameWait(status, n.lastReported) {
		n.lastReported = status
		n.report(Progress{Step: n.step.Name, Status: status})
	}
	return true
}

// startGrace is how long a node that has just started allows for members that are restarting with it.
const startGrace = 10 * time.Second

// unreachable returns the hospitals that neither this one nor any of its peers can dial. A restarted node has lost no connection to a
// member that died before, and would otherwise wait out every deadline for it. Members get time to start in the first round of a study,
// and for startGrace after this node's own start.
func (n *Node) unreachable() (set protocol.Set) {
	if n.round == 0 || n.uptime() < startGrace {
		return set
	}

	topology := n.gossip.topology.Load()
	peers := topology.subscribers.Minus(protocol.NewSet(n.hospital.Self))
	for _, party := range n.hospital.Apart().Parties() {
		if peers.Within(topology.cutOffFrom[party]) {
			set.Add(party)
		}
	}
	return set
}

// uptime returns the time on the pacer's clock.
func (n *Node) uptime() time.Duration { return time.Since(n.booted) }

func (n *Node) pacedStep() pacing.Step { return n.study.pacedStep(n.thresholds(), n.step) }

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
