package dp

import (
	"fmt"
	"math"
	"slices"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/result"
	"consilium/model/cholesky"
)

// This file estimates how much wider each confidence interval is than that of an exact fit. The noise is only one cause. The patients of a
// rare level have long rows, so the Mallows weights can take nine tenths of what the sums know about that level.

// addWidening gives each term its factor, and returns a sentence on the largest. noiseless has the variances of an exact fit, or is nil.
func addWidening(terms []result.Term, noiseless []float64) string {
	if len(noiseless) != len(terms) {
		return "It widens the intervals, and those of rare levels several times."
	}

	factors := make([]float64, len(terms))
	for i := range terms {
		factors[i] = float64(terms[i].StdError) / math.Sqrt(noiseless[i])
		terms[i].More = &result.Figures{result.Widening: result.Number(factors[i])}
	}
	worst := slices.Max(factors)
	return fmt.Sprintf("It widens each interval by a factor of its own, and most that of %s, to about %.2f times that of an exact fit.",
		terms[max(0, slices.Index(factors, worst))].Term, worst)
}

// unweighted returns about the Hessian that the patients would have without Mallows weights.
//
// A level's indicator is aᵀz for a whitened row z. Its patients therefore have the weighted information m = aᵀHa, and the mean row Ha/m.
// That row's weight w is taken for all of them, so they have lost (1/w − 1)·m in its direction.
func (f Regression) unweighted(state engine.State, hessian []float64) []float64 {
	k := f.size()
	whitening := f.factor(state[keyWhitening])
	whole := slices.Clone(hessian)

	for _, indicator := range f.indicators(state) {
		a := whitening.Forward(product(state[keyWhitening], indicator))
		information := quadratic(hessian, a)
		if !(information > 0) {
			continue
		}
		row := num.Multiple(1/information, product(hessian, a))

		// Around their mean, the rows vary by about 1 in each direction but those of the intercept and the level.
		lost := max(0, (cholesky.Dot(row, row)+float64(k-2))/state.Scalar(keyRowBound)-1) * information
		for i := range k {
			for j := i; j < k; j++ {
				whole[cholesky.Triangle(k, i, j)] += float64(lost * row[i] * row[j])
			}
		}
	}
	return whole
}

// indicators returns, as combinations of the standardised columns, the indicator of each level and of each reference level. A number that
// is 0 or 1 counts as a category.
func (f Regression) indicators(state engine.State) (all [][]float64) {
	references := map[int][]float64{} // by factor
	for j, scale := range f.scaledBy(state).Columns {
		c := f.Design.Columns[j]
		factor := f.Design.Factors[c.Factors[0]]
		isFlag := len(c.Factors) == 1 && factor.Low == 0 && factor.High == 1 && factor.Variable.Step == 1
		if !c.IsLevel() && !isFlag {
			continue
		}

		indicator := make([]float64, f.size())
		indicator[0], indicator[1+j] = scale.Center, scale.Spread
		all = append(all, indicator)
		if len(c.Factors) > 1 {
			continue
		}

		reference := references[c.Factors[0]]
		if reference == nil {
			reference = make([]float64, f.size())
			reference[0] = 1
			references[c.Factors[0]] = reference
			all = append(all, reference)
		}
		copy(reference, num.Subtract(reference, indicator))
	}
	return all
}

// product returns Ax for the upper triangle of a symmetric matrix A.
func product(upper, x []float64) []float64 {
	y := make([]float64, len(x))
	for i := range x {
		for j, v := range x {
			y[i] += float64(upper[cholesky.Triangle(len(x), min(i, j), max(i, j))] * v)
		}
	}
	return y
}
