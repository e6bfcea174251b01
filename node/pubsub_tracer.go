package node

import (
	"time"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	"google.golang.org/protobuf/proto"
)

// pubsubTracer counts the bytes that pubsub sends, and the messages that it silently drops or rejects.
type pubsubTracer struct{ *Counters }

var _ pubsub.RawTracer = (*pubsubTracer)(nil)

// SendRPC counts bytes.
func (t *pubsubTracer) SendRPC(rpc *pubsub.RPC, _ peer.ID) {
	t.GossipOut.Add(int64(proto.Size(&rpc.RPC)))
}

// DropRPC counts messages for which an outbound queue had no room.
func (t *pubsubTracer) DropRPC(*pubsub.RPC, peer.ID) { t.Dropped.Add(1) }

// UndeliverableMessage counts messages dropped because a local subscriber was too slow.
func (t *pubsubTracer) UndeliverableMessage(*pubsub.Message) { t.Dropped.Add(1) }

// RejectMessage counts messages that validation refused. One for which it had no room is no fault of its sender, and counts as dropped.
func (t *pubsubTracer) RejectMessage(_ *pubsub.Message, reason string) {
	switch reason {
	case pubsub.RejectValidationQueueFull, pubsub.RejectValidationThrottled:
		t.Dropped.Add(1)
	case pubsub.RejectValidationIgnored: // no fault either: its sender's approval has not arrived yet
	default:
		t.Rejected.Add(1)
	}
}

// The other events are not counted.

func (t *pubsubTracer) OnNewOutboundStream(peer.ID, protocol.ID) {}
func (t *pubsubTracer) OnClosedOutboundStream(peer.ID)           {}
func (t *pubsubTracer) Join(string)                              {}
func (t *pubsubTracer) Leave(string)                             {}
func (t *pubsubTracer) Graft(peer.ID, string)                    {}
func (t *pubsubTracer) Prune(peer.ID, string)                    {}
func (t *pubsubTracer) ValidateMessage(*pubsub.Message)          {}
func (t *pubsubTracer) DeliverMessage(*pubsub.Message)           {}
func (t *pubsubTracer) DuplicateMessage(*pubsub.Message)         {}
func (t *pubsubTracer) ThrottlePeer(peer.ID)                     {}
func (t *pubsubTracer) RecvRPC(*pubsub.RPC)                      {}

func (t *pubsubTracer) SendRPCCompleted(*pubsub.RPC, peer.ID, time.Duration) {}
