package clock

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestSleepEndsWithItsTimeOrItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()

		if !Sleep(ctx, 2*time.Second) || time.Since(began) != 2*time.Second {
			t.Errorf("the first sleep ends after %v, want true after 2s", time.Since(began))
		}
		if Sleep(ctx, 2*time.Second) || time.Since(began) != 3*time.Second {
			t.Errorf("the second sleep ends after %v, want false after 3s", time.Since(began))
		}
	})
}

func TestTicksEndWithTheirContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 7*time.Second)
		defer cancel()

		if got := slices.Collect(Ticks(ctx, 2*time.Second)); !slices.Equal(got, []int{1, 2, 3}) {
			t.Errorf("got %v, want three ticks", got)
		}
	})
}
