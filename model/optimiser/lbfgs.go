package optimiser

import (
	"math"
	"slices"
)

// This file minimises a loss by limited-memory BFGS, from one gradient in each round and without the value of the loss.
//
// Call [LBFGS.Observe] with the gradient at the current weights, and [LBFGS.Propose] for the next weights.
//
// The direction is that of Nocedal (1980), by the two-loop recursion, and the pairs are damped as in Powell (1978). Both are in Nocedal
// and Wright, Numerical Optimization, 2nd edition, sections 7.2 and 18.3. What replaces their line search is this project's. Each round
// tries one step from the base, which is the last point that lowered the loss. The trapezoidal rule estimates the change of the loss
// from the gradients at both ends, so hospitals sum nothing that gradient descent would not need. A step that has raised the loss still
// yields a pair, and the next one is at most half as long.
//
// Sums of products are written float64(a*b) + c, which rules out a fused multiply-add: all hospitals must compute the same bits.
//
// The package lies outside nnet because the node cleans the state of a stopped training.

// Lengths of a step, in the Euclidean norm. They suit weights of standardised inputs.
const (
	maxStep = 1.0
	minStep = 1e-6 // a shorter one settles the search, long before rounding could repeat a point
)

// Every hospital saves the pairs in each round, so a large model keeps fewer.
const (
	maxPairs       = 10
	minPairs       = 3
	maxPairNumbers = 1_000_000 // in all pairs, unless minPairs need more
)

const (
	damping       = 0.2   // the least share of the expected curvature that a pair keeps
	minCurvature  = 1e-20 // of a pair, since the recursion divides by it
	settlingSteps = 10    // whose changes of the loss decide whether the search has settled
	lastShare     = 0.1   // see [LBFGS.Conclude]
)

// LBFGS is a minimisation in progress. The zero value has seen no gradient. Its methods never modify a vector, so it can share them
// with the state that it was loaded from.
type LBFGS struct {
	base     []float64
	gradient []float64 // at the base
	pairs    []pair    // the oldest first
	radius   float64   // that bounds the next step
	share    float64   // of the quasi-Newton step that was last proposed
	changes  []float64 // absolute changes of the loss in the latest steps
}

// pair is a step s and the change y of the gradient along it.
type pair struct{ s, y []float64 }

// Observe takes the gradient at the weights that were last proposed, or at the first ones. It returns the estimated change of the loss
// from the base to these weights, which become the base unless the loss has risen.
func (s *LBFGS) Observe(weights, gradient []float64) (change float64) {
	if s.base == nil {
		*s = LBFGS{base: weights, gradient: gradient, radius: maxStep}
		return 0
	}

	step := subtract(weights, s.base)
	change = float64((dot(step, s.gradient) + dot(step, gradient)) / 2)
	s.changes = appendBounded(s.changes, math.Abs(change), settlingSteps)
	s.addPair(step, subtract(gradient, s.gradient))

	if change > 0 {
		s.radius = norm(step) / 2
		return change
	}

	s.base = weights
	s.gradient = gradient
	s.radius = min(maxStep, 2*s.radius)
	return change
}

// Rebase replaces Observe if the loss itself has changed since the base. It keeps the curvature, and takes no pair from the jump.
func (s *LBFGS) Rebase(weights, gradient []float64) {
	s.base = weights
	s.gradient = gradient
	s.radius = maxStep
}

// addPair remembers the curvature along a step. Where a loss is not convex, damping keeps the approximate Hessian B positive definite.
func (s *LBFGS) addPair(step, y []float64) {
	// The step was −share·B⁻¹·gradient, which gives B·step without B.
	expectedY := scale(-s.share, s.gradient)
	expected := dot(step, expectedY)
	if found := dot(step, y); found < damping*expected {
		theta := (1 - damping) * expected / (expected - found)
		y = addScaled(expectedY, theta, subtract(y, expectedY))
	}

	if dot(step, y) > minCurvature {
		affordable := maxPairNumbers / (2 * len(step))
		s.pairs = appendBounded(s.pairs, pair{step, y}, min(max(minPairs, affordable), maxPairs))
	}
}

// Propose returns the next weights: the quasi-Newton step from the base, shortened to the radius, but no shorter than least.
func (s *LBFGS) Propose(least float64) []float64 {
	direction := s.solve()
	s.share = 1
	if length := norm(direction); length > 0 {
		s.share = max(min(length, s.radius), least) / length
	}
	return addScaled(s.base, -s.share, direction)
}

// Conclude is Propose for the last step. No gradient will show whether that step has lowered the loss, so it is much shorter.
func (s *LBFGS) Conclude() []float64 {
	return addScaled(s.base, lastShare, subtract(s.Propose(0), s.base))
}

// HasSettled reports whether the latest steps together have changed the loss by no more than a tolerance, or the next would be tiny.
func (s *LBFGS) HasSettled(tolerance float64) bool {
	var total float64
	for _, change := range s.changes {
		total += change
	}

	isFlat := len(s.changes) == settlingSteps && total <= tolerance
	return isFlat || min(norm(s.solve()), s.radius) < minStep
}

// solve returns B⁻¹·gradient by the two-loop recursion. Without pairs, B is the identity.
func (s *LBFGS) solve() []float64 {
	q := s.gradient
	if len(s.pairs) == 0 {
		return q
	}

	alphas := make([]float64, len(s.pairs))
	for i, p := range slices.Backward(s.pairs) {
		alphas[i] = dot(p.s, q) / dot(p.s, p.y)
		q = addScaled(q, -alphas[i], p.y)
	}

	latest := s.pairs[len(s.pairs)-1]
	q = scale(dot(latest.s, latest.y)/dot(latest.y, latest.y), q)

	for i, p := range s.pairs {
		beta := dot(p.y, q) / dot(p.s, p.y)
		q = addScaled(q, alphas[i]-beta, p.s)
	}
	return q
}

// appendBounded returns a copy of a list with one more item, and without the oldest if it would exceed a length.
func appendBounded[T any](list []T, item T, length int) []T {
	list = append(slices.Clone(list), item)
	return list[max(0, len(list)-length):]
}
