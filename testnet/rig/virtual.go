package rig

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/connmgr"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/marcopolo/simnet"

	"consilium/internal/base/clock"
	"consilium/node"
	"consilium/node/simhost"
	"consilium/protocol"
)

// InVirtualTime runs f in virtual time: whenever everything that f started waits, the clock jumps to the next event. f's context ends
// with ctx. f must start everything itself, since channels and timers from outside stop the clock.
//
// The standard library has such a clock only in package testing/synctest, and only for tests. synctest.Test needs a *testing.T
// only to exist, as long as no code fails it, so an empty one is enough. That was measured with Go 1.27, and TestVirtualTime
// watches it. testing.RunTests, the official way to a *testing.T, runs nothing in a program that `go test` has not built. It goes
// through a list of processor counts that only testing.M.Run fills, and that one parses the command line and prints PASS.
//
// f learns of the end of ctx only while the virtual clock runs. If it has not returned soon after that in real time, it is abandoned.
func InVirtualTime(ctx context.Context, f func(ctx context.Context) error) error {
	result := make(chan error, 1)
	go func() {
		// A report of the race detector fails the empty test, and synctest.Test then ends this goroutine.
		err := errors.New("the run in virtual time was aborted")
		defer func() { result <- err }()
		err = inBubble(ctx, f)
	}()

	select {
	case err := <-result:
		return err
	case <-ctx.Done():
	}
	select {
	case err := <-result:
		return err
	case <-time.After(abandonAfter):
		return ctx.Err()
	}
}

const abandonAfter = 3 * time.Second

func inBubble(ctx context.Context, f func(ctx context.Context) error) (err error) {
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
	for range clock.Ticks(inside, 20*time.Millisecond) {
		if outside.Err() != nil {
			cancel(outside.Err())
		}
	}
}

// NewVirtualNet returns a simulated network with the latency and packet loss of the links.
func NewVirtualNet(links *Links) *simnet.Simnet {
	return simhost.NewNetwork(func(from, to int) time.Duration {
		latency, loss := links.Between(protocol.Party(from), protocol.Party(to))
		if loss > 0 && rand.Float64() < loss {
			return simhost.Lost
		}
		return latency
	})
}

// VirtualAddress returns a hospital's listen address on the simulated network.
func VirtualAddress(p protocol.Party) string { return simhost.Address(int(p)) }

// VirtualHost makes libp2p hosts on a simulated network, with the bandwidth of the links.
func VirtualHost(net *simnet.Simnet, links *Links) func(crypto.PrivKey, connmgr.ConnectionGater) (host.Host, error) {
	return simhost.Maker(net, int(links.Bits), node.UserAgent())
}
