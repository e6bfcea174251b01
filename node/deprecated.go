package node

import (
	"context"

	"github.com/libp2p/go-libp2p/core/network"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"

	"consilium/node/streams"
	"consilium/protocol"
)

// NewBulkStream is like NewStream, but prefers a TCP connection that carries only large downloads.
//
// Deprecated: use package bulk for downloads, and [Hospital.NewStream] for anything else.
func (h *Hospital) NewBulkStream(ctx context.Context, p protocol.Party, id libp2p.ID) (network.Stream, error) {
	return h.NewStream(streams.ForBulk(ctx), p, id)
}
