package store

import (
	"runtime"
	"unsafe"
)

// This file allocates the large buffers of a round, such as a model, with few page faults.
//
// A node under a memory limit returns such a buffer to the system soon after its round, and the next round takes a page fault for
// every 4 KiB of its successor. So [LargeBuffer] reuses memory that is still mapped where it can.
//
// It does not ask for transparent huge pages. They save only a few per cent of a training's processor time, and the advice would outlast
// the buffer, so that the kernel refills memory that Go has released.

// MinReusedBuffer is the size in bytes from which the page faults of fresh memory cost more than a garbage collection.
const MinReusedBuffer = 32 << 20

// LargeBuffer returns make([]T, n).
func LargeBuffer[T byte | int64 | float64](n int) []T {
	size := n * int(unsafe.Sizeof(T(0)))

	// The last round's buffers are garbage by now, but the collector would start only after this allocation.
	if size >= MinReusedBuffer {
		runtime.GC()
	}
	return make([]T, n)
}
