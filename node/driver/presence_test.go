package driver

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/node"
	"consilium/protocol"
)

// slow is work whose updates take time.
type slow struct {
	Work
	takes time.Duration
}

func (s slow) Update(a Attempt) (protocol.Vector, error) {
	<-time.After(s.takes)
	return s.Work.Update(a)
}

// included runs a study in which hospital 4 trains for so long, and tells who was in each
// sum, after how long it was over, and what hospital 4 tells its operator.
func included(t *testing.T, f *federation, takes time.Duration) (sets []protocol.Set, ends []time.Duration, log string) {
	t.Helper()
	for i := range f.work {
		f.work[i] = slow{f.work[i], time.Second}
	}
	f.work[3] = slow{f.work[3], takes}
	began := time.Now()
	f.wait = time.Hour
	told := &strings.Builder{}
	f.runAll(func(ctx context.Context, i int) ([]byte, error) {
		cfg := f.config(i)
		if i == 3 {
			cfg.Logger = slog.New(slog.NewTextHandler(told, nil))
		}
		if i == 0 {
			cfg.Progress = func(p Progress) {
				if p.Finished != nil {
					sets = append(sets, protocol.NewSet(p.Finished.Included...))
					ends = append(ends, time.Since(began))
				}
			}
		}
		return f.run(ctx, cfg, i)
	})
	return sets, ends, told.String()
}

func TestSlowTrainingIsWaitedFor(t *testing.T) {
	long.SkipIfShort(t)

	virtually(t, 4, plan{Rounds: 1, Tick: 100 * time.Millisecond}, func(t *testing.T, f *federation) {
		sets, _, log := included(t, f, 30*time.Second)
		for round, set := range sets {
			if set != protocol.AllOf(4) {
				t.Errorf("round %d is over %v", round, set)
			}
		}
		if strings.Contains(log, "too late") {
			t.Error("it is told that it is left out")
		}
	})
}

// When too few have an update the study ends after three rounds, everywhere alike.
func TestStudyWithoutUpdatesEnds(t *testing.T) {
	long.SkipIfShort(t)

	f := newFederation(t, 4, plan{Rounds: 5})
	f.work[2] = refusing{f.work[2]}
	f.work[3] = refusing{f.work[3]}
	f.runAll(func(ctx context.Context, i int) ([]byte, error) {
		state, err := f.run(ctx, f.config(i), i)
		ended := (*node.AbortedError)(nil)
		if !errors.As(err, &ended) || ended.Round != 2 || !strings.Contains(ended.Why, "(h3, h4)") {
			t.Errorf("hospital %d ends with %v", i+1, err)
		}
		return state, nil
	})
}
