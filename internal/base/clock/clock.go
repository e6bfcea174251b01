// Package clock waits for times that a context can cut short.
package clock

import (
	"context"
	"time"
)

// Sleep waits for a time, and returns false if ctx has ended by then.
func Sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
	return ctx.Err() == nil
}
