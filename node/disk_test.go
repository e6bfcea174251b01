package node

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

func TestARefusedWriteCountsAsAFullDiskForAWhile(t *testing.T) {
	for errno, want := range map[syscall.Errno]string{syscall.EDQUOT: "quota", syscall.ENOSPC: "is full", syscall.EIO: ""} {
		synctest.Test(t, func(t *testing.T) {
			home := t.TempDir()
			if !diskHasRecovered(home) {
				t.Skip("the disk is really full")
			}

			diagnoseDisk(home, fmt.Errorf("write: %w", errno))
			time.Sleep(refusalLifetime - time.Second)
			isFull := want != ""
			if got := DiskWarning(home); !strings.Contains(got, want) || IsDiskFull(home) != isFull || diskHasRecovered(home) == isFull {
				t.Errorf("after %v: the warning is %q and IsFull %v, want %q", errno, got, IsDiskFull(home), want)
			}

			time.Sleep(time.Second)
			if got := DiskWarning(home); got != "" || !diskHasRecovered(home) {
				t.Errorf("a minute after %v: %q", errno, got)
			}
		})
	}
}
