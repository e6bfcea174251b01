package rounds

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"

	"consilium/internal/test/await"
	"consilium/model"
	"consilium/node/nodetest"
	"consilium/node/programs"
	"consilium/node/study"
	"consilium/protocol"
	"consilium/protocol/interactive"
)

func TestHospitalsTrain(t *testing.T) {
	long.SkipIfShort(t)

	for _, listen := range nodetest.Sample(t, "/ip4/127.0.0.1/tcp/0", "/ip4/127.0.0.1/udp/0/quic-v1", "/ip6/::1/tcp/0") {
		t.Run(listen, func(t *testing.T) {
			f := newFederation(t, 4, study.Study{Rounds: 2, TestFraction: new(study.DefaultTestFraction)})
			f.Listen = listen
			state, err := model.UnmarshalState(f.runAll(f.once)[0])
			require.NoError(t, err)
			if state.Round != 4 || state.Metrics == nil || state.Metrics.Rows == 0 {
				t.Fatalf("the study ends at %+v", state)
			}
		})
	}
}

// A hospital that was away for rounds fetches the model that a quorum signed
// for, and goes on from there.
func TestLateHospitalFollows(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	f := newFederation(t, 4, study.Study{Rounds: 6})
	reached, there := make(chan struct{}), make(chan struct{})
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

	f := newFederation(t, 4, study.Study{Rounds: 1})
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

	f := newFederation(t, 4, study.Study{Rounds: 1})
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

func (r refusing) Update([]byte) (protocol.Vector, error) {
	return nil, errors.New("value 3 is 1e99 and the range is 1e6")
}

// A hospital without rows and one with a single class train like the others.
func TestNoRowsAndOneClass(t *testing.T) {
	long.SkipIfShort(t)

	f := newFederation(t, 4, study.Study{Rounds: 2})
	for i, w := range f.work { // what is left has rare levels
		own := w.(Training)
		own.Program = own.Program.Unlimited()
		f.work[i] = own
	}
	empty, single := f.work[0].(Training), f.work[1].(Training)
	empty.Train, empty.Test = empty.Train.Select(nil), empty.Test.Select(nil)
	var positive []int
	for i, y := range single.Train.Y {
		if y == 1 {
			positive = append(positive, i)
		}
	}
	single.Train = single.Train.Select(positive)
	f.work[0], f.work[1] = empty, single
	f.runAll(f.once)
}

// A hospital whose study differs from that of a quorum stops and says what
// differs; the others go on without it.
func TestAnotherStudyIsFoundOut(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	f := newFederation(t, 4, study.Study{Rounds: 1})
	odd, err := study.New(study.Study{Task: "synthetic", Rounds: 7, Tick: "20ms"})
	require.NoError(t, err)
	ctx, cancel := await.Context(t)
	defer cancel()
	errs := make([]error, 4)
	var all sync.WaitGroup
	for i := range 4 {
		all.Go(func() {
			cfg := f.config(i)
			cfg.Linger = time.Second // the odd one will not finish
			if i == 3 {
				cfg.Study = odd
				program, err := odd.Program(f.Roster.Thresholds())
				if err != nil {
					errs[i] = err
					return
				}
				work := f.work[i].(Training)
				cfg.Work = Training{Program: program, Train: work.Train, Test: work.Test}
			}
			_, errs[i] = f.run(ctx, cfg, i)
		})
	}
	all.Wait()
	for i := range 3 {
		if errs[i] != nil {
			t.Errorf("hospital %d: %v", i+1, errs[i])
		}
	}
	var differs *DiffersError
	if !errors.As(errs[3], &differs) || !strings.Contains(errs[3].Error(), "rounds: 7 here, 1 at the others") {
		t.Errorf("the odd one ends with %v", errs[3])
	}
}

// A hospital that takes part in a study carries computations beside it.
func TestHospitalsComputeBesideTheirRounds(t *testing.T) {
	long.SkipIfShort(t)

	f := newFederation(t, 3, study.Study{Rounds: 2})
	count := func(c *interactive.Channel) error {
		for round := range 20 {
			body := bytes.Repeat([]byte{byte(round)}, 1000)
			all, err := c.Tell(body)
			if err != nil {
				return err
			}
			for party, got := range all[1:] {
				if !bytes.Equal(got, body) {
					return fmt.Errorf("round %d: party %d says %d bytes of %x", round, party+1, len(got), got[:1])
				}
			}
		}
		return nil
	}
	f.runAll(func(ctx context.Context, i int) ([]byte, error) {
		cfg := f.config(i)
		h, err := f.Open(i, cfg.Options)
		if err != nil {
			return nil, err
		}
		defer h.Close()
		mesh := programs.New(h)
		defer mesh.Close()
		cfg.Hooks.BeforeRound = func(ctx context.Context, round uint64) error {
			if round != 1 {
				return nil
			}
			report, err := mesh.Compute(ctx, "count", count)
			if err == nil && report.Rounds != 20 {
				err = fmt.Errorf("%+v", report)
			}
			return err
		}
		n, err := New(h, cfg.Config)
		if err != nil {
			return nil, err
		}
		return n.Run(ctx)
	})
}

// One study after the other runs on hospitals that stay open.
func TestStudiesFollowEachOther(t *testing.T) {
	long.SkipIfShort(t)

	f := newFederation(t, 3, study.Study{Rounds: 1})
	for i := range f.Homes {
		h, err := f.Open(i, f.Options(i))
		require.NoError(t, err)
		defer h.Close()
	}
	for _, name := range []string{"first", "second"} {
		var err error
		f.study, err = study.New(study.Study{Name: name, Task: "synthetic", Rounds: 1, Tick: "20ms"})
		require.NoError(t, err)
		f.runAll(func(ctx context.Context, i int) ([]byte, error) {
			n, err := New(f.Hospital(i), f.config(i).Config)
			if err != nil {
				return nil, err
			}
			return n.Run(ctx)
		})
	}
}
