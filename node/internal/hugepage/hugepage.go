// Package hugepage allocates the large buffers of a round, such as a model, with few page faults.
//
// A node under a memory limit returns such a buffer to the system soon after its round, and the next round takes a page fault for
// every 4 KiB of its successor. So [Make] reuses memory that is still mapped where it can, and otherwise asks for transparent huge pages.
// Go does not ask for those, and many distributions grant them only on request.
package hugepage

import (
	"runtime"
	"unsafe"
)

// minSize is the size in bytes from which a buffer is worth a system call, and has several whole huge pages of 2 MiB.
const minSize = 8 << 20

// MinReused is the size in bytes from which the page faults of fresh memory cost more than a garbage collection.
const MinReused = 32 << 20

// Make returns make([]T, n).
func Make[T byte | int64 | float64](n int) []T {
	size := n * int(unsafe.Sizeof(T(0)))

	// The last round's buffers are garbage by now, but the collector would start only after this allocation.
	if size >= MinReused {
		runtime.GC()
	}

	buffer := make([]T, n)
	if size >= minSize {
		advise(unsafe.Slice((*byte)(unsafe.Pointer(&buffer[0])), size))
	}
	return buffer
}
