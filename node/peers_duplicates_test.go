package node_test

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/internal/test/require"
	"consilium/node/nodetest"
)

func TestSimultaneousDialsLeaveOneConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := nodetest.Honest(t, 3)
		f.Simulate()
		low := listen(t, f, 0, f.Options(0))
		defer low.Close()
		high := listen(t, f, 1, f.Options(1))
		defer high.Close()
		first := subscribe(t, low.Gossip, "topic")
		second := subscribe(t, high.Gossip, "topic")

		var dials sync.WaitGroup
		dials.Go(func() { _ = low.Connect(t.Context(), 2) })
		dials.Go(func() { _ = high.Connect(t.Context(), 1) })
		dials.Wait()
		time.Sleep(time.Second)
		conns := high.Host.Network().Conns()
		if len(conns) != 2 {
			t.Fatalf("%d connections, so the test shows nothing", len(conns))
		}

		// A stream that has not named its protocol yet counts as one in use.
		var busy []network.Stream
		for _, c := range conns {
			s, err := c.NewStream(t.Context())
			require.NoError(t, err)
			busy = append(busy, s)
		}
		time.Sleep(5 * time.Second)
		if left := len(high.Host.Network().Conns()); left != 2 {
			t.Errorf("%d connections are left of two that are in use", left)
		}

		for _, s := range busy {
			_ = s.Reset()
		}
		time.Sleep(5 * time.Second)
		if here, there := len(high.Host.Network().Conns()), len(low.Host.Network().Conns()); here != 1 || there != 1 {
			t.Errorf("the two ends have %d and %d connections, want 1", here, there)
		}
		if there, back := first.reaches(t, second, "there"), second.reaches(t, first, "back"); !there || !back {
			t.Errorf("h1 reaches h2: %v, and h2 reaches h1: %v", there, back)
		}
	})
}
