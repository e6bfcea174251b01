package node_test

import (
	"bytes"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/require"
	"consilium/node"
	"consilium/protocol"
)

func TestEveryMemberHasThreeWatchers(t *testing.T) {
	for _, n := range []int{10, 11, 32, 100} {
		present := protocol.AllOf(n + 2).Minus(protocol.NewSet(3, 4))
		watchers := map[protocol.Party]int{}
		for _, self := range present.Parties() {
			for _, p := range node.WatchedBy(self, present.Minus(protocol.NewSet(self))).Parties() {
				watchers[p]++
			}
		}
		for _, p := range present.Parties() {
			if watchers[p] != 3 {
				t.Errorf("among %d, member %d has %d watchers", n, p, watchers[p])
			}
		}
	}
}

// TestLargeFederationWatchesFewAndNamesTheDead has the smallest federation in which not everybody watches everybody. Neither of the
// hospitals 1 and 3 watches the other.
func TestLargeFederationWatchesFewAndNamesTheDead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const members = 10
		w := watchFederation(t, members)

		// In 30 s, QUIC's keep-alives and their acknowledgements are 4 to 8 packets, and pings would be 20 or more.
		var packets atomic.Int64
		w.delay(func(from, to int) time.Duration {
			if from == 1 && to == 3 || from == 3 && to == 1 {
				packets.Add(1)
			}
			return healthy
		})
		for _, c := range []struct {
			awaited []string // by a round at hospital 1
			pinged  bool
		}{
			{w.all[0].Roster.Names(w.all[0].Others()), false},
			{[]string{"h3"}, true},
		} {
			require.NoError(t, w.all[0].Study(func(s *node.Status) { s.Waiting = c.awaited }))
			packets.Store(0)
			time.Sleep(30 * time.Second)
			if got := packets.Load(); (got > 14) != c.pinged {
				t.Errorf("while %v are awaited, an unwatched connection has %d packets in 30 s, want pings = %v", c.awaited, got, c.pinged)
			}
			w.all[0].EndStudy()
		}
		require.NoError(t, w.all[0].Study(func(*node.Status) {}))

		// Hospital 2 reports everybody, and members that do not exist.
		s, err := w.all[1].NewStream(t.Context(), 1, "/consilium/suspect/1")
		require.NoError(t, err)
		_, err = s.Write(bytes.Repeat([]byte{0xff}, protocol.MaxParties/8))
		require.NoError(t, err)
		_ = s.Close() // the recipient may have closed it first
		time.Sleep(12 * time.Second)
		if dropped, log := w.seenBy(1); len(dropped) > 0 {
			t.Errorf("after a false report, h1 has dropped %v:\n%s", dropped, log)
		}

		// A round that awaits everybody pings only a sample, which at hospital 1 has neither of those that are killed.
		w.all[0].EndStudy()
		for _, h := range w.all {
			require.NoError(t, h.Study(func(s *node.Status) { s.Waiting = h.Roster.Names(h.Others()) }))
		}
		killed := protocol.NewSet(4, 6)
		if node.WatchedBy(1, protocol.NewSet(w.all[0].Others()...)).And(killed) != (protocol.Set{}) {
			t.Fatalf("hospital 1 watches one of %v: the test shows nothing", killed)
		}
		w.slowDown(lost, func(from, to int) bool { return killed.Has(protocol.Party(from)) || killed.Has(protocol.Party(to)) })
		time.Sleep(10 * time.Second)
		for _, p := range protocol.AllOf(members).Minus(killed).Parties() {
			status, err := node.ReadStatus(w.all[p-1].Home)
			require.NoError(t, err)
			if dropped, _ := w.seenBy(int(p)); !slices.Equal(dropped, killed.Parties()) || len(status.Unreachable) != killed.Len() {
				t.Errorf("%v are killed: h%d has dropped %v, and its status says %v", killed.Parties(), p, dropped, status.Unreachable)
			}
		}
	})
}
