package optimiser

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"testing"
)

// rosenbrock returns the gradient of 100·(y − x²)² + (1 − x)², which is not convex and has its minimum at (1, 1).
func rosenbrock(w []float64) []float64 {
	x, y := w[0], w[1]
	return []float64{-400*x*(y-x*x) - 2*(1-x), 200 * (y - x*x)}
}

// bowl returns the gradient of a quadratic with its minimum at 1, and curvatures from 1 to 100.
func bowl(w []float64) []float64 {
	gradient := make([]float64, len(w))
	for i := range w {
		gradient[i] = float64(1+i%100) * (w[i] - 1)
	}
	return gradient
}

// cone returns the gradient of a loss that is nearly |w − 1|, on which unbounded secant steps diverge.
func cone(w []float64) []float64 { return []float64{math.Tanh(50 * (w[0] - 1))} }

func TestASearchFindsTheMinimumWithoutRepeatingAPoint(t *testing.T) {
	for name, c := range map[string]struct {
		gradient func([]float64) []float64
		start    []float64
	}{
		"Rosenbrock":     {rosenbrock, []float64{-1.2, 1}},
		"bowl":           {bowl, make([]float64, 100)},
		"cone":           {cone, []float64{-6.3}},
		"at the minimum": {bowl, []float64{1, 1}},
	} {
		var s LBFGS
		seen := map[string]bool{fmt.Sprint(c.start): true}
		s.Observe(c.start, c.gradient(c.start))

		for !s.HasSettled(0) {
			weights := s.Propose(0)
			if length := norm(subtract(weights, s.base)); seen[fmt.Sprint(weights)] || len(seen) > 150 || !(length <= maxStep+1e-12) {
				t.Fatalf("%s: step %d has the length %v, and leads to %v", name, len(seen), length, weights)
			}
			seen[fmt.Sprint(weights)] = true
			s.Observe(weights, c.gradient(weights))
		}

		if got := s.Conclude(); slices.ContainsFunc(got, func(w float64) bool { return !(math.Abs(w-1) <= 1e-4) }) {
			t.Errorf("%s: the search ends at %v, want ones", name, got)
		}
	}
}

func TestAStoredSearchTakesTheSameSteps(t *testing.T) {
	var kept LBFGS
	state := Replicated{}
	weights := []float64{-1.2, 1}

	for step := range 30 {
		loaded := LoadLBFGS(state)
		loaded.Observe(weights, rosenbrock(weights))
		kept.Observe(weights, rosenbrock(weights))

		weights = kept.Propose(0)
		if got := loaded.Propose(0); !slices.Equal(got, weights) || !slices.Equal(loaded.changes, kept.changes) {
			t.Fatalf("step %d leads to %v, want %v", step, got, weights)
		}
		state = loaded.StoreIn(state)
	}
}

func TestALargeModelKeepsFewerPairs(t *testing.T) {
	for size, want := range map[int]int{100: 10, 100_000: 5, 200_000: 3} {
		step := slices.Repeat([]float64{1}, size)
		s := LBFGS{gradient: step}
		for range maxPairs + 1 {
			s.addPair(step, step)
		}

		if len(s.pairs) != want {
			t.Errorf("%d weights have %d pairs, want %d", size, len(s.pairs), want)
		}
	}
}

func TestForgetRemovesTheSearchOfEveryTraining(t *testing.T) {
	state := new(LBFGS).StoreIn(Replicated{"weights": {1}})
	for key, values := range maps.Clone(state) {
		state["3/"+key] = values
	}

	if got := slices.Sorted(maps.Keys(ForgetLBFGS(state))); !slices.Equal(got, []string{"3/weights", "weights"}) {
		t.Errorf("%q remain, want only the weights", got)
	}
}
