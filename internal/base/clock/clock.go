// Package clock waits for times that a context can cut short.
package clock

import (
	"context"
	"iter"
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

// Ticks yields 1, 2, 3 and so on at an interval, until ctx ends. As a [time.Ticker] does, it drops the ticks that a slow loop misses.
func Ticks(ctx context.Context, interval time.Duration) iter.Seq[int] {
	return func(yield func(int) bool) {
		ticker := time.NewTicker(interval)
		defer ticker.Stop()
		for n := 1; ; n++ {
			select {
			case <-ctx.Done():
				return
			case <-ticker.C:
			}
			if !yield(n) {
				return
			}
		}
	}
}
