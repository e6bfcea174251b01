package nodetest

import (
	"context"
	"testing"

	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/relay"
)

// Relay runs a circuit relay for everybody on a host. Once the context silent is done, the relay discards all traffic while its
// circuits stay open.
func Relay(t testing.TB, h host.Host, silent context.Context) (end func()) {
	t.Helper()
	r, err := relay.New(silentHost{h, silent}, relay.WithInfiniteLimits())
	if err != nil {
		t.Fatal(err)
	}
	return func() { _ = r.Close() } // never fails
}

type silentHost struct {
	host.Host
	silent context.Context
}

func (h silentHost) SetStreamHandler(id protocol.ID, handle network.StreamHandler) {
	h.Host.SetStreamHandler(id, func(s network.Stream) { handle(silentStream{s, h.silent}) })
}

func (h silentHost) NewStream(ctx context.Context, p peer.ID, ids ...protocol.ID) (network.Stream, error) {
	s, err := h.Host.NewStream(ctx, p, ids...)
	return silentStream{s, h.silent}, err
}

type silentStream struct {
	network.Stream
	silent context.Context
}

func (s silentStream) Write(data []byte) (int, error) {
	if s.silent.Err() != nil {
		return len(data), nil // it is lost
	}
	return s.Stream.Write(data)
}
