package driver

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/long"
	"consilium/protocol"
)

// absenceLog is what hospital 1 sees of a study in which hospital 4 crashes.
type absenceLog struct {
	included [absenceRounds + 1]int
}

const (
	absenceRounds = 22
	crashRound    = 6
	returnRound   = 13
)

// runAbsence has hospital 4 crash before its deal in crashRound, and start again when hospital 1 begins returnRound.
func runAbsence(t *testing.T, scheme string) *absenceLog {
	f := newFederation(t, 4, plan{Rounds: absenceRounds, Scheme: scheme, Tick: 100 * time.Millisecond})
	lines := f.Simulate()
	defer lines.Close()

	var log absenceLog
	due := make(chan struct{})
	recall := sync.OnceFunc(func() { close(due) })

	observer := f.config(0)
	observer.Hooks.BeforeRound = func(_ context.Context, round uint64) error {
		if round >= returnRound {
			recall()
		}
		return nil
	}
	observer.Progress = func(p Progress) {
		if p.Finished != nil {
			log.included[p.Finished.Round] = len(p.Finished.Included)
		}
	}

	f.runAll(func(ctx context.Context, i int) ([]byte, error) {
		switch i {
		case 0:
			return f.run(ctx, observer, i)
		case 1, 2:
			return f.once(ctx, i)
		}

		cfg := f.config(i)
		crashing := cfg
		crashing.Hooks.BeforePhase = crashAt(crashRound, protocol.Deal)
		if _, err := f.run(ctx, crashing, i); !errors.Is(err, errCrash) {
			return nil, fmt.Errorf("got %v, want a crash", err)
		}

		select {
		case <-due:
		case <-ctx.Done():
		}
		return f.run(ctx, cfg, i)
	})
	return &log
}

func TestAHospitalThatCrashedBeforeItsDealReturnsToTheSums(t *testing.T) {
	long.SkipIfShort(t)

	for _, scheme := range []string{protocol.SchemeShamir, protocol.SchemeMasked} {
		t.Run(scheme, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				log := runAbsence(t, scheme)
				if log.included[returnRound-1] != 3 || log.included[absenceRounds] != 4 {
					t.Errorf("the sums cover %v hospitals, want 3 before the return and 4 at the end", log.included)
				}
			})
		})
	}
}
