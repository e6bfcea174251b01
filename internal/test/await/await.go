package await

import (
	"context"
	"errors"
	"testing"
	"time"

	"consilium/internal/test/long"
)

const (
	maxWait        = 5 * time.Minute  // for one condition
	maxVirtualWait = time.Hour        // for one condition in virtual time
	maxRun         = 15 * time.Minute // for everything that a test runs under one Context
	spare          = 10 * time.Second // to report what hangs before go test ends the process

	firstPoll, slowestPoll = 5 * time.Millisecond, 50 * time.Millisecond // looking takes processor time from what is awaited
)

// Context ends with the test, or after a time that only a hang takes. In virtual time it ends with the test.
func Context(t testing.TB) (context.Context, context.CancelFunc) { return limited(t, maxRun) }

// limited ends after limit, or shortly before go test gives up. Long runs have the second bound only.
func limited(t testing.TB, limit time.Duration) (context.Context, context.CancelFunc) {
	end, ok := deadline(t)
	if !ok {
		return context.WithCancel(t.Context())
	}

	if left := time.Until(end) - spare; long.Run() || left < limit {
		limit = left
	}
	return context.WithTimeout(t.Context(), limit)
}

// deadline returns when go test gives up. There is no such moment in virtual time, or with -timeout 0.
func deadline(t testing.TB) (end time.Time, ok bool) {
	limited, is := t.(interface{ Deadline() (time.Time, bool) })
	if !is {
		return end, false
	}

	defer func() {
		if recover() != nil { // Deadline panics in virtual time
			end = time.Time{}
			ok = false
		}
	}()
	return limited.Deadline()
}

// isVirtual reports whether the caller runs in virtual time, whose clock starts in the year 2000.
func isVirtual() bool { return time.Now().Year() < 2020 }

// Until polls until f returns true, and fails the test if that takes minutes.
func Until(t testing.TB, what string, f func() bool) {
	t.Helper()
	State(t, what, func() (bool, bool) {
		done := f()
		return done, done
	})
}

// State polls until look accepts the state that it sees, and returns that state. If that takes minutes, or an hour of virtual
// time, it fails the test with the state that was seen last. look must accept every later state as well, since polling can miss one
// that passes.
func State[T any](t testing.TB, what string, look func() (state T, ok bool)) T {
	t.Helper()
	ctx, cancel := limited(t, maxWait)
	defer cancel()
	if isVirtual() {
		ctx, cancel = context.WithTimeout(ctx, maxVirtualWait)
		defer cancel()
	}

	for poll := firstPoll; ; poll = min(poll+poll/8, slowestPoll) {
		state, ok := look()
		if ok {
			return state
		}

		select {
		case <-ctx.Done():
			cause := "the test has ended"
			if errors.Is(ctx.Err(), context.DeadlineExceeded) {
				cause = "timeout"
			}
			t.Fatalf("waiting until %s: %s; last seen: %+v", what, cause, state)
		case <-time.After(poll):
		}
	}
}
