package rounds

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model"
	"consilium/node/study"
	"consilium/node/trainer"
	"consilium/protocol"
)

// remembering is a training whose steps after the first depend on error memories.
type remembering struct{ StudyWork }

func (w remembering) Next(state []byte) (Step, bool, error) {
	step, more, err := w.StudyWork.Next(state)
	s, _ := model.UnmarshalState(state)
	step.terms.Once = s.Round > 1
	return step, more, err
}

// Two studies over the same set reach the same model. If a hospital had restarted in one of them, the difference of their sums would be
// its error memory. A study may still resume its own round after all hospitals have crashed in it.
func TestLowRankGradientsAreSummedOnceAtAModel(t *testing.T) {
	long.SkipIfShort(t)

	rememberingSums(t, func(t *testing.T, k *keepers) {
		train := func(name string) []error {
			var err error
			k.study, err = study.New(study.Study{Name: name, Task: "synthetic", Trainer: "fedsgd", Rounds: 3, TestFraction: new(float64)})
			require.NoError(t, err)
			ctx, cancel := await.Context(t)
			defer cancel()

			var all sync.WaitGroup
			errs := make([]error, len(k.Homes))
			for i, work := range trainings(t, k.study, k.Roster.Thresholds()) {
				k.work[i] = remembering{work}
				all.Go(func() { errs[i] = k.runWithACrash(ctx, i) })
			}
			all.Wait()
			return errs
		}

		require.NoError(t, errors.Join(train("first")...))
		for _, err := range train("second") {
			var set *SetError
			if !errors.As(err, &set) || set.Waits() || !strings.Contains(err.Error(), "summed before (study first") {
				t.Errorf("the second study: %v", err)
			}
		}
	})
}

// runWithACrash crashes a hospital in round 2, when it has recorded the sum's set, and runs it again.
func (k *keepers) runWithACrash(ctx context.Context, i int) error {
	cfg := k.keeping(i)
	cfg.Hooks.BeforePhase = crashAt(2, protocol.Combine)
	_, err := k.run(ctx, cfg, i)
	if errors.Is(err, errCrash) {
		_, err = k.run(ctx, k.keeping(i), i)
	}
	return err
}

func TestOnlyLowRankStepsWithAMemoryAreSummedOnce(t *testing.T) {
	for _, rank := range []int{0, 4} {
		b := &trainer.Bundle{Method: "fit", Matrices: []string{"w"}}
		b.Tensors = []trainer.Tensor{{Name: "w", DType: "F32", Shape: []int{50, 50}}}
		b.Values = strings.Repeat("A", 13334) + "==" // 2,500 zeros
		plan, err := trainer.NewPlan(trainer.Plan{Bundle: b, Parties: 4, Rank: rank})
		require.NoError(t, err)

		work := External{trainer.New(t.Context(), plan, trainer.Config{})}
		state, err := work.Start()
		require.NoError(t, err)
		for round := range 4 {
			step, _, err := work.Next(state)
			require.NoError(t, err)
			if step.terms.Once != (rank > 0 && round > 1) {
				t.Errorf("rank %d, round %d: once is %v", rank, round, step.terms.Once)
			}

			sum := make(protocol.Vector, step.Length)
			// a hospital's flag, and the examples
			sum[len(sum)-1] = 1
			sum[0] = 100
			state, err = work.Apply(state, sum, nil)
			require.NoError(t, err)
		}
	}
}
