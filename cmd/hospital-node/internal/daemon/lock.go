package daemon

import (
	"context"
	"errors"
	"time"

	"consilium/internal/base/clock"
	"consilium/node/store"
)

// A starting node waits for its home's lock. The previous process may still be ending, and commands hold the lock for a moment to see
// whether a node runs.
const (
	lockTimeout  = 5 * time.Second
	lockInterval = 200 * time.Millisecond
)

// retryWhileInUse calls open until it returns anything but store.ErrInUse, for at most lockTimeout.
func retryWhileInUse(ctx context.Context, open func() error) error {
	for end := time.Now().Add(lockTimeout); ; {
		err := open()
		if !errors.Is(err, store.ErrInUse) || time.Now().After(end) {
			return err
		}

		if !clock.Sleep(ctx, lockInterval) {
			return err
		}
	}
}
