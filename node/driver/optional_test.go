package driver

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"consilium/protocol"
)

// scripted sums a list of steps. Hospital i adds 2^(i−1), so its state has, for each step, the set of the sum, or 0 without one. It
// never abstains by itself.
type scripted struct {
	steps []Step
	self  int
}

func (scripted) Close() {}

func (w scripted) Start() ([]byte, error) { return []byte{}, nil }

func (w scripted) Next(state []byte) (Step, bool, error) {
	if len(state) == len(w.steps) {
		return Step{}, false, nil
	}
	step := w.steps[len(state)]
	step.Name = "step"
	step.Length = 1
	step.Limit = 100
	return step, true, nil
}

func (w scripted) Update(Attempt) (protocol.Vector, error) { return protocol.Vector{1 << w.self}, nil }

func (w scripted) Apply(state []byte, sum protocol.Vector, _ []protocol.Party) ([]byte, error) {
	return append(slices.Clone(state), byte(append(sum, 0)[0])), nil
}

func TestAnOptionalSumHasItsContributorsOrIsGivenUp(t *testing.T) {
	three := Step{Contributors: protocol.NewSet(1, 2, 4)}
	all := Step{Contributors: protocol.AllOf(4)}
	exact := Step{Contributors: protocol.AllOf(4), Exact: true, Smallest: 4}

	for _, scheme := range []string{protocol.SchemeShamir, protocol.SchemeMasked} {
		virtually(t, 4, plan{Scheme: scheme}, func(t *testing.T, f *federation) {
			for i := range f.work {
				f.work[i] = scripted{[]Step{three, exact, exact, all, three, {}, exact}, i}
			}

			states := f.runAll(func(ctx context.Context, i int) ([]byte, error) {
				cfg := f.config(i)
				if i < 3 {
					return f.run(ctx, cfg, i)
				}

				cfg.Hooks.BeforePhase = crashAt(2, protocol.Describe)
				if _, err := f.run(ctx, cfg, i); !errors.Is(err, errCrash) {
					return nil, fmt.Errorf("it does not crash: %w", err)
				}
				return []byte{0b1011, 0b1111, 0, 0b0111, 0, 0b0111, 0}, nil // what the others have to end with
			})
			t.Logf("%s: %04b", scheme, states[0])
		})
	}
}

func TestToAbstainIsNotToBeAbsent(t *testing.T) {
	p := position{}.after(nil, protocol.NewSet(4), 1)
	step := Step{Contributors: protocol.NewSet(1, 2, 5)}

	if got := step.missingFrom(protocol.Outcome{Included: []protocol.Party{1, 2}}, p); got != protocol.NewSet(4, 5) {
		t.Errorf("missing: %v", got)
	}
	if got := step.missingFrom(protocol.Outcome{Unopened: "too few"}, p); got != protocol.NewSet(4) {
		t.Errorf("missing without a sum: %v", got)
	}

	step.Voluntary = true
	if got := step.missingFrom(protocol.Outcome{Included: []protocol.Party{1, 2}}, p); got != protocol.NewSet(4) {
		t.Errorf("missing from a vote: %v", got)
	}
}
