//go:build !linux

package node

import "syscall"

// blockSize returns the unit in which a file system counts its blocks.
func blockSize(fs *syscall.Statfs_t) uint64 { return uint64(fs.Bsize) }
