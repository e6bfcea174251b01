package analysis

import (
	"math"

	"consilium/model/cholesky"
)

// releasedShare is the most that release 0.2.0 spent on a noisy regression before its last sum. A fit that it began starts again
// with the rest of the budget.
const releasedShare = 0.12

// releasedResult returns the answer from a state that release 0.2.0 stored. That release did not check convergence, so the answer
// carries a warning.
func (f noisyFit) releasedResult(state State) Answer {
	s, n := f.scaledBy(state), math.Round(state.scalar("rows"))
	hessian := state["last"]
	if !f.linear {
		_, _, before := f.Row(state.scalar("from"), 0, 0)
		_, _, after := f.Row(state["weights"][0], 0, 0)
		hessian = scaledVector(after/before, hessian)
	}
	factors := cholesky.Factor(hessian, f.size(), 0, func(float64) float64 { return 0 })
	trace, _ := inverseNorms(factors)
	blur, noise := state.scalar("blur"), state.scalar("noise")

	a := Answer{
		Rows:   &Rows{Used: int(n), About: true},
		Glance: map[string]Number{"nobs": Number(n)},
		Note:   "Release 0.2.0 computed this fit without checking that it converged, so its intervals may be too narrow: ask again.",
	}
	for i, c := range s.combinations(f.size()) {
		u := factors.Forward(c)
		x := factors.Solve(u)
		along, square := factors.Forward(x), cholesky.Dot(x, x)
		inflated := 1 + blur*blur*(trace*square+cholesky.Dot(along, along))/cholesky.Dot(u, u)
		variance := state.scalar("variance")*cholesky.Dot(u, u)/inflated + noise*noise*square/(inflated*inflated*inflated)

		estimate := cholesky.Dot(c, state["weights"])
		if i == 0 {
			estimate += s.unit.center
		}
		a.Terms = append(a.Terms, newTerm(f.names()[i], f.ratio, estimate, math.Sqrt(variance), 0))
	}
	a.Model = f.design.fittedModel(scaleOf[f.ratio], f.outcome, a.Terms)
	return a
}
