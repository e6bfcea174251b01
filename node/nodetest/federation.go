package nodetest

import (
	"fmt"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	coreconnmgr "github.com/libp2p/go-libp2p/core/connmgr"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/marcopolo/simnet"

	"consilium/internal/base/socket"
	"consilium/node"
	"consilium/node/identity"
	"consilium/node/roster"
	"consilium/node/simhost"
	"consilium/protocol"
)

// Federation is a set of homes with a common signed roster. Hospitals that are opened with Open and Options find each other's
// addresses through it.
type Federation struct {
	Homes      []string
	Identities []*identity.Identity
	Roster     *roster.Roster
	Listen     string // /ip4/127.0.0.1/tcp/0 unless a test wants another
	Host       HostMaker

	t     testing.TB
	mu    sync.Mutex
	open  []*node.Hospital // by index
	delay atomic.Pointer[func(from, to int) time.Duration]
}

// HostMaker makes libp2p hosts; nil makes real ones.
type HostMaker = func(crypto.PrivKey, coreconnmgr.ConnectionGater) (host.Host, error)

// Honest makes a federation of n hospitals that tolerates no Byzantine one, and as many dropouts as possible.
func Honest(t testing.TB, n int) *Federation {
	t.Helper()
	return New(t, protocol.Thresholds{Parties: n, Dropouts: protocol.MostDropouts(n, 0)})
}

// New makes a federation called "test" of hospitals h1, h2, ….
func New(t testing.TB, thresholds protocol.Thresholds) *Federation {
	t.Helper()
	f := &Federation{t: t, Listen: "/ip4/127.0.0.1/tcp/0", open: make([]*node.Hospital, thresholds.Parties)}
	var cards []roster.Card
	for i := range thresholds.Parties {
		home := t.TempDir()
		id, err := identity.Generate(home)
		if err != nil {
			t.Fatal(err)
		}
		card, err := roster.NewCard(id, fmt.Sprintf("h%d", i+1), nil)
		if err != nil {
			t.Fatal(err)
		}
		f.Homes = append(f.Homes, home)
		f.Identities = append(f.Identities, id)
		cards = append(cards, card)
	}

	var err error
	if f.Roster, err = roster.New("test", cards, thresholds.Liars, thresholds.Dropouts); err != nil {
		t.Fatal(err)
	}
	for _, id := range f.Identities {
		if err := f.Roster.Sign(id); err != nil {
			t.Fatal(err)
		}
	}
	return f
}

// Options returns the options with which hospital i, from 0, finds the others. Set VERBOSE in the environment to see its log.
func (f *Federation) Options(i int) node.Options {
	level := slog.LevelError
	if os.Getenv("VERBOSE") != "" {
		level = slog.LevelDebug
	}
	o := node.Options{
		Roster:  f.Roster,
		Listen:  []string{f.Listen},
		Dial:    f.addresses,
		NewHost: f.Host,
		Logger:  slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: level})).With("node", i+1),
	}
	if f.Host != nil {
		o.Listen = []string{VirtualAddress(i)}
	}
	return o
}

// Open opens hospital i, from 0.
func (f *Federation) Open(i int, o node.Options) (*node.Hospital, error) {
	h, err := node.Open(f.Homes[i], o)
	if err == nil {
		f.mu.Lock()
		f.open[i] = h
		f.mu.Unlock()
	}
	return h, err
}

// Hospital returns the latest Hospital that was opened for home i, from 0, or nil.
func (f *Federation) Hospital(i int) *node.Hospital {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.open[i]
}

func (f *Federation) addresses(p protocol.Party) []string {
	if h := f.Hospital(int(p) - 1); h != nil && h.Life().Err() == nil {
		return h.Addresses()
	}
	return nil
}

// latency is the one-way delay of the simulated network.
const latency = 20 * time.Millisecond

// Simulate prepares the federation for a test in virtual time (testing/synctest). It puts the hospitals on a simulated network with
// links of 100 Mbit/s and a latency of 20 ms, and replaces the Unix sockets of their homes with pipes. The network is closed when the
// test ends, or earlier by the caller.
func (f *Federation) Simulate() *simnet.Simnet {
	// An HTTP server that is closed just after a reply may sleep for half a second, and virtual time stops with the test.
	f.t.Cleanup(func() { time.Sleep(time.Second) })

	net, newHost := startNetwork(func(from, to int) time.Duration {
		if delay := f.delay.Load(); delay != nil {
			return (*delay)(from, to)
		}
		return latency
	})
	f.Host = newHost
	f.t.Cleanup(net.Close)

	for _, home := range f.Homes {
		f.t.Cleanup(socket.InMemory(home))
	}
	return net
}

// Delay sets the one-way delay of each packet that is sent from now on over the network of Simulate. Hospitals count from 0, and a
// delay of -1 loses the packet. The function is called concurrently.
func (f *Federation) Delay(delay func(from, to int) time.Duration) { f.delay.Store(&delay) }

func startNetwork(delay func(from, to int) time.Duration) (*simnet.Simnet, HostMaker) {
	net := simhost.NewNetwork(delay)
	net.Start()
	return net, simhost.Maker(net, 100*simhost.Mbps, node.UserAgent())
}

// VirtualAddress returns the multiaddress of hospital i, from 0, on a simulated network.
func VirtualAddress(i int) string { return simhost.Address(i) }
