package node

import (
	"syscall"
	"testing"
)

func TestBlocksAreCountedInFragments(t *testing.T) {
	for _, fs := range []syscall.Statfs_t{
		{Bavail: 1000, Bsize: 1 << 20, Frsize: 4096},
		{Bavail: 1000, Bsize: 4096},
	} {
		if got := spaceOf(&fs).Bytes; got != 4_096_000 {
			t.Errorf("%+v has %d bytes, want 4096000", fs, got)
		}
	}
}
