//go:build !cgo

package processor

import (
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"consilium/internal/test/require"
)

func TestSetTimerSlack(t *testing.T) {
	SetTimerSlack(time.Millisecond)

	slack, err := unix.PrctlRetInt(unix.PR_GET_TIMERSLACK, 0, 0, 0, 0)
	require.NoError(t, err)
	if got := time.Duration(slack); got != time.Millisecond {
		t.Errorf("the timer slack is %v, want 1ms", got)
	}
}
