package driver

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"consilium/protocol"
)

// overloaded is work that computes one update at a time, as a training program does. It takes 12 s before round 5, and then 3 s.
type overloaded struct {
	Work
	busy chan struct{}
}

func (w overloaded) Update(a Attempt) (protocol.Vector, error) {
	w.busy <- struct{}{}
	defer func() { <-w.busy }()

	if a.Round < 5 {
		return slow{w.Work, 12 * time.Second}.Update(a)
	}
	return slow{w.Work, 3 * time.Second}.Update(a)
}

func TestAStragglerIsAwaitedWithBackOff(t *testing.T) {
	deadlines := protocol.Deadlines{Commit: 10, Training: 50, Deal: 10, Attest: 10, View: 5} // training: 10 s
	virtually(t, 4, plan{Rounds: 9, Tick: 200 * time.Millisecond, Deadlines: deadlines}, func(t *testing.T, f *federation) {
		for i := range 3 {
			f.work[i] = slow{f.work[i], time.Second}
		}
		f.work[3] = overloaded{f.work[3], make(chan struct{}, 1)}
		f.wait = time.Hour

		var waitedOut, included []uint64
		var forOthers time.Duration
		log := &strings.Builder{}
		f.runAll(func(ctx context.Context, i int) ([]byte, error) {
			cfg := f.config(i)
			if i == 3 {
				cfg.Logger = slog.New(slog.NewTextHandler(log, nil))
			}
			cfg.Progress = func(p Progress) {
				if i != 0 || p.Finished == nil {
					return
				}
				forOthers += p.Waited[2] + p.Waited[3]
				if slices.Contains(p.Finished.Included, 4) {
					included = append(included, p.Round)
				} else if p.Waited[4] > 5*time.Second {
					waitedOut = append(waitedOut, p.Round)
				}
			}
			return f.run(ctx, cfg, i)
		})

		if !slices.Equal(waitedOut, []uint64{0, 1, 4}) || !slices.Equal(included, []uint64{9}) {
			t.Errorf("awaited in vain in rounds %v, want 0, 1 and 4; included in %v, want 9", waitedOut, included)
		}
		if forOthers > 15*time.Second { // the straggler has cost 30 s
			t.Errorf("the others are blamed for %v", forOthers)
		}
		if !strings.Contains(log.String(), "update came too late") {
			t.Errorf("the straggler's log:\n%s", log)
		}
	})
}
