package analysis

import (
	"maps"
	"strings"
)

// State is what all hospitals have learned in the rounds so far. It is immutable: each round makes a new one. Its entries have the
// same bits at every hospital.
type State map[string][]float64

// with returns k with one entry added or replaced.
func (k State) with(name string, values ...float64) State {
	next := maps.Clone(k)
	if next == nil {
		next = State{}
	}
	next[name] = values
	return next
}

// part returns what is known of one of several searches or questions.
func (k State) part(name string) State {
	own := State{}
	for key, values := range k {
		if rest, ok := strings.CutPrefix(key, name+"/"); ok {
			own[rest] = values
		}
	}
	return own
}

// join replaces what is known of one of them.
func (k State) join(name string, own State) State {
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

// scalar returns a single figure, or 0 when it is not known.
func (k State) scalar(name string) float64 {
	if len(k[name]) == 0 {
		return 0
	}
	return k[name][0]
}
