package node_test

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"

	"github.com/libp2p/go-libp2p"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/client"
	"github.com/multiformats/go-multiaddr"

	"consilium/internal/test/await"
	"consilium/node"
	"consilium/node/nodetest"
	"consilium/protocol"
)

// behindFirewalls opens all hospitals of a federation. The first ones relay, and the others accept no connections.
func behindFirewalls(t *testing.T, f *nodetest.Federation, relays int, change func(i int, o *node.Options)) []*node.Hospital {
	t.Helper()
	all := make([]*node.Hospital, len(f.Homes))
	for i := range all {
		o := f.Options(i)
		if o.Relay = i < relays; !o.Relay {
			o.Listen = []string{}
		}
		if change != nil {
			change(i, &o)
		}
		h, err := f.Open(i, o)
		require.NoError(t, err)
		t.Cleanup(func() { h.Close() })
		all[i] = h
	}
	for _, h := range all {
		require.NoError(t, h.Listen())
	}
	return all
}

// until polls a condition that signals no change.
func until(t *testing.T, what string, holds func() bool) {
	t.Helper()
	ctx, cancel := await.Context(t)
	defer cancel()
	for tick := time.NewTicker(10 * time.Millisecond); !holds(); {
		select {
		case <-tick.C:
		case <-ctx.Done():
			t.Fatal("in vain: ", what)
		}
	}
}

// circuitsTo returns the relays through which one hospital is connected with another.
func circuitsTo(h *node.Hospital, to protocol.Party) map[string]bool {
	relays := map[string]bool{}
	for _, c := range h.Host.Network().ConnsToPeer(h.PeerID(to)) {
		if id, err := c.RemoteMultiaddr().ValueForProtocol(multiaddr.P_P2P); err == nil && !c.Stat().Limited {
			relays[id] = true
		}
	}
	return relays
}

// TestOutboundOnlyMembersConnectThroughRelays: two hospitals that accept no connections talk through both relays. They do not
// notice when one relay cuts them off.
func TestOutboundOnlyMembersConnectThroughRelays(t *testing.T) {
	var mu sync.Mutex
	lost := false
	all := behindFirewalls(t, nodetest.Honest(t, 4), 2, func(i int, o *node.Options) {
		seen := false
		o.Connected = func(list []protocol.Party) {
			mu.Lock()
			defer mu.Unlock()
			there := i == 2 && protocol.NewSet(list...).Has(4)
			lost = lost || seen && !there
			seen = seen || there
		}
	})
	third := all[2]
	fourth := all[3]
	fourth.Host.SetStreamHandler("/test/echo", func(s network.Stream) { _, _ = io.Copy(s, s); s.Close() })
	until(t, "circuits through both relays", func() bool { return len(circuitsTo(third, 4)) == 2 && len(circuitsTo(fourth, 3)) == 2 })
	if len(third.Addresses()) > 0 {
		t.Errorf("it listens on %v", third.Addresses())
	}
	for _, relay := range all[:2] {
		if len(circuitsTo(third, relay.Self)) > 0 {
			t.Errorf("a circuit leads to %s, which has an address", relay.Name(relay.Self))
		}
	}
	all[0].CutOff(node.Everybody)
	until(t, "the circuit is cut", func() bool { return len(circuitsTo(third, 4)) == 1 })
	echo(t, third, 4)
	all[0].CutOff(protocol.Set{})
	until(t, "the relay is used again", func() bool { return len(circuitsTo(third, 4)) == 2 })
	mu.Lock()
	defer mu.Unlock()
	if lost {
		t.Error("one relay separated two hospitals")
	}
}

