package nnet

import (
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
)

// Most keys of a network's state hold one number or one vector. These types are the exceptions, each with its stored form. The learning
// curve is in curve.go.

// trainingRows returns the number of rows in the training set, which is stored before the moments of the columns.
func trainingRows(state engine.State) float64 { return state.Scalar(fit.KeyMoments) }

// gradientSum begins the sum of a training round. The evaluation of the same weights follows it.
type gradientSum struct {
	hospitals float64 // that have training rows
	rows      float64
	gradient  []float64 // with one more value if the network carries gradients: see carry.go
}

func (s gradientSum) values() []float64 { return append([]float64{s.hospitals, s.rows}, s.gradient...) }

func gradientSumOf(v []float64) gradientSum {
	return gradientSum{hospitals: v[0], rows: v[1], gradient: v[2:]}
}

// testSums describe the chosen model on the test patients.
type testSums struct {
	patients float64
	metric   float64 // right predictions, or squared errors
	// The moments are of the scores, or of a numeric outcome.
	total, squares float64
}

func (t testSums) storeIn(state engine.State) engine.State {
	return state.With(keyTested, t.patients, t.metric, t.total, t.squares)
}

// testSumsOf returns the stored sums, and reports whether they are complete. Those that are missing are 0.
func testSumsOf(state engine.State) (t testSums, complete bool) {
	var v [4]float64
	copy(v[:], state[keyTested])
	return testSums{patients: v[0], metric: v[1], total: v[2], squares: v[3]}, len(state[keyTested]) == len(v)
}

// lossChange adds up the absolute changes of the training loss, to first order.
type lossChange struct {
	all  float64 // in all rounds
	late float64 // in the last tenth of them
}

func (c lossChange) storeIn(state engine.State) engine.State {
	return state.With(keyLossChange, c.all, c.late)
}

// lossChangeOf returns the totals so far, which are 0 before the first round.
func lossChangeOf(state engine.State) lossChange {
	var v [2]float64
	copy(v[:], state[keyLossChange])
	return lossChange{all: v[0], late: v[1]}
}

// expectedEvents is the number of events that the weights of a round expect in the training set.
type expectedEvents struct{ round, events float64 }

// storeIn stores the number under keyExpected, keyBestExpected or keyFullestExpected.
func (e expectedEvents) storeIn(state engine.State, key string) engine.State {
	return state.With(key, e.round, e.events)
}

func expectedEventsOf(state engine.State, key string) (e expectedEvents, ok bool) {
	if state[key] == nil {
		return e, false
	}
	return expectedEvents{round: state[key][0], events: state[key][1]}, true
}

// testRisks compare a private network's mean risk in the test set with the share of events there.
type testRisks struct {
	hidden             bool // the noise hides the other figures, and a single 0 is stored
	expected, observed float64
	noise              float64 // its standard deviation in each of the two
}

func (r testRisks) storeIn(state engine.State) engine.State {
	if r.hidden {
		return state.With(keyRisks, 0)
	}
	return state.With(keyRisks, r.expected, r.observed, r.noise)
}

// testRisksOf returns the stored risks. They count as hidden if none were summed.
func testRisksOf(state engine.State) testRisks {
	v := state[keyRisks]
	if len(v) != 3 {
		return testRisks{hidden: true}
	}
	return testRisks{expected: v[0], observed: v[1], noise: v[2]}
}
