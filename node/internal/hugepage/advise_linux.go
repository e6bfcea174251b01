package hugepage

import "syscall"

// advise marks the addresses of a buffer, which Go has aligned to a page because of its size. The mark outlasts the buffer, and so
// also serves later ones that make clears at these addresses.
func advise(buffer []byte) {
	_ = syscall.Madvise(buffer, syscall.MADV_HUGEPAGE) // an error leaves ordinary pages
}
