package rounds

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/budget"
	"consilium/node/nodetest"
	"consilium/node/record"
	"consilium/node/study"
	"consilium/protocol"
)

// crash is a moment in which a hospital is killed.
type crash struct {
	round uint64
	phase protocol.Phase
}

// A hospital is killed at any point of a private round, and starts again. Its
// noise is the same as before: every sum is that of the parts that follow from keys, rows and state.
func TestARestartRepeatsTheNoise(t *testing.T) {
	long.SkipIfShort(t)

	var moments []crash
	for round := range uint64(3) {
		for _, phase := range []protocol.Phase{protocol.Describe, protocol.Commit, protocol.Deal, protocol.Attest, protocol.Agree,
			protocol.Open, protocol.Combine} {
			moments = append(moments, crash{round, phase})
		}
	}
	for _, at := range nodetest.Sample(t, moments...) {
		t.Run(fmt.Sprintf("round %d, %s", at.round, at.phase), func(t *testing.T) {
			f := newFederation(t, 3, study.Study{Rounds: 3, Privacy: &study.Privacy{Epsilon: 1}})
			sums := map[uint64]protocol.Vector{}
			f.runAll(func(ctx context.Context, i int) ([]byte, error) {
				cfg := f.config(i)
				switch i {
				case 0:
					cfg.Progress = func(p Progress) {
						if p.Finished != nil {
							sums[p.Finished.Round] = p.Finished.Sum
						}
					}
				case 1:
					cfg.Hooks.BeforePhase = crashAt(at.round, at.phase)
					if _, err := f.run(ctx, cfg, i); !errors.Is(err, errCrash) {
						return nil, fmt.Errorf("it did not crash: %v", err)
					}
					cfg = f.config(i)
				}
				return f.run(ctx, cfg, i)
			})
			f.checkNoise(sums)
		})
	}
}

// checkNoise computes each sum anew.
func (f *federation) checkNoise(sums map[uint64]protocol.Vector) {
	f.t.Helper()
	state, err := f.work[0].Start()
	require.NoError(f.t, err)
	for round := uint64(0); ; round++ {
		step, more, err := f.work[0].Next(state)
		require.NoError(f.t, err)
		if !more {
			return
		}
		sum := make(protocol.Vector, step.Length)
		for i, work := range f.work {
			part, err := work.Update(state, Draw{})
			require.NoError(f.t, err)
			plain := slices.Clone(part)
			require.NoError(f.t, f.Identities[i].AddNoise(f.study.Hash(), state, part))
			if slices.Equal(plain, part) {
				f.t.Fatal("there is no noise")
			}
			for j, x := range part {
				sum[j] += x
			}
		}
		if !slices.Equal(sum, sums[round]) {
			f.t.Fatalf("round %d: the sum is %v, not %v", round, sums[round], sum)
		}
		state, err = f.work[0].Apply(state, sum, nil)
		require.NoError(f.t, err)
	}
}

// Attack 9: the 41st study of ε = 1 over a table does not begin. One that was paid for goes on after a
// restart, and pays again when it begins anew.
func TestTheBudgetEnds(t *testing.T) {
	k := newKeepers(t, newFederation(t, 4, study.Study{}))
	var err error
	k.study, err = study.New(study.Study{
		Name:         "another",
		Task:         "synthetic",
		TestFraction: new(float64),
		Tick:         "20ms",
		Privacy:      &study.Privacy{Epsilon: 1},
	})
	require.NoError(t, err)
	k.work = trainings(t, k.study, k.Roster.Thresholds())
	begin := func() error {
		n, err := k.start(k.keeping(0), 0)
		if err == nil {
			err = errors.Join(n.Close(), k.Hospital(0).Close())
		}
		return err
	}
	for i := range 39 {
		require.NoError(t, budget.Bill{Study: "earlier", Hash: fmt.Sprint(i), Charge: k.study.Charge()}.Pay(k.Homes[0], t.TempDir(), budget.Whole()))
	}
	require.NoError(t, begin())
	require.NoError(t, begin())
	events, err := record.Read(k.Homes[0])
	require.NoError(t, err)
	if len(events) != 40 {
		t.Fatalf("the record has %d lines", len(events))
	}
	spent := (*budget.SpentError)(nil)
	require.NoError(t, os.RemoveAll(filepath.Join(k.Homes[0], "studies")))
	if err := begin(); !errors.As(err, &spent) {
		t.Errorf("a study that begins anew: %v", err)
	}
	k.study, err = study.New(study.Study{
		Name:         "one too many",
		Task:         "synthetic",
		TestFraction: new(float64),
		Tick:         "20ms",
		Privacy:      &study.Privacy{Epsilon: 1},
	})
	require.NoError(t, err)
	if !errors.As(begin(), &spent) || !strings.Contains(spent.Error(), "epsilon = 7.97 of 8.00, with this one it would be 8.09") ||
		!strings.Contains(spent.Error(), "below [budget] in policy.toml. Even weak noise protects") {
		t.Errorf("the 41st study: %v", spent)
	}
}
