package node

import (
	"context"
	"errors"
	"strings"

	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"
	"google.golang.org/protobuf/encoding/protowire"

	"consilium/protocol"
)

// RestrictTopic sends the messages of a pubsub topic, and of the topics whose names continue it after a slash, only to the members
// that admits accepts at the time of sending. It replaces an earlier restriction of that topic, and lasts as long as the hospital.
// Other topics go to every member that subscribes.
func (h *Hospital) RestrictTopic(topic string, admits func(protocol.Party) bool) {
	h.audiences.Store(topic, admits)
}

// mayReceive reports whether a member is in the audience of a topic. The longest restricted prefix decides: for a/b/c it looks up
// a/b/c, then a/b, then a.
func (h *Hospital) mayReceive(p protocol.Party, topic string) bool {
	for end := len(topic); end > 0; end = strings.LastIndexByte(topic[:end], '/') {
		if admits, restricted := h.audiences.Load(topic[:end]); restricted {
			return admits.(func(protocol.Party) bool)(p)
		}
	}
	return true
}

// audienceHost is the host as pubsub sees it, whose streams enforce RestrictTopic.
//
// The library's flooding router has no hook for choosing recipients. Its subscription filter would not do either: a peer announces
// a subscription once, so a member that approves later would stay deaf, and one that withdraws would stay subscribed.
type audienceHost struct {
	host.Host
	hospital *Hospital
}

func (a audienceHost) NewStream(ctx context.Context, to peer.ID, ids ...libp2p.ID) (network.Stream, error) {
	s, err := a.Host.NewStream(ctx, to, ids...)
	if err != nil {
		return nil, err
	}
	return audienceStream{s, a.hospital, a.hospital.PartyOf(to)}, nil
}

// audienceStream is pubsub's outbound stream to one member.
type audienceStream struct {
	network.Stream
	hospital *Hospital
	to       protocol.Party
}

// The numbers of the protobuf fields RPC.publish and Message.topic in libp2p's pubsub specification.
const (
	publishField protowire.Number = 2
	topicField   protowire.Number = 4
)

var errNotOneRPC = errors.New("pubsub has written something other than one whole RPC, so its recipients cannot be checked")

// Write takes one length-prefixed RPC, and discards it if it publishes on a topic that the member may not receive. The router never
// combines a message with anything else.
func (s audienceStream) Write(frame []byte) (int, error) {
	rpc, n := protowire.ConsumeBytes(frame)
	messages, ok := fieldValues(rpc, publishField)
	if n != len(frame) || !ok {
		return 0, errNotOneRPC
	}

	for _, m := range messages {
		topics, ok := fieldValues(m, topicField)
		if !ok || len(topics) != 1 {
			return 0, errNotOneRPC
		}
		if !s.hospital.mayReceive(s.to, string(topics[0])) {
			return len(frame), nil
		}
	}
	return s.Stream.Write(frame)
}

// fieldValues returns the values of a length-delimited field of a protobuf message. Unlike proto.Unmarshal it copies nothing, which
// matters because it runs once for each recipient of each post.
func fieldValues(message []byte, field protowire.Number) (values [][]byte, ok bool) {
	for len(message) > 0 {
		number, kind, size := protowire.ConsumeField(message)
		if size < 0 {
			return nil, false
		}
		if number == field && kind == protowire.BytesType {
			_, _, tagSize := protowire.ConsumeTag(message)
			value, _ := protowire.ConsumeBytes(message[tagSize:])
			values = append(values, value)
		}
		message = message[size:]
	}
	return values, true
}
