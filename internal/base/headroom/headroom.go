// Package headroom keeps a process with a small heap from collecting garbage all the time.
//
// A node's live heap is a few megabytes, and a small round allocates about as much. A percentage alone cannot serve both that heap and
// one with a large model: it either collects in every round, or keeps the model several times.
package headroom

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
)

const (
	minGrowth = 16 << 20 // bytes between two collections, while room is reserved
	minHeap   = 4 << 20  // the runtime scales its smallest goal by the percentage, so a smaller heap counts as this large
)

var collector struct {
	sync.Mutex
	percent      int // 0 before SetPercent
	reservations int
	isWatched    bool // a call of adjust will follow the next collection
}

// SetPercent is [debug.SetGCPercent]. A process that has not called it keeps its own settings, and Reserve does nothing there.
func SetPercent(percent int) { adjust(func() { collector.percent = percent }) }

// Reserve lets the heap grow by at least 16 MiB between collections, until release is called.
func Reserve() (release func()) {
	adjust(func() { collector.reservations++ })
	return func() { adjust(func() { collector.reservations-- }) }
}

// adjust makes a change to the collector's state, and sets the percentage that follows from it and from the live heap.
func adjust(change func()) {
	collector.Lock()
	defer collector.Unlock()
	change()

	if collector.percent == 0 {
		return
	}
	if collector.reservations == 0 {
		debug.SetGCPercent(collector.percent)
		return
	}

	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	debug.SetGCPercent(max(collector.percent, int(100*minGrowth/max(minHeap, live[0].Value.Uint64()))))

	// The next collection frees this object. It is a pointer, since tiny objects without one share their memory and its lifetime.
	if !collector.isWatched {
		collector.isWatched = true
		runtime.AddCleanup(new(*byte), adjust, func() { collector.isWatched = false })
	}
}
