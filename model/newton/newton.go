package newton

import (
	"maps"
	"math"

	"consilium/model/cholesky"
)

// Search is the state of a minimisation, as named vectors. A new search needs only "weights". The keys are:
//
//	weights    where the next sum is evaluated
//	from       the last accepted weights, towards which a bad step is halved
//	loss       the loss at "from"; once the search has ended, the predicted loss at "weights"
//	second     the Hessian at "from", as its upper triangle
//	decrement  the squared Newton decrement of the last step
//	slow       the number of consecutive steps without quadratic convergence
//	dependent  1 for each column that is linearly dependent on earlier ones
//	moving     1 for each weight that diverges
//	steps      the number of sums taken
//	outcome    one of the constants below
type Search map[string][]float64

// The values of "outcome".
const (
	Searching  = iota
	Found      // "weights" are the optimum, "second" the Hessian there
	Endless    // separation: the weights that "moving" marks diverge, and no finite optimum exists
	Unfinished // set by a caller whose limit on steps is reached
)

const (
	// The squared decrement λ² = gᵀH⁻¹g is the squared length of a step in standard errors.
	smallDecrement = 1e-13

	// Near a finite optimum Newton's method converges quadratically (Bach 2010, Electronic Journal of Statistics 4, 384). So if λ² is
	// below slowDecrement and yet keeps slowRatio of its size for slowSteps steps in a row, there is no such optimum.
	slowDecrement = 1e-3
	slowRatio     = 0.25
	slowSteps     = 3
	shareOfStep   = 0.1 // a weight counts as diverging if its step is at least this share of the largest

	noise = 1e-13 // the rounding error of a sum that should be zero

	SmallestPivot = 1e-11   // is the least 1−R² at which a column counts as independent of the earlier ones.
	WorstLoss     = 1 << 45 // is worse than any loss from which a search continues.
)

// One returns the scalar of that name, or 0 if it is not set.
func (s Search) One(name string) float64 {
	if len(s[name]) == 0 {
		return 0
	}
	return s[name][0]
}

// Part guards a hospital's contribution, whose first value is the loss, against overflow. If any value is too large or NaN, it
// overwrites the contribution with WorstLoss and zeros, so that [Search.Take] halves the step.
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

// Curve adds one row's term times·x·xᵀ to a Hessian, which is stored as its upper triangle, row by row. times is the second derivative
// of that row's loss by its score.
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

// Factors returns the Cholesky factorisation of a Hessian of order k, with linearly dependent columns left out. The matrix is scaled to
// a unit diagonal, which magnifies rounding errors by up to 1/smallest diagonal entry, so the tolerance grows with that.
func Factors(second []float64, k int) *cholesky.Factors {
	return cholesky.Factor(second, k, noise, func(smallest float64) float64 {
		return max(SmallestPivot, float64(8*k)*noise/smallest)
	})
}

// Take returns the search after the loss, gradient g (first) and Hessian H (second) were summed at "weights". It steps to weights −
// H⁻¹g, or halves the last step if the loss has risen by more than rounding.
func (s Search) Take(loss float64, first, second []float64) Search {
	next := maps.Clone(s)
	before := s.One("loss")
	next["steps"] = []float64{s.One("steps") + 1}
	// The first sum has nothing to be compared with. Later ones get an absolute and a relative allowance for rounding. Here and below,
	// float64(…) keeps a product from being fused with a sum, so that all hospitals decide alike.
	if s["loss"] == nil || loss <= before+1e-11+float64(1e-12*math.Abs(before)) {
		s.step(next, loss, first, second)
		return next
	}

	half := make([]float64, len(first))
	for i, w := range s["weights"] {
		half[i] = (s["from"][i] + w) / 2
	}
	next["weights"] = half
	next["slow"] = []float64{0}
	return next
}

// step takes a Newton step from accepted weights, decides whether the search has ended, and writes the result to next.
func (s Search) step(next Search, loss float64, first, second []float64) {
	c := Factors(second, len(first))
	dependent := make([]float64, len(first))
	for _, j := range c.Dependent {
		dependent[j] = 1
	}

	// move is H⁻¹g, and the decrement gᵀH⁻¹g = ‖u‖².
	u := c.Forward(first)
	move := c.Solve(u)
	decrement := cholesky.Dot(u, u)
	weights := make([]float64, len(move))
	for i, w := range s["weights"] {
		weights[i] = w - move[i]
	}

	slow := 0.0
	if s["loss"] != nil && s.One("decrement") <= slowDecrement && decrement >= float64(slowRatio*s.One("decrement")) {
		slow = s.One("slow") + 1
	}

	// loss − λ²/2 is the minimum of the quadratic approximation: the final loss if the search ends here.
	maps.Copy(next, Search{"loss": {loss - decrement/2}, "decrement": {decrement}, "slow": {slow}, "from": s["weights"],
		"weights": weights, "dependent": dependent, "second": second})
	if before := s["dependent"]; before != nil && newlyDependent(dependent, before) != nil {
		// The Hessian has lost rank: the patients who determined a weight are now predicted with certainty, which is separation.
		maps.Copy(next, Search{"outcome": {Endless}, "dependent": before, "moving": newlyDependent(dependent, before)})
		return
	}

	switch {
	case decrement <= smallDecrement:
		next["outcome"] = []float64{Found}
	case slow >= slowSteps:
		maps.Copy(next, Search{"outcome": {Endless}, "moving": Moving(move)})
	default:
		next["loss"] = []float64{loss} // the next sum is compared with the observed loss, not the predicted one
	}
}

// newlyDependent marks columns that depend on others now and did not before; nil if there are none.
func newlyDependent(now, before []float64) []float64 {
	marked := make([]float64, len(now))
	any := false
	for i := range now {
		if now[i] > before[i] {
			marked[i] = 1
			any = true
		}
	}
	if !any {
		return nil
	}
	return marked
}

// Moving marks with 1 the weights that take a large part in a step. Under separation, these are the ones that diverge.
func Moving(move []float64) []float64 {
	largest := 0.0
	marked := make([]float64, len(move))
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
