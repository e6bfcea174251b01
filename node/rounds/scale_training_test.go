package rounds

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/study"
	"consilium/protocol"
)

// A network is trained with sliced sums among 50 hospitals, or 7 by default, of which random ones die in random rounds and phases.
// It ends with the same bytes as the training in the clear over the same sets.
func TestTrainingWithRandomDropoutsEqualsTheClearOne(t *testing.T) {
	long.SkipIfShort(t)

	n := long.Size(7, 20, 50)
	dropouts := long.Size(2, 5, 5)
	virtually(t, n, study.Study{}, func(t *testing.T, f *federation) {
		noise := make([]int, n)
		for i := range noise {
			noise[i] = 10 + i
		}
		overfitting(t, f, protocol.SchemeMasked, "rounds = 2", noise)
		sliced := true
		f.study.Sliced = &sliced
		f.wait = 2 * time.Minute

		// The rounds that standardise the variables need all hospitals. Hospital 1 survives, and reports the sets.
		first := uint64(0)
		for state := trainInTheClear(t, f, nil); ; first++ {
			if step, _, _ := f.work[0].Next(state); step.Smallest < n {
				break
			}
			state = sumInTheClear(t, f, state, protocol.AllOf(n).Parties())
		}
		random := rand.New(rand.NewPCG(1, 1))
		deaths := map[int]func(context.Context, uint64, protocol.Phase) error{}
		for k, i := range random.Perm(n - 1)[:dropouts] {
			phase := []protocol.Phase{protocol.Mask, protocol.Open, protocol.Deal}[k%3]
			deaths[i+1] = crashAt(first+random.Uint64N(2), phase)
		}

		var reports []RoundReport
		var final []byte
		finished := make(chan struct{})
		f.runAll(func(ctx context.Context, i int) (state []byte, err error) {
			cfg := f.config(i)
			cfg.Linger = 2 * time.Second
			cfg.Logger = slog.New(slog.DiscardHandler)
			cfg.Hooks.BeforePhase = deaths[i]
			if i == 0 {
				defer func() { final = state; close(finished) }()
				cfg.Progress = func(p Progress) {
					if p.Finished != nil {
						reports = append(reports, *p.Finished)
					}
				}
			}

			state, err = f.run(ctx, cfg, i)
			if deaths[i] == nil {
				return state, err
			}
			if !errors.Is(err, errCrash) {
				return nil, fmt.Errorf("it did not crash: %v", err)
			}
			<-finished
			return final, nil
		})

		if clear := trainInTheClear(t, f, reports); !bytes.Equal(clear, final) {
			t.Error("the model differs from that of the training in the clear")
		}
		if last := reports[len(reports)-1]; len(last.Included) != n-dropouts {
			t.Errorf("the last sum is over %v", last.Included)
		}
	})
}

// trainInTheClear adds up the plain updates of each round's set, and returns the final state.
func trainInTheClear(t *testing.T, f *federation, reports []RoundReport) []byte {
	state, err := f.work[0].Start()
	require.NoError(t, err)

	for _, r := range reports {
		if r.Unopened != "" {
			t.Fatalf("round %d has no sum: %s", r.Round, r.Unopened)
		}
		t.Logf("round %d, %s: %d hospitals", r.Round, r.Step, len(r.Included))
		state = sumInTheClear(t, f, state, r.Included)
	}
	return state
}

func sumInTheClear(t *testing.T, f *federation, state []byte, included []protocol.Party) []byte {
	step, _, err := f.work[0].Next(state)
	require.NoError(t, err)

	sum := make(protocol.Vector, step.Length)
	for _, p := range included {
		update, err := f.work[p-1].Update(state, Draw{})
		require.NoError(t, err)
		for i, v := range update {
			sum[i] += v
		}
	}

	state, err = f.work[0].Apply(state, sum, included)
	require.NoError(t, err)
	return state
}
