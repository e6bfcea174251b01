package driver

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/base/simhost"
	"consilium/protocol"
)

// absenceLog is what hospital 1 sees of a study in which hospital 4 crashes.
type absenceLog struct {
	began    [absenceRounds + 1]time.Time
	voted    [absenceRounds + 1]atomic.Bool
	included [absenceRounds + 1]int
}

const (
	absenceRounds = 22
	crashRound    = 6
	returnRound   = 13
)

// runAbsence has hospital 4 crash before its deal in crashRound, and start again when hospital 1 begins returnRound. It announces a
// version of its own, if one is given.
func runAbsence(t *testing.T, scheme, version string) *absenceLog {
	f := newFederation(t, 4, plan{Rounds: absenceRounds, Scheme: scheme, Tick: 100 * time.Millisecond})
	lines := f.Simulate()
	defer lines.Close()

	var log absenceLog
	due := make(chan struct{})
	recall := sync.OnceFunc(func() { close(due) })

	observer := f.config(0)
	observer.Hooks.BeforeRound = func(_ context.Context, round uint64) error {
		log.began[round] = time.Now()
		if round >= returnRound {
			recall()
		}
		return nil
	}
	observer.Hooks.Published = func(_ string, data []byte) {
		if m, err := protocol.DecodeMessage(data); err == nil && m.Slot.Phase == protocol.Agree {
			log.voted[m.Round].Store(true)
		}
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
		if version != "" {
			cfg.NewHost = simhost.Maker(lines, 100*simhost.Mbps, "hospital-node/"+version)
		}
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

// A vote would make a round 1.75 times as long under shamir, and twice as long under masked.
func TestAnAbsenceSlowsNoRound(t *testing.T) {
	for _, scheme := range []string{protocol.SchemeShamir, protocol.SchemeMasked} {
		t.Run(scheme, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				log := runAbsence(t, scheme, "")

				complete := log.began[crashRound-1].Sub(log.began[crashRound-4])
				lacking := log.began[returnRound].Sub(log.began[returnRound-3])
				t.Logf("a round takes %v with all hospitals, and %v without one", complete/3, lacking/3)
				if ratio := lacking.Seconds() / complete.Seconds(); !(ratio <= 1.15) {
					t.Errorf("a round without one hospital takes %.2f times as long, want at most 1.15", ratio)
				}

				if log.included[returnRound-1] != 3 || log.included[absenceRounds] != 4 {
					t.Errorf("the sums cover %v hospitals, want 3 before the return and 4 at the end", log.included)
				}
			})
		})
	}
}

func TestRoundsVoteWithoutAMemberOfAnEarlierRelease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := runAbsence(t, protocol.SchemeShamir, "0.5.0")
		for round := crashRound + 1; round < returnRound; round++ {
			if !log.voted[round].Load() {
				t.Errorf("round %d has no vote, want one", round)
			}
		}
	})
}
