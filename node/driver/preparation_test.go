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
)

// preparingSteps is chargedSteps whose sums all prepare a training. The last value of an update marks its step.
type preparingSteps struct{ chargedSteps }

func (w preparingSteps) Next(state []byte) (Step, bool, error) {
	step, more, err := w.chargedSteps.Next(state)
	step.Prepares = true
	step.Length++
	return step, more, err
}

func (w preparingSteps) Update(a Attempt) (protocol.Vector, error) {
	v, err := w.chargedSteps.Update(a)
	return append(v, int64(a.Step.Charged)), err
}

// outage takes a hospital away from a phase of the round after the first. If it lasts 0, that is for good.
type outage struct {
	phase protocol.Phase
	lasts time.Duration
}

// prepare runs four preparing sums among five hospitals, each with its own wait, and returns the sets of the opened sums. It fails the
// test if a step is opened twice, or a sum has less noise than its set needs.
func (f *federation) prepare(t *testing.T, waits []time.Duration, outages map[int]outage) (sets []protocol.Set) {
	const parties, steps, floor = 5, 4, 3
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
	defer cancel()
	seen := &revealed{rounds: map[uint64]RoundReport{}}

	var all sync.WaitGroup
	for i := range parties {
		until := time.Now().Add(waits[i])
		cfg := f.config(i)
		cfg.Work = preparingSteps{chargedSteps{party: i + 1, parties: parties, steps: steps}}
		cfg.WaitsUntil = func() time.Time { return until }
		cfg.Progress = seen.observe
		away, leaves := outages[i]
		if leaves {
			cfg.Hooks.BeforePhase = crashAt(1, away.phase)
		}

		all.Go(func() {
			_, err := f.run(ctx, cfg, i)
			if errors.Is(err, errCrash) && away.lasts > 0 {
				time.Sleep(away.lasts)
				cfg.Hooks.BeforePhase = nil
				_, err = f.run(ctx, cfg, i)
			}
			if err != nil && !errors.Is(err, errCrash) {
				t.Errorf("hospital %d: %v", i+1, err)
			}
		})
	}
	all.Wait()

	seen.check(t, floor)
	var opened []int
	for _, round := range slices.Sorted(maps.Keys(seen.rounds)) {
		if r := seen.rounds[round]; r.Unopened == "" {
			opened = append(opened, int(r.Sum[parties])/len(r.Included))
			sets = append(sets, protocol.NewSet(r.Included...))
		}
	}
	if want := []int{1, 2, 3, steps}; !slices.Equal(opened, want) {
		t.Errorf("the opened sums are of the steps %v, want %v", opened, want)
	}
	return sets
}

var phasesOfOutages = []protocol.Phase{protocol.Describe, protocol.Deal, protocol.Attest, protocol.Mask, protocol.Agree, protocol.Open}

// The outage outlasts every deadline of a round.
func TestAPreparingSumWaitsForAHospitalThatReturns(t *testing.T) {
	long.SkipIfShort(t)

	for _, scheme := range []string{protocol.SchemeShamir, protocol.SchemeMasked} {
		for _, phase := range phasesOfOutages {
			virtually(t, 5, plan{Tick: 100 * time.Millisecond, Scheme: scheme}, func(t *testing.T, f *federation) {
				sets := f.prepare(t, slices.Repeat([]time.Duration{time.Hour}, 5), map[int]outage{2: {phase, 150 * time.Second}})
				if slices.ContainsFunc(sets, func(set protocol.Set) bool { return set.Len() < 5 }) {
					t.Errorf("%s, killed in phase %s: a sum lacks a hospital: %v", scheme, phase, sets)
				}
			})
		}
	}
}

// The hospitals disagree on the end of the wait, which falls around the return of one that has dropped out. In every other run it stays away.
func TestTheEndOfTheWaitRepeatsNoSumAndLeavesEnoughNoise(t *testing.T) {
	long.SkipIfShort(t)

	schemes := []string{protocol.SchemeShamir, protocol.SchemeMasked}
	for seed := range long.Search(t, 4) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			virtually(t, 5, plan{Tick: 100 * time.Millisecond, Scheme: schemes[seed%2]}, func(t *testing.T, f *federation) {
				random := rand.New(rand.NewPCG(seed, 2))
				around := func() time.Duration { return time.Minute + time.Duration(random.IntN(3000))*time.Millisecond }
				away := outage{phase: phasesOfOutages[random.IntN(len(phasesOfOutages))]}
				if seed%4 < 2 {
					away.lasts = around() - 2*time.Second
				}

				began := time.Now()
				f.prepare(t, []time.Duration{around(), around(), around(), around(), around()}, map[int]outage{random.IntN(5): away})
				if took := time.Since(began); !(took >= time.Minute && took < 10*time.Minute) {
					t.Errorf("the study took %v of virtual time, want little more than the wait of a minute", took)
				}
			})
		})
	}
}

// Member 5 is a helper, whose absence ends nothing.
func TestTheFirstSumWithoutAHospitalEndsTheWait(t *testing.T) {
	n := &Node{study: Description{Helpers: protocol.NewSet(5)}, cfg: Config{WaitsUntil: time.Now}}
	n.step.Prepares = true
	for party, waits := range map[protocol.Party]bool{4: false, 5: true} {
		n.absences = []Absence{{Party: party}}
		if got := !n.waitsUntil().IsZero(); got != waits {
			t.Errorf("after a sum without member %d, the study waits: %t, want %t", party, got, waits)
		}
	}
}
