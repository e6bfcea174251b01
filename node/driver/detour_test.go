package driver

import (
	"context"
	"errors"
	"math/rand/v2"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/protocol"
)

// Of a hundred hospitals a few pass on what two cannot tell each other, and not all 98. Where many pairs are not connected, each
// still has somebody who does, if anybody is connected with both.
func TestFewPassOn(t *testing.T) {
	const n = 100
	random := rand.New(rand.NewPCG(1, 2))
	for _, broken := range []int{1, 50, 2000, 4000} {
		apart := make([]protocol.Set, n+1)
		for range broken {
			a := protocol.Party(random.IntN(n) + 1)
			b := protocol.Party(random.IntN(n) + 1)
			if a != b {
				apart[a].Add(b)
				apart[b].Add(a)
			}
		}
		passing := 0
		pairs := 0
		for author := protocol.Party(1); author <= n; author++ {
			var passOn protocol.Set
			for self := protocol.Party(1); self <= n; self++ {
				if self != author && !apart[self].Has(author) && seenBy(self, apart).forwards(self, author) {
					passOn.Add(self)
				}
			}
			passing += passOn.Len()
			for _, to := range apart[author].Parties() {
				pairs++
				both := protocol.AllOf(n).Minus(apart[author]).Minus(apart[to]).Minus(protocol.NewSet(author, to))
				if both != (protocol.Set{}) && passOn.And(both) == (protocol.Set{}) {
					t.Fatalf("%d pairs apart: hospital %d does not hear %d", broken, to, author)
				}
			}
		}
		if broken == 1 && passing != 2*forwarders {
			t.Errorf("one pair is apart, and %d posts are passed on for one of each, not %d", passing, 2*forwarders)
		}
		t.Logf("%d pairs apart: each post is passed on by %d hospitals on average", pairs/2, passing/n)
	}
}

// seenBy is what a hospital knows of who is apart: what those that it is connected with subscribe to.
func seenBy(self protocol.Party, apart []protocol.Set) *topology {
	here := protocol.AllOf(len(apart) - 1).Minus(apart[self])
	h := &topology{subscribers: here, cutOffFrom: make([]protocol.Set, len(apart))}
	for p := range apart {
		h.cutOffFrom[p] = apart[p].And(here)
	}
	return h
}

// While hospitals start and connect, nobody asks others to pass on: each request would go to everybody. It is made for one that
// cannot be reached.
func TestNoDetoursAtTheStart(t *testing.T) {
	long.SkipIfShort(t)

	const n = 6
	virtually(t, n, plan{Rounds: 1, Tick: 100 * time.Millisecond}, func(t *testing.T, f *federation) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		done := make(chan error, n-1)
		nodes := make([]*Node, n-1) // the last hospital is off
		for i := range nodes {
			cfg := f.config(i)
			cfg.Hooks.BeforeRound = func(ctx context.Context, _ uint64) error { <-ctx.Done(); return ctx.Err() }
			var err error
			nodes[i], err = f.start(cfg, i)
			require.NoError(t, err)
			defer nodes[i].hospital.Close()
			go func() { _, err := nodes[i].Run(ctx); done <- err }()
			time.Sleep(200 * time.Millisecond)
		}
		detours := func() (count int) {
			for _, d := range nodes[0].gossip.detours[1:] {
				count += nodes[0].gossip.parties(d.topic).Len()
			}
			return count
		}
		if got := detours(); got > 0 {
			t.Errorf("%d detours when the last one has just started", got)
		}
		time.Sleep(time.Minute)
		if got := detours(); got != n-2 {
			t.Errorf("%d of the %d others would hear the last hospital by way of this one", got, n-2)
		}
		cancel()
		for range nodes {
			if err := <-done; !errors.Is(err, context.Canceled) {
				t.Errorf("got %v, want %v", err, context.Canceled)
			}
		}
	})
}
