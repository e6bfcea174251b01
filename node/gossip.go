package node

import (
	"crypto/sha256"
	"fmt"
	"time"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	pb "github.com/libp2p/go-libp2p-pubsub/pb"
	"github.com/libp2p/go-libp2p/core/event"
	"github.com/libp2p/go-libp2p/core/peer"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"

	"consilium/protocol"
)

const (
	maxGossip   = 256 << 10 // of a whole gossip message; ours are at most protocol.MaxMessage
	gossipQueue = 1024
	seenFor     = time.Minute // several hospitals may pass on the same message within it
)

// messageID names a gossip message by its content. The signature in a post proves who wrote it, and TLS who sent it, so pubsub
// signs nothing and its author field is never read.
func messageID(m *pb.Message) string {
	d := sha256.New()
	d.Write([]byte(m.GetTopic()))
	d.Write(m.GetData())
	return string(d.Sum(nil)[:20])
}

// straight sends this hospital's messages to all connected subscribers, and forwards none.
type straight struct {
	pubsub.FloodSubRouter
	self peer.ID
}

// GossipProtocol carries what hospitals post to all others.
const GossipProtocol = "/consilium/gossip/1"

// Protocols returns the protocols of its streams.
func (r *straight) Protocols() []libp2p.ID { return []libp2p.ID{GossipProtocol} }

// Publish is called for every message that is new to this hospital.
func (r *straight) Publish(m *pubsub.Message) {
	if m.ReceivedFrom == r.self {
		r.FloodSubRouter.Publish(m)
	}
}

// Greet makes gossip open its stream to a connected hospital, if there is none. The library does that when the other hospital has
// said which protocols it speaks. It never does if that took longer than five seconds, as on a busy machine.
func (h *Hospital) Greet(p protocol.Party) {
	speaks, err := h.Host.EventBus().Emitter(new(event.EvtPeerProtocolsUpdated))
	if err != nil {
		return // the host is closed
	}
	defer speaks.Close()
	_ = speaks.Emit(event.EvtPeerProtocolsUpdated{Peer: h.PeerID(p), Added: []libp2p.ID{GossipProtocol}})
}

// newGossip makes the router for all studies. Each study has its own topics.
//
// pubsub.WithNoAuthor must stay out: it also rejects every message that names an author, as those of releases 0.1.0 and 0.2.0 do.
func newGossip(h *Hospital) (*pubsub.PubSub, error) {
	router, err := pubsub.NewPubSub(h.life, h.Host, &straight{self: h.Host.ID()}, pubsub.WithMaxMessageSize(maxGossip),
		pubsub.WithPeerOutboundQueueSize(gossipQueue), pubsub.WithValidateQueueSize(gossipQueue),
		pubsub.WithMessageSignaturePolicy(pubsub.StrictNoSign), pubsub.WithMessageIdFn(messageID), pubsub.WithSeenMessagesTTL(seenFor),
		pubsub.WithRawTracer(&tracer{&h.Traffic}),
	)
	if err != nil {
		return nil, fmt.Errorf("start gossip: %w", err)
	}
	return router, nil
}
