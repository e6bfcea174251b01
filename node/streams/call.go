package streams

import (
	"context"
	"io"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"

	"consilium/protocol"
)

// Dialer opens streams to the members of a federation.
type Dialer interface {
	NewStream(context.Context, protocol.Party, libp2p.ID) (network.Stream, error)
}

// Call opens a stream to a hospital and runs f on it. The time limit applies to the opening and to f separately.
func Call(ctx context.Context, d Dialer, party protocol.Party, id libp2p.ID, limit time.Duration,
	f func(network.Stream) error) error {
	opening, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	stream, err := d.NewStream(opening, party, id)
	if err != nil {
		return err
	}
	return WithDeadline(ctx, stream, limit, func() error { return f(stream) })
}

// Fetch sends a request to a hospital, and lets consume read the response.
func Fetch(ctx context.Context, d Dialer, party protocol.Party, id libp2p.ID, limit time.Duration, request []byte,
	consume func(io.Reader) error) error {
	return Call(ctx, d, party, id, limit, func(stream network.Stream) error {
		if _, err := stream.Write(request); err != nil {
			return err
		}
		if err := stream.CloseWrite(); err != nil {
			return err
		}
		return consume(stream)
	})
}

// WithDeadline runs f under a deadline for the stream, which it resets on failure or cancellation and closes otherwise.
func WithDeadline(ctx context.Context, stream network.Stream, limit time.Duration, f func() error) error {
	_ = stream.SetDeadline(time.Now().Add(limit))
	defer context.AfterFunc(ctx, func() { _ = stream.Reset() })()
	if err := f(); err != nil {
		_ = stream.Reset()
		return err
	}
	_ = stream.Close() // may fail if the peer has closed first, which is harmless
	return nil
}
