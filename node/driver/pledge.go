package driver

import (
	"errors"
	"slices"

	"consilium/protocol"
)

// ErrPledged reports a round whose log has a pledge of release 0.6.0, which binds its sender to one set of hospitals. Neither a round that
// disregards it nor a fresh one is safe: either could open the sum of a second set.
var ErrPledged = errors.New("release 0.6.0 has left its open round in a state that this release cannot finish safely, so the study " +
	"cannot go on: start a new one")

// pledgeView is the sequence number of an attestation that is a pledge.
const pledgeView = 1 << 16

// hasPledge reports whether a round's log has a pledge. Where Byzantine members are tolerated there were none, and such a message is only
// evidence against its sender.
func hasPledge(t protocol.Thresholds, records []protocol.Record) bool {
	return t.Liars == 0 && slices.ContainsFunc(records, func(r protocol.Record) bool {
		return r.Message != nil && r.Message.Slot.View == pledgeView
	})
}
