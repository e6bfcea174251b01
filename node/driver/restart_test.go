package driver

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/health"

	"consilium/node"
	"consilium/node/nodetest"
	"consilium/node/roster"
	"consilium/node/store"
	"consilium/protocol"
)

// A hospital crashes when it is about to send its first message of a phase,
// and starts again on what its disk holds. With n−k gone the others go on;
// whoever comes back ends with the same model.
func TestCrashInEveryPhase(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	for _, phase := range nodetest.Sample(t,
		protocol.Deal, protocol.Describe, protocol.Commit, protocol.Attest, protocol.Agree, protocol.Open, protocol.Combine,
	) {
		t.Run(phase.String(), func(t *testing.T) {
			f := newFederation(t, 4, plan{Rounds: 2})
			f.runAll(func(ctx context.Context, i int) ([]byte, error) {
				cfg := f.config(i)
				if i == 1 {
					cfg.Hooks.BeforePhase = crashAt(1, phase)
					if _, err := f.run(ctx, cfg, i); !errors.Is(err, errCrash) {
						return nil, fmt.Errorf("it did not crash: %v", err)
					}
				}
				return f.once(ctx, i)
			})
		})
	}
}

// All crash in the opening phase, one after the other has come back: nobody is
// ever missing for good, and the round goes on with the same set.
func TestEverybodyCrashesInTheOpening(t *testing.T) {
	long.SkipIfShort(t)

	virtually(t, 3, plan{Rounds: 1, Tick: 100 * time.Millisecond}, func(t *testing.T, f *federation) {
		f.runAll(func(ctx context.Context, i int) ([]byte, error) {
			cfg := f.config(i)
			cfg.Hooks.BeforePhase = crashAt(1, protocol.Open)
			if _, err := f.run(ctx, cfg, i); !errors.Is(err, errCrash) {
				return nil, fmt.Errorf("it did not crash: %v", err)
			}
			return f.once(ctx, i)
		})
	})
}

// Two of three finish the last round without the third, and stop. Started again,
// they still hold on disk what the third needs to finish it, too.
func TestWhatWasPostedOutlivesItsRound(t *testing.T) {
	long.SkipIfShort(t)

	f := newFederation(t, 3, plan{Rounds: 1})
	var both sync.WaitGroup
	both.Add(2)
	stopped := make(chan struct{}, 2)
	allStopped := make(chan struct{})
	go func() {
		<-stopped
		<-stopped
		close(allStopped)
	}()
	f.runAll(func(ctx context.Context, i int) ([]byte, error) {
		cfg := f.config(i)
		first := ctx
		if i == 2 {
			cfg.Hooks.BeforePhase = crashAt(1, protocol.Open)
		} else {
			stopping, stop := context.WithCancel(ctx)
			defer stop()
			first = stopping
			finished := sync.OnceFunc(both.Done)
			cfg.Progress = func(p Progress) {
				if p.Complete {
					finished()
				}
			}
			go func() {
				both.Wait() // one alone could not finish without the other
				stop()
			}()
		}
		_, err := f.run(first, cfg, i)
		if i == 2 && !errors.Is(err, errCrash) || i != 2 && !errors.Is(err, context.Canceled) {
			return nil, fmt.Errorf("it did not stop: %v", err)
		}
		if i != 2 {
			stopped <- struct{}{}
		}
		<-allStopped
		again := f.config(i)
		again.Linger = 5 * time.Second // who has started again does not know that the others have finished, and left
		return f.run(ctx, again, i)
	})
}

// SIGTERM in the opening phase: the node stops, nothing is lost, and it goes on
// when it is started again.
func TestStoppedInTheOpening(t *testing.T) {
	long.SkipIfShort(t)

	f := newFederation(t, 3, plan{Rounds: 1})
	f.runAll(func(ctx context.Context, i int) ([]byte, error) {
		if i == 2 {
			stopping, stop := context.WithCancel(ctx)
			cfg := f.config(i)
			cfg.Hooks.BeforePhase = func(ctx context.Context, round uint64, p protocol.Phase) error {
				if round == 1 && p >= protocol.Open { // the others may have opened enough
					stop()
					<-ctx.Done()
				}
				return ctx.Err()
			}
			if _, err := f.run(stopping, cfg, i); !errors.Is(err, context.Canceled) {
				return nil, fmt.Errorf("it was not stopped: %v", err)
			}
			stop()
		}
		return f.once(ctx, i)
	})
}

