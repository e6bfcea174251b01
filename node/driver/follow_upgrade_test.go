package driver

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"consilium/internal/base/durable"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/store"
	"consilium/protocol"
)

// upgradedSteps is chargedSteps under one of two releases. The last byte of its state counts the skipped steps.
type upgradedSteps struct {
	chargedSteps
	release   string
	skippable bool
}

func (upgradedSteps) Start() ([]byte, error) { return []byte{0, 0, 0}, nil }

func (w upgradedSteps) Next(state []byte) (Step, bool, error) {
	step, more, err := w.chargedSteps.Next(state)
	step.Name = w.release
	step.Skippable = w.skippable
	return step, more, err
}

func (upgradedSteps) Apply(state []byte, sum protocol.Vector, _ []protocol.Party) ([]byte, error) {
	if sum == nil {
		return []byte{state[0] + 1, 0, state[2] + 1}, nil
	}
	return []byte{state[0] + 1, 0, state[2]}, nil
}

// Four hospitals are stopped for an upgrade in step 1 of 3 of a private training. Once one of them has sent its opening, no opening of
// that step may ever be sent again.
func TestAnUpgradeNeverRepeatsAChargedStepThatWasOpened(t *testing.T) {
	long.SkipIfShort(t)

	const stored, opened, attested = protocol.Done, protocol.Combine, protocol.Open // the phase before which a hospital stops
	for i, c := range []struct {
		name    string
		stops   [4]protocol.Phase
		late    bool // the first hospital comes back after every deadline
		forges  bool // the first hospital claims that the round had no sum
		refused bool // the work cannot skip the step
		skipped byte
	}{
		{name: "one has opened, and is late", stops: [4]protocol.Phase{opened, attested, attested, attested}, late: true, skipped: 1},
		{name: "a member claims a retry", stops: [4]protocol.Phase{opened, opened, opened, opened}, forges: true},
		{name: "all have opened", stops: [4]protocol.Phase{opened, opened, opened, opened}, skipped: 1},
		{name: "one has the sum, and is late", stops: [4]protocol.Phase{stored, opened, opened, attested}, late: true},
		{name: "none has opened", stops: [4]protocol.Phase{attested, attested, attested, attested}},
		{name: "the step cannot be skipped", stops: [4]protocol.Phase{opened, opened, opened, opened}, refused: true},
	} {
		if i >= 2 && !long.Run() {
			break
		}
		t.Run(c.name, func(t *testing.T) {
			virtually(t, 4, plan{Tick: 100 * time.Millisecond}, func(t *testing.T, f *federation) {
				config := func(i int, release string) setup {
					cfg := f.config(i)
					cfg.Work = upgradedSteps{chargedSteps{party: i + 1, parties: 4, steps: 3}, release, !c.refused}
					cfg.Linger = 5 * time.Second
					return cfg
				}

				f.runAll(func(ctx context.Context, i int) ([]byte, error) {
					ctx, cancel := context.WithTimeout(ctx, 10*time.Second) // stops one that waits for more openings
					defer cancel()
					cfg := config(i, "old")
					cfg.Hooks.BeforePhase = func(_ context.Context, round uint64, p protocol.Phase) error {
						if round == 2 || round == 1 && p == c.stops[i] {
							time.Sleep(time.Second) // of virtual time, in which its messages arrive
							return errCrash
						}
						return nil
					}
					if _, err := f.run(ctx, cfg, i); !errors.Is(err, errCrash) && !errors.Is(err, context.DeadlineExceeded) {
						return nil, fmt.Errorf("it was not stopped: %v", err)
					}
					return nil, os.Remove(filepath.Join(f.dir(i), stepFile)) // release 0.4.0 keeps no mark
				})
				if c.forges {
					retry := position{round: 2, tries: 1, state: []byte{1, 0, 0}}
					files, err := store.RoundFiles(f.dir(0), retry.round)
					require.NoError(t, errors.Join(err, durable.WriteFiles(0o600, files...), saveCheckpoint(f.dir(0), retry)))
				}

				var all sync.WaitGroup
				var openings atomic.Int32
				states := make([][]byte, 4)
				errs := make([]error, 4)
				for i := range 4 {
					all.Go(func() {
						ctx, cancel := context.WithTimeout(t.Context(), 90*time.Second)
						defer cancel()
						if i == 0 && c.late {
							time.Sleep(40 * time.Second)
						}

						cfg := config(i, "new")
						step := byte(0)
						cfg.Reached = func(r Reached) { step = r.State[0] }
						cfg.Hooks.BeforePhase = func(_ context.Context, _ uint64, p protocol.Phase) error {
							if p == protocol.Open && step == 1 {
								openings.Add(1)
							}
							return nil
						}
						states[i], errs[i] = f.run(ctx, cfg, i)
					})
				}
				all.Wait()

				if repeats := c.stops[0] == attested; repeats != (openings.Load() > 0) {
					t.Errorf("%d hospitals have opened the step after the upgrade", openings.Load())
				}
				for i, err := range errs {
					switch {
					case c.refused:
						if err == nil || !strings.Contains(err.Error(), "study stop") {
							t.Errorf("hospital %d ends with %v", i+1, err)
						}
					case c.forges:
						if err == nil || states[i][0] != 1 {
							t.Errorf("hospital %d has come to the state %v (%v)", i+1, states[i], err)
						}
					case err != nil || !bytes.Equal(states[i], []byte{3, 0, c.skipped}):
						t.Errorf("hospital %d ends with the state %v (%v), want %d skipped steps of 3", i+1, states[i], err, c.skipped)
					}
				}
			})
		})
	}
}
