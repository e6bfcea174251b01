package bulk

import (
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/internal/test/await"
	"consilium/internal/test/require"
	"consilium/node/nodetest"
	"consilium/node/store"
	"consilium/protocol"
)

func TestOnlyLargePartsComeOverTCP(t *testing.T) {
	f := nodetest.Honest(t, 3)
	ctx := t.Context()
	var knowsTCP, usedTCP atomic.Bool
	var all []*Exchange
	for i := range 2 {
		o := f.Options(i)
		addresses := o.Dial
		o.Listen = []string{"/ip4/127.0.0.1/udp/0/quic-v1", "/ip4/127.0.0.1/tcp/0"}
		o.Dial = func(p protocol.Party) []string { // the hospitals connect by QUIC
			return slices.DeleteFunc(addresses(p), func(a string) bool { return strings.Contains(a, "/tcp/") && (i == 0 || !knowsTCP.Load()) })
		}
		h, err := f.Open(i, o)
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, h.Close()) })
		parts, err := store.OpenParts(t.TempDir())
		require.NoError(t, err)

		x := New(h, parts, func(protocol.Party) bool { return true })
		h.Host.SetStreamHandler(partProtocol, func(s network.Stream) {
			usedTCP.Store(strings.HasSuffix(s.ID(), "-bulk"))
			x.serveAnybody(s)
		})
		require.NoError(t, h.Listen())
		all = append(all, x)
	}
	await.Until(t, "both are connected", func() bool { return all[0].hospital.IsConnected(2) && all[1].hospital.IsConnected(1) })
	knowsTCP.Store(true)

	// fetch reports whether the last stream of a download used TCP.
	fetch := func(count int) bool {
		_, ref := has(t, count, all[0])
		part, err := all[1].Fetch(ctx, 1, ref)
		require.NoError(t, err)
		require.NoError(t, part.Close())
		require.NoError(t, all[1].parts.Clear(nil))
		return usedTCP.Load()
	}
	await.Until(t, "a large part comes over TCP", func() bool { return fetch(sourcesFrom / protocol.ChunkSize) })
	if fetch(sourcesFrom/protocol.ChunkSize - 1) {
		t.Error("a smaller part comes over TCP")
	}
}