// A truncated log stops the node; with SitOut it misses that round and goes on
// with the next.
func TestTruncatedLog(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	f := newFederation(t, 4, plan{Rounds: 2})
	f.runAll(func(ctx context.Context, i int) ([]byte, error) {
		if i != 1 {
			return f.once(ctx, i)
		}
		if err := crashAndTruncate(ctx, f, i); err != nil {
			return nil, err
		}
		cfg := f.config(i)
		var damaged *store.DamagedError
		if _, err := f.run(ctx, cfg, i); !errors.As(err, &damaged) || !strings.Contains(err.Error(), "round-000001.log") {
			t.Errorf("started on a truncated log: %v", err)
		}
		cfg.SitOut = true
		return f.run(ctx, cfg, i)
	})
}

// crashAndTruncate crashes a hospital in round 1 and takes half of its log.
func crashAndTruncate(ctx context.Context, f *federation, i int) error {
	cfg := f.config(i)
	cfg.Hooks.BeforePhase = crashAt(1, protocol.Attest)
	if _, err := f.run(ctx, cfg, i); !errors.Is(err, errCrash) {
		return fmt.Errorf("it did not crash: %v", err)
	}
	logs, err := filepath.Glob(filepath.Join(f.Homes[i], "studies", "*", "round-000001.log"))
	if err != nil || len(logs) != 1 {
		return fmt.Errorf("logs %v, %v", logs, err)
	}
	info, err := os.Stat(logs[0])
	if err != nil {
		return err
	}
	return os.Truncate(logs[0], info.Size()/2)
}

// Whoever asks sees how far the study is, and one that is finished is not run again.
func TestFinishedStudyIsNotRunAgain(t *testing.T) {
	long.SkipIfShort(t)

	f := newFederation(t, 3, plan{Rounds: 1})
	f.runAll(f.once)
	if s, err := node.ReadStatus(f.Homes[0]); err != nil || s.Running || !s.Finished || s.Study != f.study.Name {
		t.Errorf("%+v, %v", s, err)
	}
	if state := f.runAll(f.once)[0]; state[0] != 2 {
		t.Fatalf("a finished study was run again: %v", state)
	}
}

// What a quorum signed in an earlier study stops nobody in a later one, whoever sends it
// again: a hospital that still serves the earlier one does so in good faith.
func TestMessagesOfAnEarlierStudyStopNobody(t *testing.T) {
	long.SkipIfShort(t)

	f := newFederation(t, 4, plan{Rounds: 2})
	var mu sync.Mutex
	var said [][]byte
	f.runAll(func(ctx context.Context, i int) ([]byte, error) {
		cfg := f.config(i)
		cfg.Hooks.Outgoing = func(data []byte) [][]byte {
			mu.Lock()
			defer mu.Unlock()
			said = append(said, data)
			return [][]byte{data}
		}
		return f.run(ctx, cfg, i)
	})
	f.choose(plan{Name: "later", Rounds: 2})
	n, err := f.start(f.config(0), 0)
	require.NoError(t, err)
	defer n.hospital.Close()
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { defer cancel(); _, _ = n.Run(ctx) })
	defer running.Wait()
	defer cancel()
	for _, data := range said {
		m, err := protocol.DecodeMessage(data)
		if err == nil && m.From != 1 {
			sendOrDone(ctx, n.messages, delivery{m.From, m})
		}
		require.NoError(t, err)
	}
	_, err = n.currentQuery(ctx) // an error would have ended the driver
	require.NoError(t, err)
}

// A study that is stopped in a round goes on under a roster in which somebody has moved,
// and under no other.
func TestStudyGoesOnAfterAMove(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	f := newFederation(t, 3, plan{Rounds: 1})
	stopped := make([]error, len(f.Homes))
	var all sync.WaitGroup
	for i := range f.Homes {
		cfg := f.config(i)
		cfg.Hooks.BeforePhase = crashAt(1, protocol.Agree)
		all.Go(func() { _, stopped[i] = f.run(t.Context(), cfg, i) })
	}
	all.Wait()
	for _, err := range stopped {
		if !errors.Is(err, errCrash) {
			t.Fatalf("got %v, want %v", err, errCrash)
		}
	}
	before := f.Roster
	f.Roster = successor(t, f, before.Dropouts-1)
	if _, err := f.start(f.config(0), 0); !errors.As(err, new(*node.NotAdmittedError)) {
		t.Errorf("a study goes on under other thresholds: %v", err)
	}
	f.Roster = before
	f.Roster = successor(t, f, before.Dropouts)
	f.runAll(f.once)
}

