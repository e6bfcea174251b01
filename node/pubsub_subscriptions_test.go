package node_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	pb "github.com/libp2p/go-libp2p-pubsub/pb"
	"github.com/libp2p/go-libp2p/core/network"
	"google.golang.org/protobuf/encoding/protodelim"

	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/nodetest"
)

func TestAMemberThatAnnouncesTooManyTopicsIsDisconnected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := nodetest.Honest(t, 3)
		defer f.Simulate().Close()
		sender := listen(t, f, 0, f.Options(0))
		receiver := listen(t, f, 1, f.Options(1))
		defer sender.Close()
		defer receiver.Close()

		// The test writes to the stream of the sender's pubsub, which is idle. A second stream would be replaced by that one.
		var stream network.Stream
		awaitStream := func() {
			time.Sleep(time.Minute)
			for _, conn := range sender.Host.Network().ConnsToPeer(receiver.Host.ID()) {
				for _, s := range conn.GetStreams() {
					if s.Protocol() == node.GossipProtocol && s.Stat().Direction == network.DirOutbound {
						stream = s
					}
				}
			}
		}
		announce := func(prefix string, count int, subscribe bool) {
			var rpc pb.RPC
			for i := range count {
				rpc.Subscriptions = append(rpc.Subscriptions, &pb.RPC_SubOpts{Topicid: new(fmt.Sprint(prefix, i)), Subscribe: &subscribe})
			}
			_, err := protodelim.MarshalTo(stream, &rpc)
			require.NoError(t, err)
			time.Sleep(time.Second)
		}
		expect := func(prefix string, count int, admitted bool) {
			t.Helper()
			announce(prefix, count, true)
			isKnown := len(receiver.Gossip.ListPeers(prefix+"0")) > 0
			if isConnected := !stream.Conn().IsClosed(); isKnown != admitted || isConnected != admitted {
				t.Fatalf("%.20s: subscribed %v, connected %v; want both %v", prefix, isKnown, isConnected, admitted)
			}
		}

		awaitStream()
		expect("repeated", 600, true)
		expect("repeated", 600, true)
		announce("repeated", 600, false)
		expect("in their place", 600, true)
		expect("too many", 600, false)

		awaitStream()
		expect("after reconnecting", 600, true)
		expect(strings.Repeat("long", 100), 1, false)
	})
}
