package node_test

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/util"
	"github.com/libp2p/go-libp2p/p2p/protocol/holepunch"
	"github.com/libp2p/go-libp2p/p2p/protocol/holepunch/pb"
	"github.com/multiformats/go-multiaddr"

	"consilium/internal/test/await"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/nodetest"
	"consilium/protocol"
)

// aroundRelay opens a relay and two hospitals without an address, of which those listed take 127.0.0.1 for a public address.
// Both reach the relay by TCP first, as when that wins the race with QUIC. testnet/cases/hole-punching has real NATs.
func aroundRelay(t *testing.T, punching ...int) []*node.Hospital {
	f := nodetest.Honest(t, 3)
	all := make([]*node.Hospital, 3)
	var overQUIC atomic.Bool
	for i := range all {
		o := f.Options(i)
		o.Relay = i == 0
		o.Listen = []string{}
		if o.Relay {
			o.Listen = []string{"/ip4/127.0.0.1/tcp/0", "/ip4/127.0.0.1/udp/0/quic-v1"}
		}
		o.Dial = func(p protocol.Party) []string {
			if p != 1 {
				return nil
			}
			return slices.DeleteFunc(all[0].Addresses(), func(a string) bool { return strings.Contains(a, "quic") && !overQUIC.Load() })
		}

		h, err := f.Open(i, o)
		require.NoError(t, err)
		t.Cleanup(func() { h.Close() })
		all[i] = h
		if slices.Contains(punching, i) {
			h.CountAsPublic("127.0.0.1")
		}
		require.NoError(t, h.Listen())
	}

	await.Until(t, "both are connected to the relay", func() bool { return len(all[0].Connected()) == 2 })
	overQUIC.Store(true)
	return all
}

// gossipsDirectly reports whether a hospital's pubsub stream to another runs on a connection without a relay.
func gossipsDirectly(from, to *node.Hospital) bool {
	return slices.ContainsFunc(from.Host.Network().ConnsToPeer(to.Host.ID()), func(c network.Conn) bool {
		_, err := c.RemoteMultiaddr().ValueForProtocol(multiaddr.P_CIRCUIT)
		return err != nil && slices.ContainsFunc(c.GetStreams(), func(s network.Stream) bool {
			return s.Protocol() == node.GossipProtocol && s.Stat().Direction == network.DirOutbound
		})
	})
}

// TestPunchedConnectionOutlivesItsRelay: pubsub moves to the direct connection, and delivers in both directions without the relay.
func TestPunchedConnectionOutlivesItsRelay(t *testing.T) {
	t.Parallel()
	all := aroundRelay(t, 1, 2)
	pair := all[1:]
	var topics []*pubsub.Topic
	var subscriptions []*pubsub.Subscription
	for _, h := range pair {
		topic, err := h.Gossip.Join("test")
		require.NoError(t, err)
		sub, err := topic.Subscribe()
		require.NoError(t, err)
		topics = append(topics, topic)
		subscriptions = append(subscriptions, sub)
	}

	await.Until(t, "pubsub is direct", func() bool { return gossipsDirectly(pair[0], pair[1]) && gossipsDirectly(pair[1], pair[0]) })
	if link := pair[0].Status().Links["h3"]; len(link.Via) > 0 || link.Transport != "quic" || len(circuitsTo(pair[0], 3)) != 1 {
		t.Errorf("the link is %+v, beside %d circuits", link, len(circuitsTo(pair[0], 3)))
	}

	require.NoError(t, all[0].Close())
	ctx, cancel := await.Context(t)
	defer cancel()
	for i, h := range pair {
		await.Until(t, "the circuit is gone, and the other subscribes", func() bool {
			return len(h.Host.Network().Conns()) == 1 && len(topics[i].ListPeers()) == 1
		})
		require.NoError(t, topics[i].Publish(ctx, []byte{byte(i)}))
		for from := peer.ID(""); from != h.Host.ID(); {
			m, err := subscriptions[1-i].Next(ctx)
			require.NoError(t, err)
			from = m.ReceivedFrom
		}
	}
}

// TestPublicAddressIsAskedForAgain: hospital 3 stays relayed to hospital 2, and its connection to the relay lasts.
func TestPublicAddressIsAskedForAgain(t *testing.T) {
	t.Parallel()
	h := aroundRelay(t, 2)[2]
	await.Until(t, "it knows its address", func() bool { return len(h.PublicAddresses()) > 0 })
	current := h.PublicAddresses()[0]

	h.OutdatePublicAddress(multiaddr.StringCast("/ip4/127.0.0.1/udp/1/quic-v1"))
	await.Until(t, "it offers the current address first", func() bool { return h.PublicAddresses()[0].Equal(current) })
}

