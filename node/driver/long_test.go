//go:build long

package driver

import (
	"runtime"
	"testing"

	"consilium/internal/test/require"

	"consilium/protocol"
)

// "Bodies spooled to disk and folded after the certificate: a node's peak memory
// is at most 3 vectors, not n." Five other updates of half a vector each pass
// through a hospital, and are never in its memory together. What counts is what is
// alive, beyond what was there before the round. On a busy machine bodies wait in memory for the disk.
func TestMemoryIsThreeVectors(t *testing.T) {
	held := 0.0
	for range 3 { // the disk may be busy once
		if held = heldVectors(t); held <= 3 {
			return
		}
	}
	t.Errorf("a hospital held %.2f vectors", held)
}

// heldVectors runs a round, and tells how many vectors a hospital had in memory at most.
func heldVectors(t *testing.T) float64 {
	t.Helper()
	const n, length = 6, 150_000
	var before, peak uint64
	stop := make(chan struct{})
	stopped := make(chan struct{})
	m := measuring{
		tb:     t,
		f:      newFederation(t, n, plan{Scheme: protocol.SchemeMasked, Deadlines: patient}),
		way:    ways[0],
		length: length,
		rounds: 1,
	}
	m.begin = func() {
		before = alive()
		go func() {
			defer close(stopped)
			for {
				select {
				case <-stop:
					return
				default:
					peak = max(peak, alive())
				}
			}
		}()
	}
	m.end = func() { close(stop) }
	require.NoError(t, m.run(t.Context()))
	<-stopped
	held := float64(peak-before) / (n * 8 * length)
	t.Logf("a hospital held %.2f vectors at most", held)
	return held
}

// alive is how many bytes are left after a collection.
func alive() uint64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}
