package describe

import (
	"math"

	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/result"
)

// hypergeometric is Fisher's noncentral hypergeometric distribution: that of the first cell of a 2×2 table, given the margins and an
// odds ratio (Fisher 1935, Journal of the Royal Statistical Society 98, 39).
type hypergeometric struct {
	least float64   // the first cell is least, least+1, …
	logs  []float64 // log probabilities for an odds ratio of 1, up to a constant
}

func newHypergeometric(n []float64) hypergeometric {
	row := n[0] + n[1]
	column := n[0] + n[2]
	all := n[0] + n[1] + n[2] + n[3]
	c := hypergeometric{least: max(0, row+column-all)}
	for x := c.least; x <= min(row, column); x++ {
		c.logs = append(c.logs, -logFactorial(x)-logFactorial(row-x)-logFactorial(column-x)-logFactorial(all-row-column+x))
	}
	return c
}

func logFactorial(x float64) float64 { l, _ := math.Lgamma(x + 1); return l }

// probabilities returns the distribution for a given log odds ratio.
func (c hypergeometric) probabilities(logRatio float64) []float64 {
	p := make([]float64, len(c.logs))
	largest := math.Inf(-1)
	sum := 0.0
	if math.IsInf(logRatio, -1) {
		p[0] = 1
		return p
	}

	for i, l := range c.logs {
		p[i] = l + logRatio*float64(i)
		largest = max(largest, p[i])
	}

	for i := range p {
		p[i] = math.Exp(p[i] - largest)
		sum += p[i]
	}

	for i := range p {
		p[i] /= sum
	}
	return p
}

// solveOddsRatio finds the odds ratio at which a monotone function is 0. Like R, it looks for it between 0 and 1, or for its inverse
// there.
func solveOddsRatio(f func(logRatio float64) float64) float64 {
	one := f(0)
	switch least := f(math.Inf(-1)); {
	case one == 0:
		return 1
	case one > 0 != (least > 0):
		return num.Brent(func(t float64) float64 { return f(math.Log(t)) }, 0, 1)
	}
	// The root is above 1. Its inverse is sought from the machine epsilon on, since an infinite ratio has no probabilities.
	return 1 / num.Brent(func(t float64) float64 { return f(-math.Log(t)) }, 0x1p-52, 1)
}

// fisher returns Fisher's exact test of a 2×2 table, with the conditional maximum likelihood estimate of the odds ratio and its exact
// confidence interval, as R's fisher.test does. The estimate makes the first cell's expectation equal to its count.
func fisher(n []float64) *result.OddsRatio {
	c := newHypergeometric(n)
	at := int(n[0] - c.least)

	// The two-sided p value sums the tables that are no more probable than the observed one, with R's tolerance for rounding.
	p := c.probabilities(0)
	sum := 0.0
	for _, q := range p {
		if q <= p[at]*(1+1e-7) {
			sum += q
		}
	}

	last := len(p) - 1
	estimate := 0.0
	low := 0.0
	high := math.Inf(1)
	// At either end of the first cell's range the estimate, and the limit on that side, is 0 or infinite.
	switch at {
	case 0:
	case last:
		estimate = math.Inf(1)
	default:
		estimate = solveOddsRatio(func(l float64) float64 {
			mean := 0.0
			for i, q := range c.probabilities(l) {
				mean += float64(i) * q
			}
			return mean - float64(at)
		})
	}

	if at > 0 {
		low = solveOddsRatio(func(l float64) float64 { return num.Sum(c.probabilities(l)[at:]) - 0.025 })
	}
	if at < last {
		high = solveOddsRatio(func(l float64) float64 { return 0.025 - num.Sum(c.probabilities(l)[:at+1]) })
	}

	return &result.OddsRatio{
		Estimate: result.Number(estimate),
		Conf:     []result.Number{result.Number(low), result.Number(high)},
		PValue:   result.Number(min(sum, 1)),
	}
}
