package node

import (
	"time"

	"github.com/libp2p/go-libp2p/core/sec"
	"github.com/libp2p/go-libp2p/core/transport"
	"github.com/libp2p/go-libp2p/p2p/muxer/yamux"
	"github.com/libp2p/go-libp2p/p2p/net/upgrader"
	"github.com/libp2p/go-libp2p/p2p/transport/tcp"
)

// A bulk connection (peers_bulk.go) goes to a member's usual TCP port, with the usual handshake. It differs in the name under which
// it asks for yamux.
const (
	bulkMuxerID    = "/consilium/bulk-yamux/1"
	maxBulkStreams = 64              // that a member may have open; a hospital needs one for each download from it
	bulkKeepAlive  = 5 * time.Second // of silence before a ping; yamux closes the connection if that has no answer in ten more
)

// bulkMuxer returns yamux for one end of a bulk connection. Only the end that dials opens streams, and only it sends pings: the other
// end's would wait behind its data.
func bulkMuxer(dials bool) *yamux.Transport {
	muxer := *yamux.DefaultTransport
	muxer.EnableKeepAlive = dials
	muxer.KeepAliveInterval = bulkKeepAlive
	muxer.MaxIncomingStreams = maxBulkStreams
	if dials {
		muxer.MaxIncomingStreams = 0
	}
	return &muxer
}

// newBulkTransport returns the transport that dials bulk connections, under the host's gater and resource limits.
func newBulkTransport(security sec.SecureTransport, guard *resourceGuard) (transport.Transport, error) {
	u, err := upgrader.New([]sec.SecureTransport{security}, []upgrader.StreamMuxer{{ID: bulkMuxerID, Muxer: bulkMuxer(true)}}, nil, guard, guard)
	if err != nil {
		return nil, err
	}
	return tcp.NewTCPTransport(u, guard, nil, tcp.DisableReuseport(), tcp.WithConnectionTimeout(dialTimeout))
}

// bulkListener takes the bulk connections out of those that the swarm accepts.
type bulkListener struct {
	transport.Listener
	guard *resourceGuard
}

// Accept returns the next ordinary connection.
func (l bulkListener) Accept() (transport.CapableConn, error) {
	for {
		c, err := l.Listener.Accept()
		switch {
		case err != nil || c.ConnState().StreamMultiplexer != bulkMuxerID:
			return c, err
		case l.guard.acceptBulk == nil:
			_ = c.Close()
		default:
			go l.guard.acceptBulk(c)
		}
	}
}
