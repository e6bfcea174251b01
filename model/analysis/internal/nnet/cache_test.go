package nnet

import (
	"testing"

	"consilium/internal/base/carry"
	"consilium/model/analysis/internal/engine"
	"consilium/model/table"
)

func TestACarriedGradientIsComputedOnce(t *testing.T) {
	rows := &table.Table{}
	gradients := newLatest[[]float64]([]*table.Table{rows})
	state := engine.State{}
	computed := 0

	for round := 1; round <= 10; round++ {
		weights := []float64{float64(round)}
		part, _ := carry.Part(carry.At(state, 1), round, weights, func(at []float64) []float64 {
			gradients.get(rows, state, at, func() []float64 {
				computed++
				return nil
			})
			return []float64{0}
		})
		state = carry.Take(state, round, weights, part, []int{1})

		if computed != round {
			t.Fatalf("%d gradients were computed for %d rounds", computed, round)
		}
	}
}
