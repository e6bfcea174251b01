package spdz

import "testing"

// Trainings returns the trainings of the tests that need no comparisons.
func Trainings() map[string]Training {
	list := trainings()
	for name, c := range list {
		if c.Activation.Rectifier || c.Output.Clip {
			delete(list, name)
		}
	}
	return list
}

// Shared trains on the rows of party 1.
func (c Training) Shared(e *Engine, count int) ([]float64, error) { return trainShared(e, c, count) }

// InTheClear returns the result of the same training in the clear, and how far shares may be from it.
func (c Training) InTheClear(t *testing.T, parties int, count int) (weights, bounds []float64) {
	return trainClear(t, parties, Config{Dishonest: true}, c, count)
}

// PromiseTogether makes a promise about pre-activations, where all parties but one may deviate.
func (e *Engine) PromiseTogether(t *Secret) error { return e.checkRangeBatched(t) }
