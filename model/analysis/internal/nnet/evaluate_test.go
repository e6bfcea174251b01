package nnet

import "testing"

func TestConcordantPairs(t *testing.T) {
	// The event at 1 meets four patients, and each event at 2 the two who are censored at 2 and 3.
	concordant, comparable := concordantPairs([]float64{3, 1, 2, 2, 4}, []float64{1, 2, 2, 2, 3}, []float64{1, 1, 1, 0, 0})
	if concordant != 3.5 || comparable != 8 {
		t.Errorf("%v of %v pairs are concordant, want 3.5 of 8", concordant, comparable)
	}
}
