package rounds

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"

	"consilium/internal/test/await"
	"consilium/model"
	"consilium/model/curve"
	"consilium/node/driver"
	"consilium/node/mpc"
	"consilium/node/nodetest"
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

// A hospital without rows and one with a single class train like the others.
func TestNoRowsAndOneClass(t *testing.T) {
	long.SkipIfShort(t)

	f := newFederation(t, 4, study.Study{Rounds: 2})
	for i, w := range f.work { // what is left has rare levels
		own := w.(Training)
		own.Program = own.Program.Unlimited()
		f.work[i] = own
	}
	empty := f.work[0].(Training)
	single := f.work[1].(Training)
	empty.Train = empty.Train.Select(nil)
	empty.Test = empty.Test.Select(nil)
	var positive []int
	for i, y := range single.Train.Y {
		if y == 1 {
			positive = append(positive, i)
		}
	}
	single.Train = single.Train.Select(positive)
	f.work[0] = empty
	f.work[1] = single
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
				cfg.StudyWork = Training{Program: program, Train: work.Train, Test: work.Test}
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
	var differs *driver.DiffersError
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
		mesh := mpc.New(h)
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

// surplusEcho is a sampled work whose update is the surplus that it was given, far above the noise.
type surplusEcho struct{ zeroGradients }

func (*surplusEcho) Update(_ []byte, d Draw) (protocol.Vector, error) {
	return protocol.Vector{int64(d.Surplus) << 30}, nil
}

func TestANoisyUpdateIsSizedForTheRoundsSurplus(t *testing.T) {
	f := newFederation(t, 3, study.Study{Rounds: 1})
	h, err := f.Open(0, f.Options(0))
	require.NoError(t, err)
	defer h.Close()

	work := (&part{Config{Study: f.study, StudyWork: &surplusEcho{}}, h}).driven()
	update, err := work.Update(sampledStep.Attempt(0, nil, 2))
	require.NoError(t, err)
	if surplus := (update[0] + 1<<29) >> 30; len(update) != 1 || surplus != 2 {
		t.Errorf("%d values for a surplus of %d", len(update), surplus)
	}
}

func TestNobodyIsAbsentForAbstainingFromAVote(t *testing.T) {
	if !(Step{Name: curve.StepVote}).forDriver().Voluntary || (Step{Name: model.StepTrain}).forDriver().Voluntary {
		t.Error("votes, and only they, are voluntary")
	}
}
