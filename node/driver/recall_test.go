package driver

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"

	"consilium/node/store"
	"consilium/protocol"
)

// A disk dies when its hospital has spoken in a round, and the home comes back from a backup in the same round. It says
// nothing there that it may have said otherwise before, nobody takes it for a liar, and the study comes to its end although no
// round goes on without anybody.
func TestARestoredHomeContradictsNobody(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	for _, phase := range []protocol.Phase{protocol.Deal, protocol.Attest, protocol.Open} {
		t.Run(phase.String(), func(t *testing.T) { restoreWithin(t, 1, phase) })
	}
	t.Run("backup of an earlier round", func(t *testing.T) { restoreWithin(t, 4, protocol.Deal) })
}

// restoreWithin loses a disk in a phase of a round, and brings the home back as it was at the study's beginning.
func restoreWithin(t *testing.T, round uint64, phase protocol.Phase) {
	virtually(t, 4, plan{Rounds: int(round) + 1, Tick: 100 * time.Millisecond}, func(t *testing.T, f *federation) {
		f.wait = 10 * time.Minute
		f.runAll(func(ctx context.Context, i int) ([]byte, error) {
			if i != 1 {
				return f.once(ctx, i)
			}
			if err := loseDisk(ctx, f, f.config(i), i, round, phase); err != nil {
				return nil, err
			}
			state, err := f.once(ctx, i)
			if restored, _ := store.IsRestored(f.Homes[i]); restored {
				t.Error("the home is marked for good")
			}
			return state, err
		})
		for i, home := range f.Homes {
			evidence, err := filepath.Glob(filepath.Join(home, "evidence", "*"))
			require.NoError(t, err)
			if len(evidence) > 0 {
				t.Errorf("hospital %d keeps evidence: %v", i+1, evidence)
			}
		}
	})
}

// loseDisk has a hospital lose its disk in a phase of a round, and puts its home back as it was when it first spoke. A backup
// has nothing of the round that it was made in.
func loseDisk(ctx context.Context, f *federation, cfg setup, i int, round uint64, phase protocol.Phase) error {
	studies := filepath.Join(f.Homes[i], "studies")
	backup := f.t.TempDir()
	crash := crashAt(round, phase)
	made := false
	cfg.Hooks.BeforePhase = func(ctx context.Context, r uint64, p protocol.Phase) error {
		if !made {
			made = true
			if err := os.CopyFS(backup, os.DirFS(studies)); err != nil {
				return err
			}
		}
		return crash(ctx, r, p)
	}
	if _, err := f.run(ctx, cfg, i); !errors.Is(err, errCrash) {
		return fmt.Errorf("it did not crash: %v", err)
	}
	errs := []error{os.RemoveAll(studies), os.CopyFS(studies, os.DirFS(backup)), store.MarkRestored(f.Homes[i], time.Now())}
	rounds, err := filepath.Glob(filepath.Join(studies, "*", "round-*"))
	for _, file := range rounds {
		errs = append(errs, os.Remove(file))
	}
	return errors.Join(append(errs, err)...)
}

// A restored home that sits a round out says so, and the others wait for no deadline. That holds also where the sum needs it: among
// three the round ends without a sum, and its retry has all.
func TestNobodyWaitsForARestoredHome(t *testing.T) {
	long.SkipIfShort(t)

	for _, n := range []int{4, 3} {
		virtually(t, n, plan{Rounds: 3, Tick: 100 * time.Millisecond, Deadlines: defaultDeadlines}, func(t *testing.T, f *federation) {
			f.wait = 10 * time.Minute
			restored := make(chan struct{})
			f.runAll(func(ctx context.Context, i int) ([]byte, error) {
				cfg := f.config(i)
				if i == 1 {
					err := loseDisk(ctx, f, cfg, i, 1, protocol.Deal)
					close(restored)
					if err != nil {
						return nil, err
					}
					return f.once(ctx, i)
				}

				cfg.Hooks.BeforePhase = func(_ context.Context, round uint64, phase protocol.Phase) error {
					if round == 1 && phase == protocol.Deal { // so that the others do not just go on while it is offline
						<-restored
						for !f.Hospital(i).IsConnected(2) {
							time.Sleep(10 * time.Millisecond)
						}
					}
					return nil
				}
				cfg.Progress = func(p Progress) {
					if p.Finished != nil && p.Round > 0 && p.Finished.Seconds > 6 {
						t.Errorf("among %d, round %d took %.1f s at hospital %d", n, p.Round, p.Finished.Seconds, i+1)
					}
				}
				return f.run(ctx, cfg, i)
			})
		})
	}
}

// The hospital is in round 5, and round 4 had a sum.
func TestNoHospitalFollowsIntoARetryOfAnOpenedStep(t *testing.T) {
	for _, c := range []struct {
		opened  bool
		tries   uint32 // before round 7
		follows bool
	}{{false, 2, true}, {true, 2, false}, {true, 1, true}, {false, 3, false}} {
		virtually(t, 4, plan{Rounds: 9}, func(t *testing.T, f *federation) {
			n, err := f.start(f.config(0), 0)
			require.NoError(t, err)
			defer n.hospital.Close()
			defer n.Close()

			n.round = 5
			if c.opened {
				opening := protocol.Message{From: 1, Slot: protocol.Slot{Phase: protocol.Open}}
				require.NoError(t, n.markOpened(protocol.Effects{Send: []protocol.Message{opening}}))
			}
			later := position{round: 7, tries: c.tries, state: n.state}
			require.NoError(t, n.adoptPosition(fetched{position: later, unsaved: asCheckpoint(later)}))
			if follows := n.round == 7; follows != c.follows {
				t.Errorf("%+v: it has followed: %v", c, follows)
			}
		})
	}
}
