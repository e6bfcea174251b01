package node_test

import (
	"bytes"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/libp2p/go-libp2p/core/network"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"

	"consilium/internal/test/await"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/nodetest"
	"consilium/protocol"
)

const (
	partEcho  = libp2p.ID("/consilium/part/echo")
	otherEcho = libp2p.ID("/consilium/echo")
)

// bulkPair is a client that knows only the QUIC address of a server, until a test adds TCP addresses.
type bulkPair struct {
	t              *testing.T
	client, server *node.Hospital
	tcp            atomic.Pointer[[]string]
}

func newBulkPair(t *testing.T) *bulkPair {
	f := nodetest.Honest(t, 3)
	p := &bulkPair{t: t}
	p.tcp.Store(new([]string))
	start := func(i int, dial func(protocol.Party) []string) *node.Hospital {
		o := f.Options(i)
		o.Listen = []string{"/ip4/127.0.0.1/udp/0/quic-v1", "/ip4/127.0.0.1/tcp/0"}
		o.Dial = dial
		h, err := f.Open(i, o)
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, h.Close()) })

		echo := func(s network.Stream) {
			defer s.Close()
			if h.PartyOf(s.Conn().RemotePeer()) == 2 {
				_, _ = io.Copy(s, s)
			}
		}
		h.Host.SetStreamHandler(partEcho, echo)
		h.Host.SetStreamHandler(otherEcho, echo)
		require.NoError(t, h.Listen())
		return h
	}

	p.server = start(0, func(protocol.Party) []string { return nil })
	p.client = start(1, func(to protocol.Party) []string {
		if to != 1 {
			return nil
		}
		return append(p.addresses("/udp/"), *p.tcp.Load()...)
	})
	await.Until(t, "both are connected", func() bool { return p.client.IsConnected(1) && p.server.IsConnected(2) })
	return p
}

func (p *bulkPair) addresses(kind string) []string {
	return slices.DeleteFunc(p.server.Addresses(), func(a string) bool { return !strings.Contains(a, kind) })
}

func isBulk(s network.Stream) bool { return strings.HasSuffix(s.ID(), "-bulk") }

// stream returns what NewBulkStream has at this moment.
func (p *bulkPair) stream(id libp2p.ID) network.Stream {
	s, err := p.client.NewBulkStream(p.t.Context(), 1, id)
	require.NoError(p.t, err)
	return s
}

// awaitBulk gives the client the server's TCP address, and waits for a stream that uses it.
func (p *bulkPair) awaitBulk() (s network.Stream) {
	p.tcp.Store(new(p.addresses("/tcp/")))
	await.Until(p.t, "a stream uses TCP", func() bool {
		if s = p.stream(partEcho); !isBulk(s) {
			_ = s.Reset()
		}
		return isBulk(s)
	})
	return s
}

func echoes(s network.Stream, size int) bool {
	sent := bytes.Repeat([]byte("x"), size)
	got := make([]byte, size)
	_, err := s.Write(sent)
	if err == nil {
		_, err = io.ReadFull(s, got)
	}
	return err == nil && bytes.Equal(got, sent)
}

func TestBulkStreamsUseTCPAndAllOthersStayOnQUIC(t *testing.T) {
	const size = 100_000
	p := newBulkPair(t)
	if !echoes(p.awaitBulk(), size) {
		t.Fatal("the server's handler does not answer")
	}
	await.Until(t, "the answer is counted", func() bool { return p.server.SentTo(2) >= size })
	if link := p.client.Status().Links["h1"]; link.Transport != "quic" || link.BulkTransport != "tcp" {
		t.Errorf("the status has %+v, want QUIC, and TCP for parts", link)
	}

	for _, h := range []*node.Hospital{p.client, p.server} {
		for _, c := range h.Host.Network().Conns() {
			if !strings.HasSuffix(c.RemoteMultiaddr().String(), "/quic-v1") {
				t.Errorf("%s may send small messages to %s", h.Name(h.Self), c.RemoteMultiaddr())
			}
		}
	}
	if echoes(p.stream(otherEcho), 1) {
		t.Error("a bulk connection serves more than parts")
	}
}

func TestBulkStreamsFallBackToQUIC(t *testing.T) {
	for name, fault := range map[string]func(p *bulkPair){
		"no TCP address": func(*bulkPair) {},
		"another key at the address": func(p *bulkPair) {
			p.tcp.Store(new(slices.DeleteFunc(p.client.Addresses(), func(a string) bool { return !strings.Contains(a, "/tcp/") })))
		},
		"the connection breaks": func(p *bulkPair) {
			if !echoes(p.awaitBulk(), 1) {
				p.t.Fatal("no answer over TCP")
			}
			require.NoError(p.t, p.server.BreakBulk(2))
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newBulkPair(t)
			fault(p)
			await.Until(t, "TCP is given up", func() bool {
				_ = p.stream(partEcho).Reset()
				return p.client.BulkFailed(1)
			})
			if s := p.stream(partEcho); isBulk(s) || !echoes(s, 1000) {
				t.Errorf("stream %s does not answer over QUIC", s.ID())
			}
		})
	}
}

// A member that counts as offline must not go on serving or fetching.
func TestABulkConnectionEndsWithTheMembersConnection(t *testing.T) {
	p := newBulkPair(t)
	s := p.awaitBulk()
	if !echoes(s, 1) {
		t.Fatal("no answer over TCP")
	}

	p.server.CutOff(protocol.NewSet(2))
	await.Until(t, "the stream ends", func() bool { return !echoes(s, 1) })
}

func TestBulkConnectionsDoNotBypassAProxy(t *testing.T) {
	t.Setenv("NO_PROXY", "")
	t.Setenv("no_proxy", "")
	for address, want := range map[string]bool{
		"/ip4/127.0.0.1/tcp/443":         true,
		"/ip4/127.0.0.1/udp/443/quic-v1": false,
		"/ip4/192.0.2.1/tcp/443":         false,
		"/dns4/node.example/tcp/443":     false,
	} {
		if got, err := node.IsDirectTCP(address, "http://127.0.0.1:3128"); err != nil || got != want {
			t.Errorf("%s: %v, %v", address, got, err)
		}
	}
}
