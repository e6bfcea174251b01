package newton

import (
	"maps"
	"math"

	"consilium/model/cholesky"
)

// Search is how a search stands, in named numbers. "weights" hold where it begins.
type Search map[string][]float64

// How a search stands, as "outcome".
const (
	Searching  = iota
	Found      // "weights" are the optimum, "second" the Hessian there
	Endless    // weights grow for ever, those that "moving" marks: they separate patients with the event from those without
	Unfinished // for whoever allows so many steps only
)

const (
	// The squared decrement λ² = gᵀH⁻¹g is the squared length of a step in standard errors.
	smallDecrement = 1e-13

	// Near an optimum each step is far shorter than the one before. Steps that are not have none
	// before them (Bach 2010, Electronic Journal of Statistics 4, 384).
	slowDecrement = 1e-3
	slowRatio     = 0.25
	slowSteps     = 3
	shareOfStep   = 0.1 // a column takes part in it if it moves by so much of what the first does

	noise = 1e-13 // what rounding leaves of a zero in a sum

	SmallestPivot = 1e-11   // is 1−R² of a column that the others do not explain.
	WorstLoss     = 1 << 45 // is worse than any loss from which a search continues.
)

// One is a single figure, 0 when it is not known.
func (s Search) One(name string) float64 {
	if len(s[name]) == 0 {
		return 0
	}
	return s[name][0]
}

// Part is a hospital's part of a sum, its loss first. Weights so bad that numbers overflow count as worse than any.
func Part(values []float64) []float64 {
	for _, x := range values {
		if !(math.Abs(x) < WorstLoss) {
			clear(values)
			values[0] = WorstLoss
			break
		}
	}
	return values
}

// Curve adds times·x·xᵀ to a Hessian, the upper triangle row by row.
func Curve(second []float64, times float64, x []float64) {
	for i, a := range x {
		a *= times
		row := second[:len(x)-i]
		for j, b := range x[i:] {
			row[j] += a * b
		}
		second = second[len(row):]
	}
}

// Factors are those of a Hessian, without columns that others explain.
func Factors(second []float64, k int) *cholesky.Factors {
	return cholesky.Factor(second, k, noise, func(smallest float64) float64 {
		return max(SmallestPivot, float64(8*k)*noise/smallest)
	})
}

// Take follows a sum at "weights": weights ← weights − H⁻¹g, or half of the last step where that made things worse.
func (s Search) Take(loss float64, first, second []float64) Search {
	next, before := maps.Clone(s), s.One("loss")
	next["steps"] = []float64{s.One("steps") + 1}
	if s["loss"] == nil || loss <= before+1e-11+float64(1e-12*math.Abs(before)) {
		s.step(next, loss, first, second)
		return next
	}
	half := make([]float64, len(first))
	for i, w := range s["weights"] {
		half[i] = (s["from"][i] + w) / 2
	}
	next["weights"], next["slow"] = half, []float64{0}
	return next
}

// step goes on from weights that are better than those before, and writes to next.
func (s Search) step(next Search, loss float64, first, second []float64) {
	c := Factors(second, len(first))
	dependent := make([]float64, len(first))
	for _, j := range c.Dependent {
		dependent[j] = 1
	}
	u := c.Forward(first)
	move, decrement := c.Solve(u), cholesky.Dot(u, u)
	weights := make([]float64, len(move))
	for i, w := range s["weights"] {
		weights[i] = w - move[i]
	}
	slow := 0.0
	if s["loss"] != nil && s.One("decrement") <= slowDecrement && decrement >= float64(slowRatio*s.One("decrement")) {
		slow = s.One("slow") + 1
	}
	maps.Copy(next, Search{"loss": {loss - decrement/2}, "decrement": {decrement}, "slow": {slow}, "from": s["weights"],
		"weights": weights, "dependent": dependent, "second": second})
	if before := s["dependent"]; before != nil && newly(dependent, before) != nil {
		// Nobody's outcome depends on a column any more, which it did before.
		maps.Copy(next, Search{"outcome": {Endless}, "dependent": before, "moving": newly(dependent, before)})
		return
	}
	switch {
	case decrement <= smallDecrement:
		next["outcome"] = []float64{Found}
	case slow >= slowSteps:
		maps.Copy(next, Search{"outcome": {Endless}, "moving": Moving(move)})
	default:
		next["loss"] = []float64{loss}
	}
}

// newly marks columns that depend on others now and did not before; nil if there are none.
func newly(now, before []float64) []float64 {
	marked, any := make([]float64, len(now)), false
	for i := range now {
		if now[i] > before[i] {
			marked[i], any = 1, true
		}
	}
	if !any {
		return nil
	}
	return marked
}

// Moving marks the columns that take part in a step without end.
func Moving(move []float64) []float64 {
	largest, marked := 0.0, make([]float64, len(move))
	for _, m := range move {
		largest = max(largest, math.Abs(m))
	}
	for i, m := range move {
		if math.Abs(m) >= float64(shareOfStep*largest) {
			marked[i] = 1
		}
	}
	return marked
}
