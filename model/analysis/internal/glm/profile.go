package glm

import (
	"math"
	"slices"
	"strconv"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/result"
	"consilium/model/cholesky"
	"consilium/model/table"
)

// Sums of products are written float64(a*b) + c. The conversion stops the compiler from emitting a fused multiply-add, which only some
// processors have and which rounds differently: all hospitals must compute the same bits.

// profile runs constrained Newton searches on one likelihood side by side: for the optimum, for the optimum with a linear
// combination of the weights fixed at 0, and for the 95 % profile likelihood limits of such a combination (Venzon, Moolgavkar 1988,
// Applied Statistics 37, 87).
type profile struct {
	derivatives func(weights []float64, rows *table.Table) fit.Derivatives
	targets     []profileTarget
	start       []float64
	minLoss     float64 // the loss at the optimum
	// penalty, if not nil, returns what is added to the loss and the gradient once the Hessian is known. It takes a sum of its own.
	penalty func(weights []float64, hessian *cholesky.Factors, rows *table.Table) []float64
}

// profileTarget is what a search looks for.
type profileTarget struct {
	combination []float64 // of the weights; nil: the unconstrained optimum
	side        float64   // lowerLimit, atZero or upperLimit
}

// A side is the direction from the optimum in which a confidence limit lies.
const (
	lowerLimit = -1
	atZero     = 0 // no limit: the optimum under the constraint that the combination is 0
	upperLimit = 1
)

const (
	halfCritical    = 3.841458820694124 / 2 // half of the 95 % point of χ² with one degree of freedom
	maxProfileSteps = 40
	smallStep       = 1e-12 // a search has converged when its step, in standard errors and squared, is this small
)

// searchAt returns the prefix of the state of search i.
func searchAt(i int) string { return keySearch + strconv.Itoa(i) }

// part returns what is known of a search.
func (p profile) part(state engine.State, i int) engine.State {
	own := state.Part(searchAt(i))
	if own[fit.KeyWeights] == nil {
		own[fit.KeyWeights] = p.start
	}
	return own
}

// Step advances all searches that have not ended.
func (p profile) Step(state engine.State) engine.Step {
	steps := make([]engine.Step, len(p.targets))
	for i, target := range p.targets {
		steps[i] = p.searchStep(target, p.part(state, i)).Under(searchAt(i))
	}
	return engine.Concat(steps...)
}

// searchStep advances one search. With a penalty, which depends on the summed Hessian, an iteration takes two sums.
func (p profile) searchStep(target profileTarget, own engine.State) engine.Step {
	k := len(p.start)
	switch {
	case own.Scalar(fit.KeyStatus) != fit.Searching:
		return engine.Step{}
	case own[keyUnpenalised] != nil:
		return p.penaltyStep(target, own)
	}

	return engine.Step{
		Len:   fit.DerivativesLength(k),
		Local: func(rows *table.Table) []float64 { return p.derivatives(own[fit.KeyWeights], rows).Bounded() },
		Apply: func(_ engine.State, sum []float64) (engine.State, error) {
			if p.penalty != nil {
				return own.With(keyUnpenalised, slices.Clone(sum)...), nil
			}
			return p.step(target, own, fit.DerivativesOf(sum, k)), nil
		},
	}
}

// penaltyStep adds the penalty to the stored derivatives, and completes the iteration.
func (p profile) penaltyStep(target profileTarget, own engine.State) engine.Step {
	k := len(p.start)
	return engine.Step{
		Len: 1 + k,
		Local: func(rows *table.Table) []float64 {
			return p.penalty(own[fit.KeyWeights], fit.Factorise(fit.DerivativesOf(own[keyUnpenalised], k).Hessian, k), rows)
		},
		Apply: func(_ engine.State, sum []float64) (engine.State, error) {
			d := fit.DerivativesOf(slices.Clone(own[keyUnpenalised]), k)
			d.Loss += sum[0]
			for j, x := range sum[1:] {
				d.Gradient[j] += x
			}

			next := p.step(target, own, d)
			delete(next, keyUnpenalised)
			return next, nil
		},
	}
}

// step takes the Newton step that meets the search's constraint in the quadratic approximation of the loss. If the last step made the
// loss worse, it is halved instead.
func (p profile) step(target profileTarget, own engine.State, d fit.Derivatives) engine.State {
	next := own.With(fit.KeySteps, own.Scalar(fit.KeySteps)+1)
	worse := own[fit.KeyLoss] != nil && d.Loss > own.Scalar(fit.KeyLoss)+1e-9
	switch {
	case target.side != atZero:
		// The loss has to rise towards a limit. Four times the intended rise is about twice the distance, and counts as overshooting.
		worse = d.Loss > p.minLoss+4*halfCritical
	case target.combination != nil && own.Scalar(fit.KeySteps) < 2:
		worse = false // the first step goes to where the combination is 0, which costs something
	}

	if next.Scalar(fit.KeySteps) >= maxProfileSteps {
		next[fit.KeyStatus] = []float64{fit.Unfinished}
	}
	if worse && own[fit.KeyPrevious] != nil {
		half := make([]float64, len(own[fit.KeyWeights]))
		for i, w := range own[fit.KeyWeights] {
			half[i] = (own[fit.KeyPrevious][i] + w) / 2
		}
		next[fit.KeyWeights] = half
		return next
	}

	// Forward changes to coordinates in which the Hessian is the identity. There the gradient is u, the combination c, and
	// the step λ·c − u with a Lagrange multiplier λ. It changes the combination by λ·‖c‖² − u·c, and the loss by (λ²·‖c‖² − ‖u‖²)/2.
	// The first is solved for a combination of 0, the second for a loss of minLoss + halfCritical.
	f := fit.Factorise(d.Hessian, len(d.Gradient))
	u := f.Forward(d.Gradient)
	lambda := 0.0
	c := make([]float64, len(d.Gradient))
	if target.combination != nil {
		c = f.Forward(target.combination)
		square := cholesky.Dot(c, c)
		if square == 0 { // a column that is the same in all patients
			next[fit.KeyStatus] = []float64{fit.Unfinished}
			return next
		}
		if target.side == atZero {
			lambda = (cholesky.Dot(u, c) - cholesky.Dot(target.combination, own[fit.KeyWeights])) / square
		} else if rise := 2*(halfCritical+p.minLoss-d.Loss) + cholesky.Dot(u, u); rise > 0 {
			lambda = target.side * math.Sqrt(rise/square)
		}
	}

	for i := range u {
		u[i] = float64(lambda*c[i]) - u[i]
	}

	weights := f.Solve(u)
	for i, w := range own[fit.KeyWeights] {
		weights[i] += w
	}

	dependent := make([]float64, len(weights))
	for _, j := range f.Dependent {
		dependent[j] = 1
	}

	next[fit.KeyPrevious] = own[fit.KeyWeights]
	next[fit.KeyWeights] = weights
	next[fit.KeyLoss] = []float64{d.Loss}
	next[fit.KeyHessian] = d.Hessian
	next[fit.KeyDependent] = dependent
	if cholesky.Dot(u, u) <= smallStep {
		next[fit.KeyStatus] = []float64{fit.Found}
	}
	return next
}

// reached returns the value of the combination at which search i has converged. It is undefined otherwise.
func (p profile) reached(state engine.State, i int) result.Number {
	own := state.Part(searchAt(i))
	if own.Scalar(fit.KeyStatus) != fit.Found {
		return engine.Undefined
	}
	return result.Number(cholesky.Dot(p.targets[i].combination, own[fit.KeyWeights]))
}
