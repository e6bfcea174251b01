package service

import (
	"errors"
	"fmt"
	"syscall"
	"testing"
	"time"
)

func TestStudyIsRetriedSoonAfterTheDiskHasRoom(t *testing.T) {
	if newDiskWait(t.TempDir(), errors.New("the table is missing")) != nil {
		t.Error("another error waits for the disk")
	}

	for name, c := range map[string]struct {
		writableThen bool
		free         uint64
		writable     bool
		want         bool
	}{
		"still full":                  {false, 0, false, false},
		"inodes or quota are back":    {false, 0, true, true},
		"still too small for a model": {true, 300 << 10, true, false},
		"room was made":               {true, 500 << 20, true, true},
	} {
		w := newDiskWait(t.TempDir(), fmt.Errorf("save the state: %w", syscall.ENOSPC))
		w.free = 0
		w.writable = c.writableThen
		w.probe = func() (uint64, bool) { return c.free, c.writable }
		failure := localFailure{at: w.probed, disk: w}

		if failure.MayRetry(failure.at) || failure.MayRetry(failure.at.Add(2*time.Second)) != c.want {
			t.Errorf("%s: a retry after 2 s should be %v", name, c.want)
		}
		if !failure.MayRetry(failure.at.Add(retryAfter)) {
			t.Errorf("%s: no retry at all", name)
		}
	}
}
