package node

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/client"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/pb"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/proto"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/util"
	"github.com/multiformats/go-multiaddr"

	"consilium/internal/test/require"
	"consilium/node/simhost"
)

// answersWith makes a relay grant reservations until a time by its own clock.
func answersWith(t *testing.T, relay host.Host, status pb.Status, until time.Time) {
	relay.SetStreamHandler(proto.ProtoIDv2Hop, func(s network.Stream) {
		defer s.Close()
		asked := util.NewDelimitedReader(s, maxReserveReply)
		defer asked.Close()
		var m pb.HopMessage
		if err := asked.ReadMsg(&m); err != nil || m.GetType() != pb.HopMessage_RESERVE {
			t.Errorf("the relay is asked %v, %v", &m, err)
		}
		expire := uint64(until.Unix())
		_ = util.NewDelimitedWriter(s).WriteMsg(&pb.HopMessage{
			Type:        pb.HopMessage_STATUS.Enum(),
			Status:      &status,
			Reservation: &pb.Reservation{Expire: &expire},
		})
	})
}

// TestARelayWhoseClockIsBehind: a relay whose clock is two hours behind still works.
func TestARelayWhoseClockIsBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := simhost.NewNetwork(func(int, int) time.Duration { return time.Millisecond })
		net.Start()
		defer net.Close()
		open := func(i int) host.Host {
			key, _, err := crypto.GenerateEd25519Key(nil)
			require.NoError(t, err)
			h, err := simhost.Maker(net, simhost.Mbps, UserAgent())(key, nil)
			require.NoError(t, err)
			require.NoError(t, h.Network().Listen(multiaddr.StringCast(simhost.Address(i))))
			return h
		}
		hospital := open(0)
		relay := open(1)
		defer hospital.Close()
		defer relay.Close()
		at := peer.AddrInfo{ID: relay.ID(), Addrs: relay.Network().ListenAddresses()}
		require.NoError(t, hospital.Connect(t.Context(), at))

		answersWith(t, relay, pb.Status_OK, time.Now().Add(reservationTTL-2*time.Hour))
		if _, err := client.Reserve(t.Context(), hospital, at); err == nil {
			t.Error("libp2p takes that relay, too: this program needs no reserve of its own")
		}
		require.NoError(t, reserve(t.Context(), hospital, relay.ID()))
		answersWith(t, relay, pb.Status_RESERVATION_REFUSED, time.Now())
		if reserve(t.Context(), hospital, relay.ID()) == nil {
			t.Error("a refusal counts as a place")
		}
	})
}
