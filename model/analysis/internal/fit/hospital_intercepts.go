package fit

import (
	"math"
	"slices"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/num"
	"consilium/model/cholesky"
	"consilium/model/table"
)

// withinHospital returns the profile likelihood in which each hospital has its own intercept, which never leaves it
// (Barndorff-Nielsen, Cox 1994, Inference and Asymptotics, 3.4). The Hessian is XᵀWX − ccᵀ/ΣW with c = XᵀW1, so coefficients and
// standard errors equal those of a model with the hospital as a factor.
func (s ScaledModel) withinHospital(weights []float64, rows *table.Table) Derivatives {
	x, outcomes, offsets := s.Matrix(rows, len(weights))
	return s.profiledIntercept(weights, x, outcomes, offsets, engine.WeightsOf(rows))
}

// profiledIntercept returns one hospital's derivatives with respect to the slopes, at the best intercept for these slopes. counts are
// the patients' weights.
func (f Model) profiledIntercept(weights []float64, x [][]float64, outcomes, offsets, counts []float64) Derivatives {
	if len(x) == 0 {
		return NewDerivatives(len(weights))
	}

	scores := make([]float64, len(x))
	for i := range x {
		scores[i] = cholesky.Dot(weights, x[i])
	}

	intercept := f.bestIntercept(scores, outcomes, offsets, counts)
	curvature := make([]float64, len(x))
	sums := num.InBlocks(len(x), func(from, to int) []float64 {
		d := NewDerivatives(len(weights))
		total := 0.0 // ΣW
		c := make([]float64, len(weights))
		for i := from; i < to; i++ {
			loss, first, second := f.WeightedRow(intercept+scores[i], outcomes[i], offsets[i], counts[i])
			d.Loss += loss
			d.Extra.LackOfFit += pearson(first, second)
			curvature[i] = second
			total += second
			for j, v := range x[i] {
				d.Gradient[j] += first * v
				c[j] += second * v
			}
		}

		return slices.Concat([]float64{total}, c, d.Values())
	})

	total := sums[0]
	c := sums[1 : 1+len(weights)]
	d := DerivativesOf(sums[1+len(weights):], len(weights))
	if total == 0 {
		return d
	}

	// XᵀWX − ccᵀ/ΣW is the weighted sum of squares of the columns around their weighted means c/ΣW, which a second pass adds up.
	d.Hessian = num.InBlocks(len(x), func(from, to int) []float64 {
		part := NewDerivatives(len(weights))
		centred := make([]float64, len(weights))
		for i := from; i < to; i++ {
			for j, v := range x[i] {
				centred[j] = v - c[j]/total
			}
			part.AddOuter(curvature[i], centred)
		}
		return part.Hessian
	})

	return d
}

// bestIntercept minimises the loss of these patients over the intercept, by Newton's method with a bounded step. If all have the same
// outcome, the intercept diverges until the loss and its derivatives vanish: such a hospital does not influence the other weights.
func (f Model) bestIntercept(scores, outcomes, offsets, counts []float64) float64 {
	intercept := 0.0
	for range 500 {
		sums := num.InBlocks(len(scores), func(from, to int) []float64 {
			var slope, curvature float64
			for i := from; i < to; i++ {
				_, first, second := f.WeightedRow(intercept+scores[i], outcomes[i], offsets[i], counts[i])
				slope += first
				curvature += second
			}
			return []float64{slope, curvature}
		})

		slope := sums[0]
		curvature := sums[1]
		if curvature == 0 {
			break
		}

		move := max(-2, min(2, slope/curvature))
		intercept -= move
		if math.Abs(move) < 1e-14 {
			break
		}
	}

	return intercept
}
