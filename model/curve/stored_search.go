package curve

import "math"

// This file reads the state of model selection as releases 0.3.0 and 0.4.0 stored it.

// The lengths of the searches that earlier releases have stored. Neither has the set of its best model, so the next comparison of a
// training that continues is a vote.
const (
	searchLength030 = 7 // it adjusted the values of incomplete test sets
	searchLength040 = 6 // it compared only evaluations over the fullest set, and skipped all others
)

// searchOf040 decodes a search of release 0.4.0. For anything else it returns a search that has not begun.
func searchOf040(n []float64) Search {
	if len(n) != searchLength040 {
		return Search{}
	}
	round := n[0]
	since := n[1]
	value := n[3]
	evaluations := n[4]
	skipped := n[5]
	return Search{Best: Evaluation{Round: int(round), Value: value}, Since: int(since), evaluations: int(evaluations), skipped: int(skipped)}
}

// Resume is SearchOf for a training that may have begun under release 0.3.0. curve returns its points so far. Such a search keeps its
// round, the only one whose model is stored, but with the value that was measured.
func (r Rule) Resume(numbers []float64, curve func() []Point) Search {
	if len(numbers) != searchLength030 {
		return SearchOf(numbers)
	}

	// Begin with the worst value, which any candidate beats if the curve lacks that round. evaluations: 1 says that a best model exists.
	s := Search{Best: Evaluation{Round: int(numbers[0]), Value: -math.MaxFloat64}, evaluations: 1}
	if r.Least {
		s.Best.Value = math.MaxFloat64
	}
	for _, p := range curve() {
		if value, measured := p.Metrics[r.Metric]; measured && p.Round == s.Best.Round {
			s.Best.Value = value
		} else if measured && p.Round > s.Best.Round {
			s.Since++
		}
	}
	return s
}
