package node

import (
	"context"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"
)

// migrationTimeout exceeds pubsub's longest backoff before it reopens a stream. It gives up after a few attempts.
const migrationTimeout = 15 * time.Second

// migratingHost orders pubsub's move from a circuit to a direct connection (see leaveCircuits).
//
// Pubsub forgets a peer's subscriptions when its own outbound stream ends, and a peer announces them only at the start of its stream.
// If the peer moved first, they would be read and then forgotten for good. So its direct stream is not read until this hospital's
// pubsub has given up its relayed one.
type migratingHost struct {
	host.Host
	hospital *Hospital

	// relayed has a channel for each peer to which pubsub's latest stream runs in a circuit. It is closed when pubsub asks for the next
	// stream, which follows its forgetting.
	relayed sync.Map
}

func (m *migratingHost) NewStream(ctx context.Context, to peer.ID, ids ...libp2p.ID) (network.Stream, error) {
	m.forget(to)
	s, err := m.Host.NewStream(ctx, to, ids...)
	if err != nil || !isRelayed(s.Conn()) {
		return s, err
	}

	// A direct connection that came up meanwhile has found no stream to move. One that comes later finds this one.
	m.relayed.Store(to, make(chan struct{}))
	if m.hospital.isDirect(m.hospital.PartyOf(to)) {
		m.forget(to)
		_ = s.Reset()
		return m.Host.NewStream(ctx, to, ids...)
	}
	return s, nil
}

func (m *migratingHost) forget(p peer.ID) {
	if forgotten, found := m.relayed.LoadAndDelete(p); found {
		close(forgotten.(chan struct{}))
	}
}

func (m *migratingHost) SetStreamHandler(id libp2p.ID, handle network.StreamHandler) {
	m.Host.SetStreamHandler(id, func(s network.Stream) {
		if forgotten, found := m.relayed.Load(s.Conn().RemotePeer()); found && !isRelayed(s.Conn()) {
			select {
			case <-forgotten.(chan struct{}):
			case <-time.After(migrationTimeout):
			case <-m.hospital.ctx.Done():
			}
		}
		handle(s)
	})
}