// TestSuppliedAddressesAreNotTrusted: hospital 2 names sockets of the test in DCUtR, first a private one and then many public ones.
func TestSuppliedAddressesAreNotTrusted(t *testing.T) {
	t.Parallel()
	all := aroundRelay(t, 2)
	member := all[1]
	victim := all[2]

	dialled := make(chan int, 10)
	connect := &pb.HolePunch{Type: pb.HolePunch_CONNECT.Enum()}
	for i := range cap(dialled) {
		ip := net.IPv4(127, 0, 0, 1)
		if i == 0 {
			ip = net.IPv4(127, 0, 0, 2)
		}
		socket, err := net.ListenUDP("udp4", &net.UDPAddr{IP: ip})
		require.NoError(t, err)
		defer socket.Close()
		go func() {
			if _, err := socket.Read(make([]byte, 2000)); err == nil {
				dialled <- i
			}
		}()
		a := multiaddr.StringCast(fmt.Sprintf("/ip4/%s/udp/%d/quic-v1", ip, socket.LocalAddr().(*net.UDPAddr).Port))
		connect.ObsAddrs = append(connect.ObsAddrs, a.Bytes())
	}

	ctx, cancel := await.Context(t)
	defer cancel()
	var s network.Stream
	await.Until(t, "hospital 3 answers DCUtR", func() bool {
		var err error
		s, err = member.NewStream(ctx, 3, holepunch.Protocol)
		return err == nil
	})
	require.NoError(t, util.NewDelimitedWriter(s).WriteMsg(connect))
	require.NoError(t, util.NewDelimitedReader(s, 4096).ReadMsg(&pb.HolePunch{}))
	require.NoError(t, util.NewDelimitedWriter(s).WriteMsg(&pb.HolePunch{Type: pb.HolePunch_SYNC.Enum()}))

	var sockets []int
	await.Until(t, "three sockets are dialled", func() bool { return len(dialled) >= 3 })
	stored := victim.Host.Peerstore().Addrs(member.Host.ID())
	require.NoError(t, victim.Close()) // ends the attempt
	for len(dialled) > 0 {
		sockets = append(sockets, <-dialled)
	}
	slices.Sort(sockets)
	if !slices.Equal(sockets, []int{1, 2, 3}) {
		t.Errorf("the sockets %v were dialled", sockets)
	}
	if slices.ContainsFunc(stored, func(a multiaddr.Multiaddr) bool { return len(a) == 3 }) {
		t.Errorf("the peerstore has %v", stored)
	}
}

// TestClaimedAddressesAreNotDialled: a member without an address can claim any by libp2p's identify protocol.
func TestClaimedAddressesAreNotDialled(t *testing.T) {
	f := nodetest.Honest(t, 3)
	var pair []*node.Hospital
	for i := range 2 {
		o := f.Options(i)
		o.Dial = func(protocol.Party) []string { return nil }
		h, err := f.Open(i, o)
		require.NoError(t, err)
		defer h.Close()
		require.NoError(t, h.Listen())
		pair = append(pair, h)
	}

	claimed := peer.AddrInfo{ID: pair[1].Host.ID(), Addrs: pair[1].Host.Addrs()}
	if err := pair[0].Host.Connect(t.Context(), claimed); !errors.Is(err, swarm.ErrNoAddresses) {
		t.Errorf("a dial to %v ends with %v", claimed.Addrs, err)
	}
}

// TestOnlySignedAddressesAreDialled: a member lists all its listeners in the identify protocol, and has signed only the first.
func TestOnlySignedAddressesAreDialled(t *testing.T) {
	f := nodetest.Honest(t, 3)
	o := f.Options(0)
	o.Listen = []string{"/ip4/127.0.0.1/tcp/0", "/ip4/127.0.0.1/udp/0/quic-v1"}
	o.Dial = func(protocol.Party) []string { return nil }
	member := listen(t, f, 0, o)
	defer member.Close()

	signed := member.Addresses()[:1]
	o = f.Options(1)
	o.Dial = func(p protocol.Party) []string { return map[protocol.Party][]string{1: signed}[p] }
	h := listen(t, f, 1, o)
	defer h.Close()

	await.Until(t, "the member is identified", func() bool { return h.VersionOf(1) != "" })
	if known := h.Host.Peerstore().Addrs(member.Host.ID()); len(known) != 1 || known[0].String() != signed[0] {
		t.Errorf("libp2p would dial %v, want %v", known, signed)
	}
}

func TestSettingsTurnHolePunchingOff(t *testing.T) {
	for settings, want := range map[string]bool{
		``: true, `hole_punching = true`: true, `proxy = "off"`: true, `hole_punching = false`: false, `proxy = "127.0.0.1:1"`: false,
		`transport = "tcp"`: false,
	} {
		f := nodetest.Honest(t, 3)
		require.NoError(t, os.WriteFile(filepath.Join(f.Homes[0], node.SettingsFile), []byte(settings), 0o600))
		h, err := f.Open(0, f.Options(0))
		require.NoError(t, err)
		if got := h.CountAsPublic("127.0.0.1"); got != want {
			t.Errorf("with %q, hole punching is %v", settings, got)
		}
		require.NoError(t, h.Close())
	}
}
