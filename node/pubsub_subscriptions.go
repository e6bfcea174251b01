package node

import (
	"errors"

	pb "github.com/libp2p/go-libp2p-pubsub/pb"
	"github.com/libp2p/go-libp2p/core/peer"

	"consilium/protocol"
)

const (
	maxTopicLength = 256 // bytes; the topics of a study have fewer than 150

	// maxSubscriptions limits the topics to which one peer is subscribed at a time. A study among n members needs up to n+1.
	maxSubscriptions = 4 * (protocol.MaxParties + 1)
)

var errSubscriptions = errors.New("it subscribes to too many topics, or to one whose name is too long")

// subscriptionLimit is a pubsub.SubscriptionFilter that bounds the memory which a peer's subscriptions take. The library's own limit
// applies to each message alone.
//
// It admits unknown topics, because a peer may begin a study before this node has heard of it. And it has an offender disconnected,
// because a subscription is announced only once: if one were merely dropped, the peer would stay deaf without knowing it.
//
// Only pubsub's event loop uses the maps, so they need no lock.
type subscriptionLimit struct {
	hospital  *Hospital
	topics    map[peer.ID]map[string]bool
	offenders map[peer.ID]bool // are being disconnected
}

func newSubscriptionLimit(h *Hospital) *subscriptionLimit {
	return &subscriptionLimit{hospital: h, topics: map[peer.ID]map[string]bool{}, offenders: map[peer.ID]bool{}}
}

// CanSubscribe keeps this node from joining a topic for which its peers would disconnect it.
func (l *subscriptionLimit) CanSubscribe(topic string) bool { return len(topic) <= maxTopicLength }

// FilterIncomingSubscriptions admits all changes of a message, or none.
func (l *subscriptionLimit) FilterIncomingSubscriptions(from peer.ID, changes []*pb.RPC_SubOpts) ([]*pb.RPC_SubOpts, error) {
	if l.offenders[from] {
		return nil, errSubscriptions
	}
	if l.topics[from] == nil {
		l.topics[from] = map[string]bool{}
	}

	topics := l.topics[from]
	for _, change := range changes {
		topic := change.GetTopicid()
		if !change.GetSubscribe() {
			delete(topics, topic)
			continue
		}

		topics[topic] = true
		if len(topics) > maxSubscriptions || !l.CanSubscribe(topic) {
			l.disconnect(from)
			return nil, errSubscriptions
		}
	}
	return changes, nil
}

func (l *subscriptionLimit) disconnect(offender peer.ID) {
	l.offenders[offender] = true

	h := l.hospital
	h.Refused(h.PartyOf(offender), errSubscriptions.Error())
	h.Go(func() { _ = h.Host.Network().ClosePeer(offender) }) // the event loop must not wait for the network
}

// forget resets a peer's count.
func (l *subscriptionLimit) forget(id peer.ID) {
	delete(l.topics, id)
	delete(l.offenders, id)
}
