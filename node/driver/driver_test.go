package driver

import (
	"context"
	"sync"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/protocol"
)

// Between catching up and beginning the next round, the others' messages still reach the round that was left.
func TestAbandonedRoundHasNoEffects(t *testing.T) {
	long.SkipUnlessSlow(t)

	virtually(t, 4, plan{Rounds: 1, Tick: 100 * time.Millisecond}, func(t *testing.T, f *federation) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		n, err := f.start(f.config(0), 0)
		require.NoError(t, err)
		defer n.hospital.Close()

		require.NoError(t, n.enterRound(ctx, nil))
		require.NoError(t, n.closeRound())
		n.cfg.Hooks.BeforeRound = func(ctx context.Context, _ uint64) error { <-ctx.Done(); return ctx.Err() }
		n.cfg.Hooks.BeforePhase = func(_ context.Context, _ uint64, phase protocol.Phase) error {
			t.Errorf("the abandoned round goes on to phase %v", phase)
			return nil
		}

		var delayed, others sync.WaitGroup
		delayed.Go(func() { _, _ = n.Run(ctx) }) // until it is cancelled
		for i := 1; i < 4; i++ {
			others.Go(func() {
				if _, err := f.run(ctx, f.config(i), i); err != nil {
					t.Error(err)
				}
			})
		}
		others.Wait()
		cancel()
		delayed.Wait()
	})
}
