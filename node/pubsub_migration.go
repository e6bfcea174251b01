package node

import (
	"context"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	pb "github.com/libp2p/go-libp2p-pubsub/pb"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

const (
	gossipWriteTimeout = 30 * time.Second // as in pubsub
	reopenInterval     = time.Second      // between two replacements of a stream, in case the peer resets each

	subscriptionsField protowire.Number = 1 // of RPC in libp2p's pubsub specification
)

// migratingHost lets pubsub move between the connections to a member: from a circuit to a direct one and back, or off a duplicate.
//
// Pubsub forgets a peer's subscriptions when its own outbound stream ends, and a peer announces them only at the start of its stream.
// So they would be lost for good whenever the peer moves first, or not at all. Here the outbound stream lasts while the peer is
// connected.
type migratingHost struct {
	host.Host
	hospital *Hospital
	outbound sync.Map // peer.ID to its latest *migratingStream
}

func (m *migratingHost) NewStream(ctx context.Context, to peer.ID, _ ...libp2p.ID) (network.Stream, error) {
	first, err := m.open(ctx, to)
	if err != nil {
		return nil, err
	}

	s := &migratingStream{Stream: first, host: m, turn: make(chan struct{}, 1), topics: map[string]*pb.RPC_SubOpts{}}
	s.carrier.Store(&first)
	m.outbound.Store(to, s)
	return s, nil
}

// open opens a stream of pubsub on the best connection.
func (m *migratingHost) open(ctx context.Context, to peer.ID) (network.Stream, error) {
	s, err := m.Host.NewStream(ctx, to, GossipProtocol)

	// A direct connection that came up meanwhile has found no stream to move. One that comes later finds this one: see leaveCircuits.
	if err == nil && isRelayed(s.Conn()) && m.hospital.isDirect(m.hospital.PartyOf(to)) {
		_ = s.Reset()
		return m.Host.NewStream(ctx, to, GossipProtocol)
	}
	return s, err
}

// SetStreamHandler answers each new stream of a peer with this hospital's subscriptions, in case the peer has forgotten them.
func (m *migratingHost) SetStreamHandler(id libp2p.ID, handle network.StreamHandler) {
	m.Host.SetStreamHandler(id, func(s network.Stream) {
		if outbound, found := m.outbound.Load(s.Conn().RemotePeer()); found {
			m.hospital.Go(outbound.(*migratingStream).repeatSubscriptions)
		}
		handle(s)
	})
}

// migratingStream is pubsub's outbound stream to one peer. When the stream that carries it ends, it opens another. Messages in flight
// may be lost, which the exchanges of a study repair.
type migratingStream struct {
	network.Stream // the first carrier, for Conn and Protocol
	host           *migratingHost
	carrier        atomic.Pointer[network.Stream]
	ended          atomic.Bool
	repeating      atomic.Bool // repeatSubscriptions waits for the turn

	turn     chan struct{} // held to write or to replace the carrier; no mutex, because it is held across the network
	topics   map[string]*pb.RPC_SubOpts
	reopened time.Time
}

// Read blocks until the stream has ended for good. That is all that pubsub reads for.
func (s *migratingStream) Read(p []byte) (int, error) {
	for {
		carrier := s.carrier.Load()
		n, err := (*carrier).Read(p)
		if err == nil {
			return n, nil
		}
		_ = (*carrier).Reset() // ends a write that holds the turn

		s.turn <- struct{}{}
		if s.carrier.Load() == carrier {
			err = s.reopen()
		} else {
			err = nil // Write has replaced it
		}
		<-s.turn
		if err != nil {
			return 0, err
		}
	}
}

// Write takes one length-prefixed RPC.
func (s *migratingStream) Write(frame []byte) (int, error) {
	s.turn <- struct{}{}
	defer func() { <-s.turn }()
	s.recordSubscriptions(frame)

	if s.send(frame) != nil {
		if err := s.reopen(); err != nil {
			return 0, err
		}
		_ = s.send(frame) // Read notices a second failure
	}
	return len(frame), nil
}

// send writes to the carrier, and resets it if that fails. The caller holds the turn.
func (s *migratingStream) send(frame []byte) error {
	carrier := *s.carrier.Load()
	_ = carrier.SetWriteDeadline(time.Now().Add(gossipWriteTimeout))
	_, err := carrier.Write(frame)
	if err != nil {
		_ = carrier.Reset()
	}
	return err
}

// reopen replaces the carrier, or ends the stream if the peer has no connection left. The caller holds the turn.
func (s *migratingStream) reopen() error {
	h := s.host.hospital
	to := s.Conn().RemotePeer()
	if s.ended.Load() || !h.IsConnected(h.PartyOf(to)) || !h.sleep(reopenInterval-time.Since(s.reopened)) {
		s.ended.Store(true)
		return net.ErrClosed
	}

	s.reopened = time.Now()
	next, err := s.host.open(network.WithNoDial(h.ctx, "move pubsub"), to)
	if err != nil {
		s.ended.Store(true)
		return err
	}

	s.carrier.Store(&next)
	if s.ended.Load() { // pubsub has ended the previous carrier meanwhile
		_ = next.Reset()
		return net.ErrClosed
	}
	s.sendSubscriptions()
	return nil
}

// recordSubscriptions keeps track of the topics that pubsub has announced. The caller holds the turn.
func (s *migratingStream) recordSubscriptions(frame []byte) {
	rpc, _ := protowire.ConsumeBytes(frame)
	changes, _ := fieldValues(rpc, subscriptionsField) // audienceStream has checked the frame
	for _, encoded := range changes {
		change := new(pb.RPC_SubOpts)
		if proto.Unmarshal(encoded, change) == nil && change.GetSubscribe() {
			s.topics[change.GetTopicid()] = change
		} else {
			delete(s.topics, change.GetTopicid())
		}
	}
}

// sendSubscriptions announces all topics. The caller holds the turn.
func (s *migratingStream) sendSubscriptions() {
	rpc, err := proto.Marshal(&pb.RPC{Subscriptions: slices.Collect(maps.Values(s.topics))})
	if err == nil && len(rpc) > 0 {
		_ = s.send(protowire.AppendBytes(nil, rpc)) // Read notices a failure
	}
}

func (s *migratingStream) repeatSubscriptions() {
	// A peer that opens many streams must not pile up goroutines behind a write that it blocks.
	if !s.repeating.CompareAndSwap(false, true) {
		return
	}

	s.turn <- struct{}{}
	defer func() { <-s.turn }()
	s.repeating.Store(false)
	s.sendSubscriptions()
}

// SetWriteDeadline does nothing, because send sets the deadline of whichever stream is the carrier.
func (s *migratingStream) SetWriteDeadline(time.Time) error { return nil }

func (s *migratingStream) Close() error {
	s.ended.Store(true)
	return (*s.carrier.Load()).Close()
}

func (s *migratingStream) Reset() error {
	s.ended.Store(true)
	return (*s.carrier.Load()).Reset()
}
