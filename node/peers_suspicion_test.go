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
		time.Sleep(30 * time.Second)
		if got := packets.Load(); got > 14 {
			t.Errorf("%d packets in 30 s on an idle connection that is not watched", got)
		}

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

		killed := protocol.NewSet(4, 5)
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
