package node

import (
	"time"

	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/peer"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"
	rcmgr "github.com/libp2p/go-libp2p/p2p/host/resource-manager"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/proto"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/relay"
	"github.com/multiformats/go-multiaddr"

	"consilium/protocol"
)

// reservationTTL is how long a relay keeps a reservation that is not renewed.
const reservationTTL = time.Hour

// relayBuffer is the size of a buffer for copying between two hospitals. Each circuit has two.
const relayBuffer = 16 << 10

// streamWindow is the memory that libp2p reserves for every stream, whether it is used or not.
const streamWindow = 256 << 10

// relayResources allows a reservation for every member, even if all share one IP address, and a hospital's circuits to all others.
// It sets no Limit, because libp2p marks circuits with one as limited, and then uses them neither for pubsub nor for streams.
var relayResources = relay.Resources{
	ReservationTTL:        reservationTTL,
	MaxReservations:       protocol.MaxParties,
	MaxReservationsPerIP:  protocol.MaxParties,
	MaxReservationsPerASN: protocol.MaxParties,
	MaxCircuits:           2 * protocol.MaxParties, // both sides may open one at the same time
	BufferSize:            relayBuffer,
}

// newRelay starts a circuit relay v2 service that only members may use.
func newRelay(h host.Host, members *rosterGater) (*relay.Relay, error) {
	return relay.New(h, relay.WithResources(relayResources), relay.WithACL(members))
}

// AllowReserve implements relay.ACLFilter: only members get a reservation.
func (g *rosterGater) AllowReserve(p peer.ID, _ multiaddr.Multiaddr) bool { return g.admitsMember(p) }

// AllowConnect implements relay.ACLFilter: both ends of a circuit must be members.
func (g *rosterGater) AllowConnect(from peer.ID, _ multiaddr.Multiaddr, to peer.ID) bool {
	return g.admitsMember(from) && g.admitsMember(to)
}

// allowCircuits raises the resource limits for the streams that carry circuits, which only members can open. A relay has two such
// streams for each pair of hospitals, and an endpoint one for each peer.
func allowCircuits(limits *rcmgr.ScalingLimitConfig, relays bool) {
	// The limits on streams in each direction: with one peer, and with all peers together.
	const one, all = 4 * protocol.MaxParties, protocol.MaxParties * protocol.MaxParties
	limit := func(streams int) rcmgr.BaseLimit {
		return rcmgr.BaseLimit{
			Streams:         2 * streams,
			StreamsInbound:  streams,
			StreamsOutbound: streams,
			// The relay reserves two buffers for a circuit, and some memory for its own messages.
			Memory: int64(streams) * 3 * relayBuffer,
		}
	}

	none := rcmgr.BaseLimitIncrease{}
	limits.AddServiceLimit(relay.ServiceName, limit(all), none)
	limits.AddServicePeerLimit(relay.ServiceName, limit(one), none)
	for _, id := range []libp2p.ID{proto.ProtoIDv2Hop, proto.ProtoIDv2Stop} {
		limits.AddProtocolLimit(id, limit(all), none)
		limits.AddProtocolPeerLimit(id, limit(one), none)
	}

	system := &limits.SystemBaseLimit
	if relays {
		system.Streams = 2 * all
		system.StreamsInbound = all
		system.StreamsOutbound = all
		system.Memory += all * streamWindow
	}
}
