package node

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"
	"github.com/multiformats/go-multiaddr"

	"consilium/internal/test/require"
)

// directHost has one direct connection, and keeps the stream handler that it is given.
type directHost struct {
	host.Host
	handle network.StreamHandler
}

type directStream struct{ network.Stream }

type directConn struct{ network.Conn }

func (h *directHost) SetStreamHandler(_ libp2p.ID, handle network.StreamHandler) { h.handle = handle }

func (*directHost) NewStream(context.Context, peer.ID, ...libp2p.ID) (network.Stream, error) {
	return directStream{}, nil
}

func (directStream) Conn() network.Conn { return directConn{} }
func (directConn) RemotePeer() peer.ID  { return "member" }

func (directConn) RemoteMultiaddr() multiaddr.Multiaddr {
	return multiaddr.StringCast("/ip4/127.0.0.1/udp/1/quic-v1")
}

func TestSubscriptionsAreReadAfterPubsubHasLeftTheCircuit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		inner := new(directHost)
		read := make(chan struct{}, 1)
		m := &migratingHost{Host: inner, hospital: &Hospital{ctx: t.Context()}}
		m.SetStreamHandler(GossipProtocol, func(network.Stream) { read <- struct{}{} })
		m.relayed.Store(peer.ID("member"), make(chan struct{}))

		go inner.handle(directStream{})
		synctest.Wait()
		if len(read) > 0 {
			t.Fatal("the member's subscriptions were read while pubsub was still to forget them")
		}

		_, err := m.NewStream(t.Context(), "member", GossipProtocol)
		require.NoError(t, err)
		synctest.Wait()
		if len(read) == 0 {
			t.Error("they were not read after pubsub had opened its next stream")
		}
	})
}
