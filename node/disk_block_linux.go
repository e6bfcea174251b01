package node

import (
	"cmp"
	"syscall"
)

// blockSize returns the unit in which a file system counts its blocks. On Linux Bsize is only the preferred size of a transfer, which
// virtiofs sets 256 times as large.
func blockSize(fs *syscall.Statfs_t) uint64 { return uint64(cmp.Or(fs.Frsize, fs.Bsize)) }
