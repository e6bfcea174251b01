package nnet

import (
	"testing"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/optimiser"
	"consilium/model/table"
)

func TestACarriedGradientIsComputedOnce(t *testing.T) {
	rows := &table.Table{}
	gradients := newLatest[[]float64]([]*table.Table{rows})
	state := engine.State{}
	computed := 0

	for round := 1; round <= 10; round++ {
		weights := []float64{float64(round)}
		part, _ := optimiser.CarriedPart(optimiser.CarryAt(state, 1), round, weights, func(at []float64) []float64 {
			gradients.get(rows, state, at, func() []float64 {
				computed++
				return nil
			})
			return []float64{0}
		})
		state = optimiser.TakeCarried(state, round, weights, part, []int{1})

		if computed != round {
			t.Fatalf("%d gradients were computed for %d rounds", computed, round)
		}
	}
}

func TestEachPartOfTheScalingIsInTheCacheKey(t *testing.T) {
	rows := &table.Table{}
	weights := []float64{1}

	for _, key := range []string{fit.KeyMoments, keyObserved, keyTypical, keyMean, keySD} {
		results := newLatest[string]([]*table.Table{rows})
		results.get(rows, engine.State{key: {1}}, weights, func() string { return "stale" })

		if got := results.get(rows, engine.State{key: {2}}, weights, func() string { return "fresh" }); got != "fresh" {
			t.Errorf("after a change of %q the result is %s, want fresh", key, got)
		}
	}
}
