package driver

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"

	"consilium/protocol"
)

// A hospital that was away for rounds fetches the model that a quorum signed
// for, and goes on from there.
func TestLateHospitalFollows(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	f := newFederation(t, 4, plan{Rounds: 6})
	reached := make(chan struct{})
	there := make(chan struct{})
	var once sync.Once
	followed := false
	f.runAll(func(ctx context.Context, i int) ([]byte, error) {
		cfg := f.config(i)
		cfg.Linger = 20 * time.Second
		if i == 0 {
			cfg.Progress = func(p Progress) {
				if p.Round >= 2 {
					once.Do(func() { close(reached) })
				}
			}
			// This one has begun round 3, so that the late one can follow a quorum, and goes on when it is there. Without both
			// there is no quorum that ends the study.
			cfg.Hooks.BeforePhase = func(ctx context.Context, round uint64, phase protocol.Phase) error {
				if round == 3 && phase == protocol.Commit {
					select {
					case <-there:
					case <-ctx.Done():
					}
				}
				return nil
			}
		}
		if i == 3 {
			<-reached
			first := true
			cfg.Progress = func(p Progress) {
				if p.Finished != nil && first {
					first = false
					followed = p.Round > 1
					close(there)
				}
			}
		}
		return f.run(ctx, cfg, i)
	})
	if !followed {
		t.Fatal("the late hospital did not jump to a later round: the test shows nothing")
	}
}

// "run waits and goes on by itself when they return": two of four are not there
// for a while.
func TestQuorumReturns(t *testing.T) {
	long.SkipIfShort(t)

	f := newFederation(t, 4, plan{Rounds: 1})
	waiting := make(chan struct{})
	var once sync.Once
	f.runAll(func(ctx context.Context, i int) ([]byte, error) {
		cfg := f.config(i)
		if i == 0 {
			cfg.Progress = func(p Progress) {
				if p.Phase == protocol.Describe && len(p.Status.Waiting) == 2 {
					once.Do(func() { close(waiting) })
				}
			}
		}
		if i >= 2 {
			<-waiting
		}
		return f.run(ctx, cfg, i)
	})
}

// A hospital whose rows do not fit the fixed point takes part without dealing,
// and nothing of it is clipped.
func TestUpdateThatDoesNotFitIsLeftOut(t *testing.T) {
	long.SkipIfShort(t)

	f := newFederation(t, 4, plan{Rounds: 1})
	f.work[3] = refusing{f.work[3]}
	var mu sync.Mutex
	included := map[uint64][]protocol.Party{}
	f.runAll(func(ctx context.Context, i int) ([]byte, error) {
		cfg := f.config(i)
		cfg.Logger = slog.New(slog.DiscardHandler)
		cfg.Progress = func(p Progress) {
			if p.Finished != nil {
				mu.Lock()
				included[p.Round] = p.Finished.Included
				mu.Unlock()
			}
		}
		return f.run(ctx, cfg, i)
	})
	if got := protocol.NewSet(included[1]...); got != protocol.NewSet(1, 2, 3) {
		t.Fatalf("the sum is over %v", got)
	}
}

type refusing struct{ Work }

func (r refusing) Update(Attempt) (protocol.Vector, error) {
	return nil, errors.New("value 3 is 1e99 and the range is 1e6")
}

// One study after the other runs on hospitals that stay open.
func TestStudiesFollowEachOther(t *testing.T) {
	long.SkipIfShort(t)

	f := newFederation(t, 3, plan{Rounds: 1})
	for i := range f.Homes {
		h, err := f.Open(i, f.Options(i))
		require.NoError(t, err)
		defer h.Close()
	}
	for _, name := range []string{"first", "second"} {
		f.choose(plan{Name: name, Rounds: 1})
		f.runAll(func(ctx context.Context, i int) ([]byte, error) {
			n, err := New(f.Hospital(i), f.study, f.config(i).Config)
			if err != nil {
				return nil, err
			}
			return n.Run(ctx)
		})
	}
}
