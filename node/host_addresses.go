package node

import (
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/peerstore"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	"github.com/multiformats/go-multiaddr"
)

// certifiedPeerstore is a peerstore with the part that the identify protocol asks for by a type assertion.
type certifiedPeerstore interface {
	peerstore.Peerstore
	peerstore.CertifiedAddrBook
}

// signedPeerstore gives the swarm only the addresses that a member has signed. libp2p would also dial those that the member lists in
// the identify protocol, which are all its interfaces: Docker's 172.17.0.1, for one, leads back to the machine that dials.
type signedPeerstore struct {
	certifiedPeerstore
	gater *rosterGater
}

// Addrs implements peerstore.AddrBook.
func (s signedPeerstore) Addrs(id peer.ID) []multiaddr.Multiaddr {
	if party := s.gater.members.parties[id]; party != 0 && s.gater.addresses != nil {
		return s.gater.addresses(party)
	}
	return s.certifiedPeerstore.Addrs(id)
}

// rankDials is libp2p's ranking of addresses, with a further head start for QUIC. libp2p's own is 30 ms in a private network, so TCP
// would race every QUIC handshake that is merely busy, and often both would complete.
func (g *rosterGater) rankDials(addresses []multiaddr.Multiaddr) []network.AddrDelay {
	ranked := swarm.DefaultDialRanker(addresses)
	if g.quicHeadStart == nil || !slices.ContainsFunc(addresses, isQUIC) {
		return ranked
	}

	headStart := g.quicHeadStart()
	for i, dial := range ranked {
		if !isQUIC(dial.Addr) {
			ranked[i].Delay += headStart
		}
	}
	return ranked
}

// quicHeadStart returns how long a dial over TCP waits for one over QUIC. That is short unless UDP is known to pass this hospital's
// firewall.
func (h *Hospital) quicHeadStart() time.Duration {
	if slices.ContainsFunc(h.Host.Network().Conns(), isDirectQUIC) {
		return h.Every(time.Second)
	}
	return swarm.PublicTCPDelay
}
