package node

import (
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/protocol"
)

// pruneInterval is the time between two attempts to close a member's surplus connections.
const pruneInterval = 2 * time.Second

// directConns returns the connections to a member that pass no relay, the oldest first.
func (h *Hospital) directConns(p protocol.Party) []network.Conn {
	return slices.DeleteFunc(h.Host.Network().ConnsToPeer(h.PeerID(p)), isRelayed)
}

// pruneDuplicates leaves one direct connection to a member, after both sides have dialled at once or both transports have answered.
// Circuits stay, as the fallback. Only the higher party number prunes, or each side might close the one that the other keeps.
func (p *peerManager) pruneDuplicates(party protocol.Party) {
	h := p.hospital
	if party > h.Self || len(h.directConns(party)) < 2 || !p.pruning[party].CompareAndSwap(false, true) {
		return
	}

	h.Go(func() {
		if !h.sleep(pruneInterval) {
			return
		}
		if conns := h.directConns(party); len(conns) > 1 {
			p.closeSurplus(conns)
		}
		p.pruning[party].Store(false)
		p.pruneDuplicates(party)
	})
}

// closeSurplus closes all of a member's connections but the best one, as far as that interrupts nothing.
func (p *peerManager) closeSurplus(conns []network.Conn) {
	best := p.bestConn(conns)
	surplus := slices.DeleteFunc(conns, func(c network.Conn) bool { return c == best || isInUse(c) })
	if len(surplus) == 0 {
		return
	}

	// The best one may be left over from before the member's restart.
	if _, err := p.detector.probe(best, probeTimeout); err != nil {
		return
	}
	for _, c := range surplus {
		if !isInUse(c) {
			_ = c.Close()
		}
	}
}

// bestConn returns the oldest connection over the preferred transport, or else the oldest.
func (p *peerManager) bestConn(conns []network.Conn) network.Conn {
	h := p.hospital
	preferred := transportQUIC
	if h.avoids(h.PartyOf(conns[0].RemotePeer()), transportQUIC) {
		preferred = transportTCP
	}
	return conns[max(0, slices.IndexFunc(conns, func(c network.Conn) bool { return transportOf(c.RemoteMultiaddr()) == preferred }))]
}

// isInUse reports whether a connection has a stream other than pubsub's, which move to another connection by themselves.
func isInUse(c network.Conn) bool {
	return slices.ContainsFunc(c.GetStreams(), func(s network.Stream) bool { return s.Protocol() != GossipProtocol })
}
