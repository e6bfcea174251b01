package driver

import (
	"bytes"
	"context"
	"slices"
	"time"

	"consilium/protocol"
)

// minLineRate is the slowest line that a round waits for, in bytes a second: 2 Mbit/s. It bounds how long a hospital that sends a
// chunk now and then can hold up the others.
const minLineRate = 250_000

// minRate returns minLineRate in bytes a tick.
func minRate(tick time.Duration) uint64 { return uint64(minLineRate * tick.Seconds()) }

// ticked returns the event that advances the round's clock, with what this node knows about who is worth waiting for.
func (n *Node) ticked() protocol.Ticked {
	offline := n.offline()
	e := n.pacer.Ticked(offline)
	e.Rejected = n.rejected()
	n.recallAwaits = n.pacer.AwaitedByRestored(offline)

	received := n.bulk.Received()
	e.Progress = received != n.bytesReceived
	n.bytesReceived = received
	return e
}

// sitOutMark ends the digest in the query of a hospital that sits out the query's round. Such a hospital has no slot that is certainly empty, so it
// says so in an exchange, where the connection authenticates it.
var sitOutMark = []byte("sits round out\x00\x00")

// announceSitOut tells all connected hospitals at once not to wait for this one in the running round. Those that connect later
// learn it from their first exchange.
func (n *Node) announceSitOut(ctx context.Context) {
	if n.sittingOut || n.end == nil { // between rounds there is none to sit out
		return
	}
	n.sittingOut = true
	n.uninformed = protocol.NewSet(n.hospital.Others()...)
	n.repeatSitOut(ctx)
}

// repeatSitOut starts exchanges with the hospitals that have not received the mark. An exchange that was already running when this
// hospital began to sit out does not carry it.
func (n *Node) repeatSitOut(ctx context.Context) {
	if n.uninformed == (protocol.Set{}) {
		return
	}
	for _, party := range n.uninformed.And(protocol.NewSet(n.connected()...)).Parties() {
		if !n.exchanging[party].Load() {
			n.uninformed = n.uninformed.Minus(protocol.NewSet(party))
			n.startExchange(ctx, party)
		}
	}
}

// markSitOut adds the mark to a query of the round that this hospital sits out.
func (n *Node) markSitOut(q protocol.Query) protocol.Query {
	if n.sittingOut && q.Round == n.round {
		q.Digest = slices.Concat(q.Digest, sitOutMark)
	}
	return q
}

func hasSitOutMark(q protocol.Query) bool { return bytes.HasSuffix(q.Digest, sitOutMark) }

// noteSitOut records that a hospital sits a round out, if its query says so.
func (n *Node) noteSitOut(r request) {
	if hasSitOutMark(r.query) {
		n.pacer.ObserveSitOut(r.party, r.query.Round)
	}
}
