package cli

import (
	"context"
	"time"

	"consilium/internal/base/clock"
)

// pollEvery is how often a command reads what its node has written.
const pollEvery = 200 * time.Millisecond

// AwaitNextPoll waits for the next poll, and reports whether the context is still valid.
func AwaitNextPoll(ctx context.Context) bool { return clock.Sleep(ctx, pollEvery) }
