// Package hugepage allocates the large buffers of a round, such as a model, on transparent huge pages.
//
// A node under a memory limit returns such a buffer to the system soon after its round, and the next round takes a page fault for
// every 4 KiB of its successor. Go does not ask for huge pages, and many distributions grant them only on request.
package hugepage

import "unsafe"

// minSize is the size in bytes from which a buffer is worth a system call, and has several whole huge pages of 2 MiB.
const minSize = 8 << 20

// Make returns make([]T, n). Where the system has no huge pages, it does no more than that.
func Make[T byte | int64 | float64](n int) []T {
	buffer := make([]T, n)
	if size := n * int(unsafe.Sizeof(T(0))); size >= minSize {
		advise(unsafe.Slice((*byte)(unsafe.Pointer(&buffer[0])), size))
	}
	return buffer
}
