package engine

import (
	"errors"
	"maps"
	"math"
	"strings"
)

// State is what all hospitals have learned in the rounds so far. It is immutable: each round makes a new one. Its entries have the
// same bits at every hospital.
type State map[string][]float64

// With returns k with one entry added or replaced.
func (k State) With(name string, values ...float64) State {
	next := maps.Clone(k)
	if next == nil {
		next = State{}
	}
	next[name] = values
	return next
}

// Part returns a copy of the entries under the prefix name + "/", without that prefix: the state of one of several searches or
// questions.
func (k State) Part(name string) State {
	own := State{}
	prefix := name + "/"
	for key, values := range k {
		if rest, ok := strings.CutPrefix(key, prefix); ok {
			own[rest] = values
		}
	}
	return own
}

// Join returns k with the entries under the prefix name + "/" replaced by own. It is the inverse of [State.Part].
func (k State) Join(name string, own State) State {
	next := State{}
	for key, values := range k {
		if !strings.HasPrefix(key, name+"/") {
			next[key] = values
		}
	}
	for key, values := range own {
		next[name+"/"+key] = values
	}
	return next
}

// Scalar returns a single figure, or 0 when it is not known.
func (k State) Scalar(name string) float64 {
	if len(k[name]) == 0 {
		return 0
	}
	return k[name][0]
}

var (
	ErrKnown  = errors.New("the state of the questions is not validly encoded")
	ErrBadSum = errors.New("the sum cannot come from patients' rows: a hospital's part was wrong")
)

// CheckCounts checks that each number can be a count of patients.
func CheckCounts(values []float64) error {
	for _, x := range values {
		if x < 0 || x != math.Trunc(x) {
			return ErrBadSum
		}
	}
	return nil
}
