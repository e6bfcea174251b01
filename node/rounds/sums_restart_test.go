package rounds

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/store"
	"consilium/node/study"
	"consilium/protocol"
)

// heavy has a state that is large enough to be logged. Byte 0 counts the steps, and byte i has the set of hospitals in sum i.
type heavy struct{ self, steps int }

const heavyState, heavySum = 300_000, 10

func (heavy) Start() ([]byte, error) { return make([]byte, heavyState), nil }

func (w heavy) Next(state []byte) (Step, bool, error) {
	return Step{Name: "step", Length: heavySum, Limit: 100}, int(state[0]) < w.steps, nil
}

func (w heavy) Update([]byte, Draw) (protocol.Vector, error) {
	return slices.Repeat(protocol.Vector{-1 << w.self}, heavySum), nil
}

func (w heavy) Apply(state []byte, sum protocol.Vector, included []protocol.Party) ([]byte, error) {
	next := slices.Clone(state)
	next[0]++
	next[next[0]] = byte(-sum[heavySum-1])
	return next, nil
}

// upgraded describes its rounds otherwise than heavy, and sums zeros.
type upgraded struct{ heavy }

func (w upgraded) Next(state []byte) (Step, bool, error) {
	step, more, err := w.heavy.Next(state)
	step.Name = "upgraded"
	return step, more, err
}

func (w upgraded) Update([]byte, Draw) (protocol.Vector, error) {
	return make(protocol.Vector, heavySum), nil
}

// All hospitals have sent their openings of round 2 when they are stopped for an upgrade, and the first alone may have logged the sum. It
// comes back with the others, or long after every deadline.
func TestARoundThatOneHospitalHasFinishedIsNotSummedAgain(t *testing.T) {
	long.SkipIfShort(t)

	type upgrade struct {
		logged bool
		delay  time.Duration
	}
	cases := []upgrade{{true, 0}}
	if long.Run() {
		cases = append(cases, upgrade{true, 2 * time.Minute}, upgrade{false, 0})
	}

	for _, c := range cases {
		rememberingSums(t, func(t *testing.T, k *keepers) {
			var err error
			k.study, err = study.New(study.Study{Name: "upgraded", Task: "synthetic", Tick: "100ms"})
			require.NoError(t, err)
			k.wait = time.Hour
			config := func(i int, work StudyWork) setup {
				cfg := k.keeping(i)
				cfg.StudyWork, cfg.logsSums = work, true
				cfg.Sums.computedAt = func(state []byte) string { return fmt.Sprint("step-", state[0]) }
				return cfg
			}

			k.runAll(func(ctx context.Context, i int) ([]byte, error) {
				cfg := config(i, heavy{self: i, steps: 4})
				cfg.Hooks.BeforePhase = func(_ context.Context, round uint64, p protocol.Phase) error {
					if round == 3 || round == 2 && p == protocol.Combine && (i > 0 || !c.logged) {
						time.Sleep(time.Second) // of virtual time, in which the openings arrive
						return errCrash
					}
					return nil
				}
				if _, err := k.federation.run(ctx, cfg, i); !errors.Is(err, errCrash) {
					return nil, fmt.Errorf("it was not stopped: %v", err)
				}
				return nil, nil
			})

			states := k.runAll(func(ctx context.Context, i int) ([]byte, error) {
				if i == 0 {
					time.Sleep(c.delay)
				}
				for { // as a service does
					state, err := k.federation.run(ctx, config(i, upgraded{heavy{steps: 4}}), i)
					if waits := (*SetError)(nil); !errors.As(err, &waits) || !waits.Waits() {
						return state, err
					}
					time.Sleep(30 * time.Second)
				}
			})

			want := []byte{4, 0b1111, 0b1111, 0, 0}
			if c.logged {
				want[3] = 0b1111
			}
			if !bytes.Equal(states[0][:5], want) {
				t.Errorf("%+v: the steps have the sums %v, want %v", c, states[0][1:5], want[1:])
			}
		})
	}
}

