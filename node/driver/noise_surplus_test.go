package driver

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/protocol"
	"consilium/protocol/pacing"
)

// revealed collects the rounds that any hospital has finished.
type revealed struct {
	mu     sync.Mutex
	rounds map[uint64]RoundReport
}

func (r *revealed) observe(p Progress) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if p.Finished != nil {
		r.rounds[p.Round] = *p.Finished
	}
}

// check fails if a sum has fewer hospitals than one of them has sized its noise for. It returns the minimum of each round, or 0 for a
// round without a sum.
func (r *revealed) check(t *testing.T, floor int) (minimums []int) {
	t.Helper()
	for _, number := range slices.Sorted(maps.Keys(r.rounds)) {
		minimum := 0
		surpluses := surplusesIn(r.rounds[number].Sum)
		if surpluses != nil {
			minimum = floor + slices.Max(surpluses)
		}
		if len(surpluses) < minimum {
			t.Errorf("round %d reveals a sum of %d hospitals whose noise is sized for %d", number, len(surpluses), minimum)
		}
		minimums = append(minimums, minimum)
	}
	return minimums
}

func TestSurplusLeavesATenthOfTheLastSet(t *testing.T) {
	for last, want := range map[int]int{0: 0, 5: 0, 6: 0, 9: 3, 10: 3, 11: 4, 100: 84} {
		if got := (Step{Terms: Terms{LastSet: last}}).Surplus(6); got != want {
			t.Errorf("after a set of %d the surplus is %d, want %d", last, got, want)
		}
	}
}

// A hospital is killed before its deal or, under masked, before its masked update.
func TestADropoutCostsAPrivateTrainingOneQuickRetry(t *testing.T) {
	for scheme, phase := range map[string]protocol.Phase{protocol.SchemeShamir: protocol.Deal, protocol.SchemeMasked: protocol.Mask} {
		virtually(t, 5, plan{Tick: 100 * time.Millisecond, Scheme: scheme}, func(t *testing.T, f *federation) {
			seen := &revealed{rounds: map[uint64]RoundReport{}}
			var all sync.WaitGroup
			for i := range 5 {
				cfg := f.config(i)
				cfg.Work = chargedSteps{party: i + 1, parties: 5, steps: 5}
				cfg.Linger = time.Second
				cfg.Progress = seen.observe
				if i == 4 {
					cfg.Hooks.BeforePhase = crashAt(2, phase)
				}
				all.Go(func() {
					if _, err := f.run(t.Context(), cfg, i); err != nil && !errors.Is(err, errCrash) {
						t.Error(err)
					}
				})
			}
			all.Wait()

			if got, want := seen.check(t, 3), []int{3, 5, 0, 3, 4, 4}; !slices.Equal(got, want) {
				t.Errorf("%s: the rounds have the minimums %v, want %v", scheme, got, want)
			}
			if took := seen.rounds[2].Seconds; took > 5 { // the deadline for a missing hospital is 10 s
				t.Errorf("%s: the round without a sum took %v s of virtual time", scheme, took)
			}
		})
	}
}

// failingAfter is chargedSteps at a hospital that has no update after the first step.
type failingAfter struct{ chargedSteps }

func (w failingAfter) Update(a Attempt) (protocol.Vector, error) {
	if a.State[0] > 0 {
		return nil, errors.New("the program fails")
	}
	return w.chargedSteps.Update(a)
}

func TestARoundAboveTheFloorDoesNotCountAsIdle(t *testing.T) {
	virtually(t, 4, plan{Tick: 100 * time.Millisecond}, func(t *testing.T, f *federation) {
		ended := make([]uint64, 4)
		var all sync.WaitGroup
		for i := range 4 {
			cfg := f.config(i)
			cfg.Work = failingAfter{chargedSteps{party: i + 1, parties: 4, steps: 2}}
			cfg.Linger = time.Second
			cfg.Progress = func(p Progress) {
				if p.Ended != nil {
					ended[i] = p.Ended.Round
				}
			}
			all.Go(func() { _, _ = f.run(t.Context(), cfg, i) }) // ended has the outcome
		}
		all.Wait()

		if want := uint64(1 + pacing.MaxIdleRounds); slices.Min(ended) != want || slices.Max(ended) != want {
			t.Errorf("the study ends in the rounds %v, want %d", ended, want)
		}
	})
}

// Hospitals are killed in random phases and return after random times. In every other run one member describes a minimum of its own
// choice, and sizes its noise for that.
func TestEveryRevealedSumHasTheNoiseThatWasCharged(t *testing.T) {
	long.SkipIfShort(t)

	const parties, steps = 5, 6
	phases := []protocol.Phase{protocol.Describe, protocol.Deal, protocol.Mask, protocol.Attest, protocol.Agree, protocol.Open}
	schemes := []string{protocol.SchemeShamir, protocol.SchemeMasked}

	for seed := range long.Search(t, 2) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			virtually(t, parties, plan{Tick: 100 * time.Millisecond, Scheme: schemes[seed%2]}, func(t *testing.T, f *federation) {
				ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
				defer cancel()
				random := rand.New(rand.NewPCG(uint64(seed), 1))
				seen := &revealed{rounds: map[uint64]RoundReport{}}

				var honest, deviating sync.WaitGroup
				for i := range parties {
					cfg := f.config(i)
					work := chargedSteps{party: i + 1, parties: parties, steps: steps}
					group := &honest
					if i == 0 && seed%4 >= 2 {
						work.claims = 1 + random.IntN(parties)
						group = &deviating
					}
					cfg.Work = work
					cfg.Linger = 20 * time.Second
					cfg.Progress = seen.observe
					if random.IntN(3) > 0 {
						cfg.Hooks.BeforePhase = crashAt(1+random.Uint64N(steps-2), phases[random.IntN(len(phases))])
					}
					away := time.Duration(random.IntN(3000)) * time.Millisecond

					group.Go(func() {
						_, err := f.run(ctx, cfg, i)
						if errors.Is(err, errCrash) {
							time.Sleep(away)
							cfg.Hooks.BeforePhase = nil
							_, err = f.run(ctx, cfg, i)
						}
						if err != nil && work.claims == 0 {
							t.Errorf("hospital %d: %v", i+1, err)
						}
					})
				}
				honest.Wait()
				cancel()
				deviating.Wait()

				minimums := seen.check(t, 3)
				if sums := slices.DeleteFunc(slices.Clone(minimums), func(u int) bool { return u == 0 }); len(sums) != steps {
					t.Errorf("%d steps have revealed sums with the minimums %v", steps, minimums)
				}
			})
		})
	}
}
