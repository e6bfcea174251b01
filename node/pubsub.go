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
	maxPubSubMessage = 256 << 10 // bytes of a pubsub message; a post has at most protocol.MaxMessage
	pubSubQueueSize  = 1024
	seenTTL          = time.Minute // long enough to drop the copies that several hospitals forward
)

// messageID identifies a pubsub message by its topic and content. A post's own signature authenticates its author, and TLS its
// sender, so pubsub signs nothing and its author field is never read.
func messageID(m *pb.Message) string {
	d := sha256.New()
	d.Write([]byte(m.GetTopic()))
	d.Write(m.GetData())
	return string(d.Sum(nil)[:20])
}

// directRouter is a pubsub router that floods this hospital's own messages to all connected subscribers and forwards nobody else's.
// The members form a full mesh, where forwarding would only multiply the traffic.
type directRouter struct {
	pubsub.FloodSubRouter
	self          peer.ID
	subscriptions *subscriptionLimit
}

// GossipProtocol is the libp2p protocol ID of pubsub.
const GossipProtocol = "/consilium/gossip/1"

// Protocols implements pubsub.PubSubRouter.
func (r *directRouter) Protocols() []libp2p.ID { return []libp2p.ID{GossipProtocol} }

// Publish implements pubsub.PubSubRouter. It is called for every new message, including received ones.
func (r *directRouter) Publish(m *pubsub.Message) {
	if m.ReceivedFrom == r.self {
		r.FloodSubRouter.Publish(m)
	}
}

// OnClosedIncomingStream implements pubsub.PubSubRouter. Pubsub has just forgotten the peer's subscriptions, so their count follows.
func (r *directRouter) OnClosedIncomingStream(id peer.ID, _ libp2p.ID) { r.subscriptions.forget(id) }

// Greet makes pubsub open its stream to a connected hospital, if there is none. The library does so when the identify protocol has
// listed the peer's protocols, and never if that took more than five seconds, as it can on a busy machine. Greet therefore emits
// the event that the library waits for.
func (h *Hospital) Greet(p protocol.Party) {
	emitter, err := h.Host.EventBus().Emitter(new(event.EvtPeerProtocolsUpdated))
	if err != nil {
		return // the host is closed
	}
	defer emitter.Close()
	_ = emitter.Emit(event.EvtPeerProtocolsUpdated{Peer: h.PeerID(p), Added: []libp2p.ID{GossipProtocol}})
}

// newPubSub creates the pubsub instance that all studies share, each with topics of its own.
//
// pubsub.WithNoAuthor must stay out: it also rejects every message that names an author.
func newPubSub(h *Hospital) (*pubsub.PubSub, error) {
	router := &directRouter{self: h.Host.ID(), subscriptions: newSubscriptionLimit(h)}
	gossip, err := pubsub.NewPubSub(h.ctx, audienceHost{&migratingHost{Host: h.Host, hospital: h}, h}, router,
		pubsub.WithSubscriptionFilter(router.subscriptions),
		pubsub.WithMaxMessageSize(maxPubSubMessage),
		pubsub.WithPeerOutboundQueueSize(pubSubQueueSize), pubsub.WithValidateQueueSize(pubSubQueueSize),
		pubsub.WithMessageSignaturePolicy(pubsub.StrictNoSign), pubsub.WithMessageIdFn(messageID), pubsub.WithSeenMessagesTTL(seenTTL),
		pubsub.WithRawTracer(&pubsubTracer{&h.Traffic}),
	)
	if err != nil {
		return nil, fmt.Errorf("start gossip: %w", err)
	}
	return gossip, nil
}
