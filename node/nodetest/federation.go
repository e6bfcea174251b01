package nodetest

import (
	"fmt"
	"log/slog"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p"
	coreconnmgr "github.com/libp2p/go-libp2p/core/connmgr"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/x/simlibp2p"
	"github.com/marcopolo/simnet"

	"consilium/node"
	"consilium/node/identity"
	"consilium/node/roster"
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

	t    testing.TB
	mu   sync.Mutex
	open []*node.Hospital // by index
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
		f.Homes, f.Identities, cards = append(f.Homes, home), append(f.Identities, id), append(cards, card)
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

// Simulate puts the hospitals on a simulated network with links of 100 Mbit/s and a latency of 20 ms. It is for tests in virtual time
// (testing/synctest), which have to close the network.
func (f *Federation) Simulate() *simnet.Simnet {
	net, newHost := Simulated()
	f.Host = newHost
	return net
}

// Simulated starts the network of Simulate, and returns it with a function that creates hosts on it.
func Simulated() (*simnet.Simnet, HostMaker) {
	link := simnet.LinkSettings{BitsPerSecond: 100 * simlibp2p.OneMbps}
	net := &simnet.Simnet{LatencyFunc: simnet.StaticLatency(20 * time.Millisecond), Logger: slog.New(slog.DiscardHandler)}
	net.Start()
	return net, func(key crypto.PrivKey, gate coreconnmgr.ConnectionGater) (host.Host, error) {
		return libp2p.New(libp2p.Identity(key), libp2p.NoListenAddrs, libp2p.ConnectionGater(gate),
			simlibp2p.QUICSimnet(net, simnet.NodeBiDiLinkSettings{Downlink: link, Uplink: link}),
			libp2p.DisableIdentifyAddressDiscovery(), libp2p.ResourceManager(&network.NullResourceManager{}),
			libp2p.DisableMetrics(), libp2p.DisableRelay(), libp2p.Ping(false))
	}
}

// VirtualAddress returns the multiaddress of hospital i, from 0, on a simulated network.
func VirtualAddress(i int) string {
	return fmt.Sprintf("/ip4/%s/udp/8000/quic-v1", simnet.IntToPublicIPv4(i))
}
