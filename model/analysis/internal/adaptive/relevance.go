package adaptive

import (
	"math"
	"slices"

	"consilium/model"
	"consilium/model/analysis/internal/num"
	"consilium/model/cholesky"
)

// This file has the two sums that give each feature its width. A narrow feature takes little of a patient's clipped norm, which lowers the
// noise of all others, and the penalty weighs more on it.

const (
	minSquaredWidth = 0.06
	// fullRelevance is the number of standard errors at which a feature gets the width 1, unless none has as many.
	fullRelevance = 8
)

// firstResiduals returns a function that gives a row's residuals under the constant model, with a norm of at most 1.
func (f Fit) firstResiduals() func(row []float64) []float64 {
	means := f.means(f.constantScores())
	unit := 1 / f.family().firstBound
	return func(row []float64) []float64 { return shorten(num.Multiple(unit, f.residuals(means, row)), 1) }
}

// squaredError returns the variance of a noisy sum of those residuals times an unrelated feature of some variance.
func (f Fit) squaredError(variance float64, r revealed) float64 {
	return square(r.noise) + float64(r.patients*f.family().firstVariance*variance)
}

// measureRelevance sums each feature times the constant model's residuals.
func (f Fit) measureRelevance() Sum {
	variances := f.variances()
	residuals := f.firstResiduals()
	vector := func(row, v []float64) { outer(v, f.straight(row), residuals(row)) }

	learn := func(next *Fit, r revealed) {
		next.relevance = nil
		for j, products := range slices.Collect(slices.Chunk(r.values, f.outputs())) {
			next.relevance = append(next.relevance, cholesky.Dot(products, products)/float64(f.outputs())/f.squaredError(variances[j], r))
		}

		// An unrelated feature has a relevance of 1 on average.
		full := min(fullRelevance*fullRelevance, max(slices.Max(next.relevance)-1, 0)+1e-9)
		next.widths = nil
		for _, relevance := range next.relevance {
			excess := min(1, max(relevance-1, 0)/full)
			next.widths = append(next.widths, math.Sqrt(minSquaredWidth+float64((1-minSquaredWidth)*excess)))
		}
	}
	return Sum{Length: f.Features() * f.outputs(), bound: math.Sqrt(num.Sum(variances)), vector: vector, learn: learn}
}

const (
	leaders            = 3
	minLeaderRelevance = 3 * 3
	minCorrelation     = 0.4
	// clippedMoment is about the mean square of a standardised value that is clipped to ±1, and its covariance with the value itself.
	clippedMoment = 0.6
)

// findPartners sums each feature times the most relevant ones. A feature that goes with one of those can matter without being relevant
// alone, as a height does beside a weight, so it gets its correlation as its width.
func (f Fit) findPartners() Sum {
	variances := f.variances()
	leading := model.Descending(f.relevance)[:min(leaders, f.Features())]

	vector := func(row, v []float64) {
		x := f.straight(row)
		clipped := make([]float64, len(leading))
		for i, j := range leading {
			clipped[i] = clip(x[j]/math.Sqrt(variances[j]), 1)
		}
		outer(v, x, clipped)
	}

	learn := func(next *Fit, r revealed) {
		next.widths = slices.Clone(f.widths)
		for at, product := range r.values {
			j, leader := at/len(leading), leading[at%len(leading)]
			correlation := (math.Abs(product) - float64(2*r.noise)) / (clippedMoment * r.patients * math.Sqrt(variances[j]))
			if f.relevance[leader] > minLeaderRelevance && correlation > minCorrelation {
				next.widths[j] = max(next.widths[j], min(correlation, 1))
			}
		}
		if f.Curves > 0 && f.candidates() == nil {
			next.Number = f.first(momentsStage)
		}
	}

	bound := math.Sqrt(clippedMoment * float64(len(leading)) * num.Sum(variances))
	return Sum{Length: f.Features() * len(leading), bound: bound, vector: vector, learn: learn}
}
