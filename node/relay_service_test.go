package node

import (
	"testing"

	"consilium/internal/test/require"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/core/test"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/proto"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/relay"
	"github.com/multiformats/go-multiaddr"

	"consilium/protocol"
)

// TestCircuitsAreNotAllowListed: the address in a circuit is the relay's. It must not replace one of the member's own
// addresses.
func TestCircuitsAreNotAllowListed(t *testing.T) {
	g, member := guardOf(t)
	circuit := multiaddr.StringCast("/ip4/10.0.0.9/tcp/1/p2p/" + member.String() + "/p2p-circuit")
	g.InterceptAddrDial(member, circuit)
	g.InterceptSecured(network.DirInbound, member, &caller{from: circuit.String()})
	if g.allowlist.Allowed(circuit) || len(g.listed[member]) > 0 {
		t.Errorf("%v is on the list", circuit)
	}
}

// TestARelayKnowsTheRoster: the relay decides by the roster, and not only by who is connected.
func TestARelayKnowsTheRoster(t *testing.T) {
	known := &members{parties: map[peer.ID]protocol.Party{"a": 1, "b": 2}}
	g := &rosterGater{members: known}
	if !g.AllowReserve("a", nil) || !g.AllowConnect("a", nil, "b") {
		t.Error("members are refused")
	}
	if g.AllowReserve("x", nil) || g.AllowConnect("x", nil, "b") || g.AllowConnect("a", nil, "x") {
		t.Error("a stranger is served")
	}
}

// TestARelayHasRoomForHundredHospitals: one relay carries all circuits of 100 hospitals that accept no connections.
func TestARelayHasRoomForHundredHospitals(t *testing.T) {
	const hospitals = 100
	g, err := newResourceGuard(&rosterGater{members: &members{}}, true)
	require.NoError(t, err)
	defer g.Close()
	ids := make([]peer.ID, hospitals)
	connections := make([]network.ConnManagementScope, hospitals)
	for i := range ids {
		ids[i] = test.RandPeerIDFatal(t)
		connections[i], err = g.OpenConnection(network.DirInbound, true, multiaddr.StringCast("/ip4/10.0.0.1/tcp/1"))
		require.NoError(t, err)
		require.NoError(t, connections[i].SetPeer(ids[i]))
	}
	open := func(i int, d network.Direction, id libp2p.ID) {
		s, err := g.OpenStream(ids[i], d)
		require.NoError(t, err)
		span, err := connections[i].PeerScope().BeginSpan()
		require.NoError(t, err)
		for _, err := range []error{s.SetProtocol(id), s.SetService(relay.ServiceName),
			span.ReserveMemory(streamWindow, network.ReservationPriorityAlways)} {
			if err != nil {
				t.Fatalf("hospital %d: %v", i, err)
			}
		}
	}
	for i := range ids {
		for j := range i {
			open(i, network.DirInbound, proto.ProtoIDv2Hop)
			open(j, network.DirOutbound, proto.ProtoIDv2Stop)
		}
	}
}
