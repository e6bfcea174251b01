package adaptive

import (
	"math"
	"slices"

	"consilium/model/cholesky"
)

// meanResidual sums the residuals of a number, with far wider bounds than the gradients have. Those pull a long-tailed outcome's
// predictions from its mean towards its median.
func (f Fit) meanResidual() Sum {
	reach := math.Sqrt(f.Patients()) / 3 // in spreads; the noise of the mean then falls as its standard error does
	outcome := f.numbers[len(f.numbers)-1]

	vector := func(row, v []float64) {
		v[0] = clip(outcome.standardise(row, math.Inf(1))-cholesky.Dot(f.weights, f.design(row)), reach) / reach
		v[1] = countWeight
	}

	learn := func(next *Fit, r revealed) {
		if total := r.values[0]; math.Abs(total) > 2*r.noise {
			next.weights = slices.Clone(f.weights)
			next.weights[0] += reach * total / max(r.values[1]/countWeight, 10*r.noise)
		}
	}
	return Sum{Length: 2, bound: math.Sqrt(1 + countWeight*countWeight), vector: vector, learn: learn}
}
