package node

import (
	"time"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	"google.golang.org/protobuf/proto"
)

// tracer counts the bytes that pubsub sends, and the messages that it silently drops or rejects.
type tracer struct{ *Counters }

var _ pubsub.RawTracer = (*tracer)(nil)

// SendRPC counts bytes.
func (t *tracer) SendRPC(rpc *pubsub.RPC, _ peer.ID) {
	t.GossipOut.Add(int64(proto.Size(&rpc.RPC)))
}

// DropRPC counts messages for which an outbound queue had no room.
func (t *tracer) DropRPC(*pubsub.RPC, peer.ID) { t.Dropped.Add(1) }

// UndeliverableMessage counts messages dropped because a local subscriber was too slow.
func (t *tracer) UndeliverableMessage(*pubsub.Message) { t.Dropped.Add(1) }

// RejectMessage counts messages that validation refused or had no room for.
func (t *tracer) RejectMessage(*pubsub.Message, string) { t.Rejected.Add(1) }

// The other events are not counted.

func (t *tracer) OnNewOutboundStream(peer.ID, protocol.ID) {}
func (t *tracer) OnClosedOutboundStream(peer.ID)           {}
func (t *tracer) Join(string)                              {}
func (t *tracer) Leave(string)                             {}
func (t *tracer) Graft(peer.ID, string)                    {}
func (t *tracer) Prune(peer.ID, string)                    {}
func (t *tracer) ValidateMessage(*pubsub.Message)          {}
func (t *tracer) DeliverMessage(*pubsub.Message)           {}
func (t *tracer) DuplicateMessage(*pubsub.Message)         {}
func (t *tracer) ThrottlePeer(peer.ID)                     {}
func (t *tracer) RecvRPC(*pubsub.RPC)                      {}

func (t *tracer) SendRPCCompleted(*pubsub.RPC, peer.ID, time.Duration) {}
