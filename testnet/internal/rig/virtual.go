package rig

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p"
	"github.com/libp2p/go-libp2p/core/connmgr"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/host"
	p2pnetwork "github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/x/simlibp2p"
	"github.com/marcopolo/simnet"

	"consilium/node"
	"consilium/protocol"
)

// InVirtualTime runs f in virtual time: whenever everything that f started waits, the clock jumps to the next event. f's context ends
// with ctx. f must start everything itself, since channels and timers from outside stop the clock.
//
// The standard library has such a clock only in package testing/synctest, and only for tests. synctest.Test needs a *testing.T
// only to exist, as long as no code fails it, so an empty one is enough. That was measured with Go 1.26, and TestVirtualTime
// watches it. testing.RunTests, the official way to a *testing.T, runs nothing in a program that `go test` has not built. It goes
// through a list of processor counts that only testing.M.Run fills, and that one parses the command line and prints PASS.
func InVirtualTime(ctx context.Context, f func(ctx context.Context) error) (err error) {
	defer func() {
		if standstill := recover(); standstill != nil {
			err = fmt.Errorf("virtual time came to a standstill: %v", standstill)
		}
	}()

	synctest.Test(new(testing.T), func(*testing.T) {
		inside, cancel := context.WithCancelCause(context.Background())
		defer cancel(nil)
		go watchOutside(ctx, inside, cancel)
		err = f(inside)
		if cause := context.Cause(inside); cause != nil && errors.Is(err, context.Canceled) {
			err = cause
		}
	})
	return err
}

// watchOutside polls a context from outside, whose channel would stop the virtual clock, and cancels the inner one with it.
func watchOutside(outside, inside context.Context, cancel context.CancelCauseFunc) {
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case <-inside.Done():
			return
		case <-tick.C:
			if outside.Err() != nil {
				cancel(outside.Err())
			}
		}
	}
}

// NewVirtualNet returns a simulated network with the latency and packet loss of the links.
func NewVirtualNet(links *Links) *simnet.Simnet {
	// Hospital p has the p-th address of the simulated network (see VirtualAddress). Only pairs with links of their own need the lookup.
	parties := map[string]protocol.Party{}
	for p := range protocol.Party(protocol.MaxParties) {
		parties[simnet.IntToPublicIPv4(int(p)+1).String()] = p + 1
	}

	at := func(a net.Addr) protocol.Party {
		if len(links.between) == 0 {
			return 0
		}
		host, _, _ := net.SplitHostPort(a.String())
		return parties[host]
	}

	return &simnet.Simnet{
		Logger: slog.New(slog.DiscardHandler),
		LatencyFunc: func(p *simnet.Packet) time.Duration {
			latency, loss := links.Between(at(p.From), at(p.To))
			if loss > 0 && rand.Float64() < loss {
				p.To = &net.UDPAddr{} // the network only loses packets without a recipient
			}
			return latency
		},
	}
}

// VirtualAddress returns a hospital's listen address on the simulated network.
func VirtualAddress(p protocol.Party) string {
	return fmt.Sprintf("/ip4/%s/udp/8000/quic-v1", simnet.IntToPublicIPv4(int(p)))
}

// VirtualHost makes libp2p hosts on a simulated network. They use QUIC, whose packet connection can be replaced, and no resource
// manager, whose clock is the real one.
func VirtualHost(net *simnet.Simnet, links *Links) func(crypto.PrivKey, connmgr.ConnectionGater) (host.Host, error) {
	side := simnet.LinkSettings{BitsPerSecond: int(links.Bits)}
	return func(key crypto.PrivKey, gate connmgr.ConnectionGater) (host.Host, error) {
		return libp2p.New(libp2p.Identity(key), libp2p.UserAgent(node.UserAgent()), libp2p.NoListenAddrs, libp2p.ConnectionGater(gate),
			simlibp2p.QUICSimnet(net, simnet.NodeBiDiLinkSettings{Downlink: side, Uplink: side}),
			libp2p.DisableIdentifyAddressDiscovery(), libp2p.ResourceManager(&p2pnetwork.NullResourceManager{}),
			libp2p.DisableMetrics(), libp2p.DisableRelay(), libp2p.Ping(false))
	}
}
