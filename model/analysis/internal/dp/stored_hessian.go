package dp

import (
	"math"

	"consilium/model/analysis/internal/design"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/result"
	"consilium/model/cholesky"
)

// This file reads the noisy regressions of release 0.2.0, which stored a Hessian in place of the variances.

// IsOutdated reports whether release 0.2.0 began a regression. It stored scales, but not what it had spent on them.
func IsOutdated(state engine.State) bool { return state[keyScales] != nil && state[keySpent] == nil }

// legacyResult returns the answer from a state that version 0.2.0 stored. That version did not check convergence, so the answer
// carries a warning.
func (f Regression) legacyResult(state engine.State) result.Answer {
	s := f.scaledBy(state)
	n := math.Round(state.Scalar(engine.KeyRows))
	hessian := state[keyLegacyHessian]
	if !f.Linear {
		// The Hessian was summed before the last step. It is about proportional to p(1−p) of the average patient, whose log-odds are
		// the intercept, so the ratio of these curvatures carries it to the final weights.
		_, _, before := f.Row(state.Scalar(fit.KeyPrevious), 0, 0)
		_, _, after := f.Row(state[fit.KeyWeights][0], 0, 0)
		hessian = num.Multiple(after/before, hessian)
	}
	factors := cholesky.Factor(hessian, f.size(), 0, func(float64) float64 { return 0 })
	trace, _ := inverseNorms(factors)

	// hessianNoise is the standard deviation of the noise in the Hessian's entries, and noise that in the gradient's.
	hessianNoise := state.Scalar(keyLegacyNoise)
	noise := state.Scalar(keyNoise)

	a := result.Answer{
		Rows:   &result.Rows{Used: int(n), About: true},
		Glance: map[string]result.Number{"nobs": result.Number(n)},
		Note:   "Release 0.2.0 computed this fit without checking that it converged, so its intervals may be too narrow: ask again.",
	}
	for i, c := range s.Combinations(f.size()) {
		// With x = H⁻¹c, the coefficient's variance is dispersion·cᵀH⁻¹c + noise²·‖x‖², where cᵀH⁻¹c = ‖u‖². Inverting a noisy H
		// overstates both terms: to second order it adds blur²·(tr(H⁻¹)·‖x‖² + xᵀH⁻¹x) to cᵀH⁻¹c, which is the factor inflated, and
		// about three times that share to ‖x‖².
		u := factors.Forward(c)
		x := factors.Solve(u)
		v := factors.Forward(x)
		square := cholesky.Dot(x, x)
		inflated := 1 + hessianNoise*hessianNoise*(trace*square+cholesky.Dot(v, v))/cholesky.Dot(u, u)
		variance := state.Scalar(keyLegacyVariance)*cholesky.Dot(u, u)/inflated + noise*noise*square/(inflated*inflated*inflated)

		estimate := cholesky.Dot(c, state[fit.KeyWeights])
		if i == 0 {
			estimate += s.Unit.Center
		}
		a.Terms = append(a.Terms, fit.NewTerm(f.Names()[i], f.Ratio, estimate, math.Sqrt(variance), 0))
	}
	a.Model = f.Design.FittedModel(design.ScaleOf[f.Ratio], f.Outcome, a.Terms)
	return a
}
