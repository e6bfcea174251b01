package disk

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
			if !HasRecovered(home) {
				t.Skip("the disk is really full")
			}

			Diagnose(home, fmt.Errorf("write: %w", errno))
			time.Sleep(refusalLifetime - time.Second)
			isFull := want != ""
			if got := Warning(home); !strings.Contains(got, want) || IsFull(home) != isFull || HasRecovered(home) == isFull {
				t.Errorf("after %v: the warning is %q and IsFull %v, want %q", errno, got, IsFull(home), want)
			}

			time.Sleep(time.Second)
			if got := Warning(home); got != "" || !HasRecovered(home) {
				t.Errorf("a minute after %v: %q", errno, got)
			}
		})
	}
}