// renamed is the same study in a version that describes its rounds otherwise.
type renamed struct{ Training }

func (r renamed) Next(state []byte) (Step, bool, error) {
	step, more, err := r.Training.Next(state)
	step.Name += " as of today"
	return step, more, err
}

// One hospital has ended the first sum when all upgrade to a version that computes it otherwise. The others follow it. If
// an earlier study has revealed the same sum, they take it again, and that hospital goes back to their state.
func TestOneHospitalWasAheadOfAnUpgrade(t *testing.T) {
	long.SkipIfShort(t)

	for _, remembered := range []bool{false, true} {
		t.Run(fmt.Sprint("remembered ", remembered), func(t *testing.T) {
			rememberingSums(t, func(t *testing.T, k *keepers) {
				if remembered {
					require.NoError(t, errors.Join(k.train("first", "fedsgd", never, false)...))
				}
				upgradeBehindOne(t, k)
			})
		})
	}
}

func upgradeBehindOne(t *testing.T, k *keepers) {
	var err error
	k.study, err = study.New(study.Study{Name: "second", Task: "synthetic", TestFraction: new(float64), Rounds: 2, Tick: "100ms"})
	require.NoError(t, err)
	k.work = trainings(t, k.study, k.Roster.Thresholds())
	k.wait = time.Hour
	ended := make(chan struct{})
	k.runAll(func(ctx context.Context, i int) ([]byte, error) {
		cfg := k.keeping(i)
		cfg.Hooks.BeforePhase = crashAt(1, protocol.Describe)
		if i == 0 {
			cfg.Progress = func(p Progress) {
				if p.Finished != nil {
					close(ended)
				}
			}
		} else {
			cfg.Hooks.BeforePhase = func(_ context.Context, _ uint64, p protocol.Phase) error {
				if p < protocol.Combine {
					return nil
				}
				<-ended
				return errCrash
			}
		}
		if _, err := k.federation.run(ctx, cfg, i); !errors.Is(err, errCrash) {
			return nil, fmt.Errorf("it was not stopped: %v", err)
		}
		return nil, nil
	})
	k.runAll(func(ctx context.Context, i int) ([]byte, error) {
		for { // as a service does
			cfg := k.keeping(i)
			cfg.StudyWork = renamed{k.work[i].(Training)}
			state, err := k.federation.run(ctx, cfg, i)
			if waits := (*SetError)(nil); !errors.As(err, &waits) || !waits.Waits() {
				return state, err
			}
			time.Sleep(30 * time.Second)
		}
	})
}

// The same in a round that must not sum without the hospital, because an earlier study has: the round comes to nothing, and its
// step is taken again with everybody.
func TestASumThatNeedsARestoredHome(t *testing.T) {
	long.SkipIfShort(t)

	rememberingSums(t, func(t *testing.T, k *keepers) {
		require.NoError(t, errors.Join(k.train("first", "fedsgd", never, false)...))
		var err error
		k.study, err = study.New(study.Study{Name: "second", Task: "synthetic", TestFraction: new(float64), Rounds: 1, Tick: "100ms"})
		require.NoError(t, err)
		k.work = trainings(t, k.study, k.Roster.Thresholds())
		k.wait = time.Hour
		k.runAll(func(ctx context.Context, i int) ([]byte, error) {
			if i == 3 {
				if err := loseDisk(ctx, k.federation, k.keeping(i), i, 0, protocol.Deal); err != nil {
					return nil, err
				}
			}
			for { // as a service does
				state, err := k.federation.run(ctx, k.keeping(i), i)
				if waits := (*SetError)(nil); !errors.As(err, &waits) || !waits.Waits() {
					return state, err
				}
				t.Log("hospital", i+1, "waits:", err)
				time.Sleep(30 * time.Second)
			}
		})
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
