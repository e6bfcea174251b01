package driver

import (
	"slices"
	"time"

	"consilium/protocol"
)

// The sums before a private training's first gradient decide what it can learn, and an opened sum is never repeated. So these rounds
// wait for a hospital that has dropped out. The wait only narrows the sets that a hospital consents to. It is no part of a round's
// description, and so changes neither the smallest set nor the noise, and hospitals need not agree on when it ends.

// waitsUntil returns the end of the wait, or zero if the position's round has none. Once a sum has lacked a hospital with patients,
// none has.
func (n *Node) waitsUntil() time.Time {
	hasPatients := func(a Absence) bool { return !n.study.Helpers.Has(a.Party) }
	if !n.step.Prepares || n.cfg.WaitsUntil == nil || slices.ContainsFunc(n.absences, hasPatients) {
		return time.Time{}
	}
	return n.cfg.WaitsUntil()
}

// awaited implements protocol.Config.Awaits. A hospital that has withdrawn is outside the audience.
func (n *Node) awaited() protocol.Set {
	if !time.Now().Before(n.waitsUntil()) {
		return protocol.Set{}
	}
	return n.audience().Minus(n.study.Helpers)
}