// successor is the next epoch, in which everybody has moved.
func successor(t *testing.T, f *federation, dropouts int) *roster.Roster {
	t.Helper()
	var cards []roster.Card
	for i, id := range f.Identities {
		card, err := roster.NewCard(id, f.Roster.Members[i].Name, []string{"/dns4/elsewhere.example/tcp/443"})
		require.NoError(t, err)
		cards = append(cards, card)
	}
	next, err := f.Roster.Successor(cards, 0, dropouts)
	require.NoError(t, err)
	for _, id := range f.Identities {
		require.NoError(t, errors.Join(next.Sign(id), next.Consent(t.TempDir(), id)))
	}
	return next
}

// A home was copied, and both copies run: they hear it, and stop. The others go on.
func TestCopiedHomeIsTold(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	f := newFederation(t, 4, plan{Rounds: 8})
	twin := t.TempDir()
	require.NoError(t, os.CopyFS(twin, os.DirFS(f.Homes[3])))
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	told := make(chan error, 2)
	for _, home := range []string{f.Homes[3], twin} {
		cfg := f.config(3)
		go func() { told <- f.runIn(ctx, home, cfg) }()
	}
	f.Homes = f.Homes[:3]
	f.runAll(func(ctx context.Context, i int) ([]byte, error) {
		cfg := f.config(i)
		cfg.Linger = time.Second
		return f.run(ctx, cfg, i)
	})
	one := <-told
	cancel()
	if other := <-told; !errors.Is(one, health.ErrCopy) && !errors.Is(other, health.ErrCopy) {
		t.Errorf("the copies end with %v and %v", one, other)
	}
}

// runIn runs a hospital in a home that the federation does not know of.
func (f *federation) runIn(ctx context.Context, home string, cfg setup) error {
	h, err := node.Open(home, cfg.Options)
	if err != nil {
		return err
	}
	defer h.Close()
	n, err := New(h, f.study, cfg.Config)
	if err == nil {
		_, err = n.Run(ctx)
	}
	return err
}

// renamed is the same study in a version that describes its rounds otherwise.
type renamed struct{ Work }

func (r renamed) Next(state []byte) (Step, bool, error) {
	step, more, err := r.Work.Next(state)
	step.Name += " as of today"
	return step, more, err
}

// A study whose round an earlier version has begun, and computed otherwise, begins that round anew and comes to its end.
func TestRoundOfAnEarlierVersionBeginsAnew(t *testing.T) {
	long.SkipIfShort(t)

	f := newFederation(t, 3, plan{Rounds: 2})
	stopped, stop := context.WithCancel(t.Context())
	f.runAll(func(_ context.Context, i int) ([]byte, error) {
		cfg := f.config(i)
		cfg.Hooks.BeforePhase = crashAt(0, protocol.Attest)
		if _, err := f.run(stopped, cfg, i); !errors.Is(err, errCrash) && !errors.Is(err, context.Canceled) {
			return nil, fmt.Errorf("it was not stopped: %v", err)
		}
		stop()
		return nil, nil
	})
	state := f.runAll(func(ctx context.Context, i int) ([]byte, error) {
		cfg := f.config(i)
		cfg.Work = renamed{f.work[i]}
		return f.run(ctx, cfg, i)
	})[0]
	if state[0] != 3 {
		t.Errorf("it ends at %v", state)
	}
}

// Two of four hospitals have ended a sum when all upgrade to a version that computes it otherwise. Neither round has a quorum.
func TestHalfOfTheHospitalsWereAheadOfAnUpgrade(t *testing.T) {
	virtually(t, 4, plan{Rounds: 2}, func(t *testing.T, f *federation) {
		var ahead sync.WaitGroup
		ahead.Add(2)
		f.runAll(func(ctx context.Context, i int) ([]byte, error) {
			cfg := f.config(i)
			cfg.Hooks.BeforePhase = func(_ context.Context, round uint64, p protocol.Phase) error {
				switch {
				case i < 2 && round == 1:
					ahead.Done()
				case i < 2 || p < protocol.Combine:
					return nil
				}
				ahead.Wait()
				return errCrash
			}
			if _, err := f.run(ctx, cfg, i); !errors.Is(err, errCrash) {
				return nil, fmt.Errorf("it was not stopped: %w", err)
			}
			return nil, nil
		})

		f.wait = time.Minute
		f.runAll(func(ctx context.Context, i int) ([]byte, error) {
			cfg := f.config(i)
			cfg.Work = renamed{f.work[i]}
			return f.run(ctx, cfg, i)
		})
	})
}
