package node

import (
	"context"
	"crypto/rand"
	"testing"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/metrics"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/transport"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	"github.com/multiformats/go-multiaddr"

	"consilium/internal/test/await"
	"consilium/internal/test/require"
	"consilium/protocol"
)

// A member has eight connection slots. A connection that it closes before the listener has accepted it must release its slot,
// or the member is locked out until a restart. The test owns the accept loop, so that every other connection closes that early.
func TestEarlyClosesLeakNoSlot(t *testing.T) {
	loopback := multiaddr.StringCast("/ip4/127.0.0.1/tcp/0")
	roster := &members{parties: map[peer.ID]protocol.Party{}}
	member := func() (transport.Transport, peer.ID) {
		key, _, err := crypto.GenerateEd25519Key(rand.Reader)
		require.NoError(t, err)
		h, err := newHost(key, &rosterGater{members: roster}, false, metrics.NewBandwidthCounter())
		require.NoError(t, err)
		t.Cleanup(func() { h.Close() })

		roster.parties[h.ID()] = protocol.Party(len(roster.parties) + 1)
		return h.Network().(*swarm.Swarm).TransportForListening(loopback), h.ID()
	}
	server, id := member()
	client, _ := member()

	listener, err := server.Listen(loopback)
	require.NoError(t, err)
	ctx, cancel := await.Context(t)
	defer cancel()
	context.AfterFunc(ctx, func() { listener.Close() })

	for i := range 40 {
		early, err := client.Dial(ctx, listener.Multiaddr(), id)
		if err != nil {
			t.Fatalf("no connection after %d early closes: %v", i, err)
		}
		early.Close()

		kept, err := client.Dial(ctx, listener.Multiaddr(), id)
		if err != nil {
			t.Fatalf("no connection after %d early closes: %v", i+1, err)
		}
		for accepted := false; !accepted; {
			c, err := listener.Accept()
			if err != nil {
				t.Fatalf("nothing is accepted after %d early closes: %v", i+1, err)
			}
			accepted = c.RemoteMultiaddr().Equal(kept.LocalMultiaddr())
			c.Close()
		}
		kept.Close()
	}
}
