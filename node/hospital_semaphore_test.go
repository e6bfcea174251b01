package node

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

// TestTurns: two tasks run at a time. One that never ends keeps its turn for only a second.
func TestTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		turns := NewTurns(2, time.Second)
		began := time.Now()
		take := func(after time.Duration) (over func()) {
			t.Helper()
			over, ok := turns.Take(t.Context())
			if got := time.Since(began); !ok || got != after {
				t.Fatalf("a turn after %v instead of %v", got, after)
			}
			return over
		}
		take(0)
		take(0)()
		over := take(0)
		take(time.Second)
		over() // its turn has passed to the next task, which keeps it
		take(time.Second)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second/2)
		defer cancel()
		if _, ok := turns.Take(ctx); ok {
			t.Error("a third task goes on")
		}
		time.Sleep(time.Second)
	})
}
