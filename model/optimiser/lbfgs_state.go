package optimiser

import (
	"maps"
	"slices"
	"strings"
)

// Replicated is the shared state of one training or, with a prefix before each key, of several. No function modifies one.
type Replicated = map[string][]float64

// Keys of the state. Studies store them, so they never change.
const (
	prefix      = "lbfgs "
	keyBase     = prefix + "base"
	keyGradient = prefix + "gradient"
	keyPairs    = prefix + "pairs" // s and y of each in turn
	keyTrial    = prefix + "trial" // the radius and the share
	keyChanges  = prefix + "changes"
)

// LoadLBFGS returns the search in the state of one training, or a new search if it has none.
func LoadLBFGS(state Replicated) *LBFGS {
	size := len(state[keyBase])
	if size == 0 {
		return &LBFGS{}
	}

	s := &LBFGS{
		base:     state[keyBase],
		gradient: state[keyGradient],
		radius:   state[keyTrial][0],
		share:    state[keyTrial][1],
		changes:  state[keyChanges],
	}
	for both := range slices.Chunk(state[keyPairs], 2*size) {
		s.pairs = append(s.pairs, pair{both[:size], both[size:]})
	}
	return s
}

// StoreIn returns the state with this search.
func (s *LBFGS) StoreIn(state Replicated) Replicated {
	pairs := make([]float64, 0, 2*len(s.base)*len(s.pairs))
	for _, p := range s.pairs {
		pairs = append(pairs, p.s...)
		pairs = append(pairs, p.y...)
	}

	state = maps.Clone(state)
	state[keyBase] = s.base
	state[keyGradient] = s.gradient
	state[keyPairs] = pairs
	state[keyTrial] = []float64{s.radius, s.share}
	state[keyChanges] = s.changes
	return state
}

// ForgetLBFGS returns the state without any search, whose pairs would give the gradients of its latest rounds.
func ForgetLBFGS(state Replicated) Replicated {
	state = maps.Clone(state)
	maps.DeleteFunc(state, func(key string, _ []float64) bool {
		return strings.HasPrefix(key[strings.LastIndex(key, "/")+1:], prefix)
	})
	return state
}