// TestSilentRelayIsBypassed: a stream goes through another relay when one is silent, even if libp2p would choose the silent
// one.
func TestSilentRelayIsBypassed(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	silent, fall := context.WithCancel(t.Context())
	defer fall()
	all := behindFirewalls(t, nodetest.Honest(t, 4), 2, func(i int, o *node.Options) { o.Relay = i == 1 })
	defer nodetest.Relay(t, all[0].Host, silent)()
	third := all[2]
	fourth := all[3]
	fourth.Host.SetStreamHandler("/test/echo", func(s network.Stream) { _, _ = io.Copy(s, s); s.Close() })
	until(t, "circuits through both relays", func() bool { return len(circuitsTo(third, 4)) == 2 })
	for _, c := range third.Host.Network().ConnsToPeer(fourth.Host.ID()) {
		for range 10 { // libp2p prefers the connection with the most streams
			if strings.Contains(c.RemoteMultiaddr().String(), all[0].Host.ID().String()) {
				if _, err := c.NewStream(t.Context()); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
	fall()
	for range 10 {
		echo(t, third, 4)
	}
}

// echo sends more over a stream than a limited connection carries.
func echo(t *testing.T, from *node.Hospital, to protocol.Party) {
	t.Helper()
	s, err := from.NewStream(t.Context(), to, "/test/echo")
	require.NoError(t, err)
	defer s.Close()
	text := bytes.Repeat([]byte("consilium"), 100_000)
	go func() {
		_, _ = s.Write(text)
		_ = s.CloseWrite()
	}()
	if came, err := io.ReadAll(s); err != nil || !bytes.Equal(came, text) {
		t.Fatalf("%d bytes of %d came back: %v", len(came), len(text), err)
	}
}

// TestARelayIsForMembersOnly: a stranger gets no reservation with a relay, and no circuit to a member.
func TestARelayIsForMembersOnly(t *testing.T) {
	all := behindFirewalls(t, nodetest.Honest(t, 3), 1, nil)
	until(t, "the members are connected", func() bool { return len(circuitsTo(all[1], 3)) == 1 })
	stranger, err := libp2p.New(libp2p.NoListenAddrs, libp2p.DisableMetrics(), libp2p.EnableRelay())
	require.NoError(t, err)
	defer stranger.Close()
	relay := peer.AddrInfo{ID: all[0].Host.ID(), Addrs: all[0].Host.Addrs()}
	if _, err := client.Reserve(t.Context(), stranger, relay); err == nil {
		t.Error("a stranger reserved")
	}
	through := multiaddr.StringCast(relay.Addrs[0].String() + "/p2p/" + relay.ID.String() + "/p2p-circuit")
	if err := stranger.Connect(t.Context(), peer.AddrInfo{ID: all[1].Host.ID(), Addrs: []multiaddr.Multiaddr{through}}); err == nil {
		t.Error("a stranger reached a member through the relay")
	}
}

// TestFewRelays: a hospital with one relay, or none, is warned, and the warning names the hospitals.
func TestFewRelays(t *testing.T) {
	for relays, want := range map[bool]string{true: "only h1 relays between this hospital and h2, h3", false: "cannot reach h2, h3"} {
		said := make(chan string, 100)
		behindFirewalls(t, nodetest.Honest(t, 4), 1, func(i int, o *node.Options) {
			o.Relay = o.Relay && relays
			if i == 3 {
				o.Logger = slog.New(slog.NewTextHandler(words(said), nil))
			}
		})
		for text := ""; !strings.Contains(text, want); {
			text = <-said
		}
	}
}

// TestDiagnosisOfOutboundOnlyMember: a hospital that accepts no connections has another explanation than one that does not answer.
func TestDiagnosisOfOutboundOnlyMember(t *testing.T) {
	f := nodetest.Honest(t, 3)
	inside := func(i int, listen ...string) *node.Hospital {
		o := f.Options(i)
		o.Listen = append([]string{}, listen...)
		h, err := f.Open(i, o)
		require.NoError(t, err)
		t.Cleanup(func() { h.Close() })
		require.NoError(t, h.Listen())
		return h
	}
	first := inside(0, f.Listen)
	second := inside(1)
	check := func(h *node.Hospital, p protocol.Party, want string) {
		t.Helper()
		if why := h.Unreachable(p); !strings.Contains(why, want) {
			t.Errorf("%q, want %q", why, want)
		}
	}
	check(first, 3, "has not dialled this hospital yet")
	check(second, 3, "no connected hospital relays")
	require.NoError(t, node.KeepMove(first.Home, f.Roster, first.Addresses()))
	until(t, "the new address is a possible cause", func() bool { return strings.Contains(first.Unreachable(3), "hospital-node address") })
	until(t, "the second is here, and has said what it is", func() bool {
		told, _ := first.Host.Peerstore().SupportsProtocols(first.PeerID(2), "/consilium/clock/1")
		return first.IsConnected(2) && len(told) > 0
	})
	second.Close()
	until(t, "the second is gone", func() bool { return !first.IsConnected(2) })
	until(t, "it is missed", func() bool { return strings.Contains(first.Unreachable(2), "will reconnect by itself") })
}

type words chan string

func (w words) Write(p []byte) (int, error) { w <- string(p); return len(p), nil }
