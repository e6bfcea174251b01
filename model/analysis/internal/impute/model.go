package impute

import (
	"math"
	"math/rand/v2"

	"consilium/model/analysis/internal/design"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/num"
	"consilium/model/cholesky"
)

// Sums of products are written float64(a*b) + c. The conversion stops the compiler from emitting a fused multiply-add, which only some
// processors have and which rounds differently: all hospitals must compute the same bits.

// ImputationModel is the conditional model of one covariate given the main effects of all others: linear for a number, and
// multinomial logistic for a category.
//
// Proper imputation needs coefficients that vary between imputations as their posterior does. For that, each hospital gives each
// patient a random weight in each sum (the Bayesian bootstrap: Rubin 1981, Annals of Statistics 9, 130; Newton, Raftery 1994,
// Journal of the Royal Statistical Society B 56, 3). The weights also protect the incomplete cases, whose imputed values would
// otherwise be all that differs between the sums of two imputations.
type ImputationModel struct {
	target int
	levels []int // the observed levels of a category; nil for a number
	shares []float64
	others []predictor // the columns after the intercept
	before [][]float64 // this model's coefficients in the previous sweep, for each imputation
	step   int
	strata bool
	n      float64 // patients

	fittedIntercepts float64 // one, or with strata one for each hospital
}

// predictor is a column of the model: a number, or the indicator of a level less its share.
type predictor struct {
	covariate int          // its index
	level     int          // −1 for a number
	scale     design.Scale // centres the column
}

// Width returns the number of columns.
func (e *ImputationModel) Width() int { return 1 + len(e.others) }

// scores returns how many linear scores a patient has: one less than levels.
func (e *ImputationModel) scores() int { return max(1, len(e.levels)-1) }

// Length returns the length of the model's sum in one imputation.
func (e *ImputationModel) Length() int {
	if e.levels == nil {
		return cholesky.TriangleLength(e.Width() + 1)
	}
	n := e.scores() * e.Width()
	return n + cholesky.TriangleLength(n)
}

// coefficients returns the number of fitted values. For a linear model the last is the residual standard deviation.
func (e *ImputationModel) coefficients() int {
	if e.levels == nil {
		return e.Width() + 1
	}
	return e.scores() * e.Width()
}

// row returns a patient's columns.
func (e *ImputationModel) row(values [][]float64, i int, x []float64) {
	x[0] = 1
	for j, t := range e.others {
		v := values[t.covariate][i]
		if t.level >= 0 {
			v = num.Indicator(v == float64(t.level))
		}
		x[1+j] = t.scale.Standardise(v)
	}
}

// add returns this hospital's part for imputation k, with Bayesian bootstrap weights. For a number it is the cross-products of the
// columns and the target. For a category it is the gradient and Hessian of the multinomial loss at the previous sweep's coefficients.
// With strata the hospital profiles out its own intercepts.
func (e *ImputationModel) add(p *completedData, k int) []float64 {
	random := p.random("weigh", e.step, k)
	values := p.values[k]
	x := make([]float64, e.Width()+1)
	if e.levels == nil {
		sum := fit.NewDerivatives(len(x))
		for i := range p.rows {
			e.row(values, i, x)
			x[len(x)-1] = values[e.target][i]
			sum.AddOuter(random.ExpFloat64(), x)
		}
		if e.strata {
			sum.Eliminate(0)
		}
		return sum.Hessian
	}

	weights := make([]float64, p.rows)
	for i := range weights {
		weights[i] = random.ExpFloat64()
	}

	at := e.center()
	intercepts := make([]float64, e.scores())
	if e.strata {
		intercepts = e.intercepts(at, values, weights, nil)
	}

	// The Hessian is (diag(p) − ppᵀ) ⊗ xxᵀ for the levels' probabilities p: one builds its first term, and both its second.
	sum := fit.NewDerivatives(len(at))
	x = x[:e.Width()]
	probabilities := make([]float64, e.scores())
	both := make([]float64, len(at))
	one := make([]float64, len(at))
	for i, w := range weights {
		e.row(values, i, x)
		e.predict(at, intercepts, x, probabilities)
		for l, probability := range probabilities {
			clear(one)
			for j, v := range x {
				both[l*len(x)+j] = probability * v
				one[l*len(x)+j] = v
				sum.Gradient[l*len(x)+j] += w * (probability - num.Indicator(values[e.target][i] == float64(e.levels[1+l]))) * v
			}
			sum.AddOuter(w*probability, one)
		}
		sum.AddOuter(-w, both)
	}

	for l := range probabilities {
		if e.strata {
			sum.Eliminate(l * len(x))
		}
	}
	return append(sum.Gradient, sum.Hessian...)
}

// predict writes the probabilities of all levels but the first.
func (e *ImputationModel) predict(coefficients, intercepts, x, probabilities []float64) {
	largest := 0.
	for l := range probabilities {
		probabilities[l] = intercepts[l] + cholesky.Dot(coefficients[l*len(x):(l+1)*len(x)], x)
		largest = max(largest, probabilities[l])
	}

	all := math.Exp(-largest)
	for l, score := range probabilities {
		probabilities[l] = math.Exp(score - largest)
		all += probabilities[l]
	}

	for l := range probabilities {
		probabilities[l] /= all
	}
}

// solve and center write the shared state, so they use no operation whose rounding differs between processors.

const (
	// ridgePenalty keeps nearly collinear columns solvable, as in mice.
	ridgePenalty = 1e-5
	// priorPrecision is the precision of a normal distribution around 0 from which a category's coefficients come. With it they stay
	// finite where a variable determines some levels.
	priorPrecision = 0.04
	// longestStep bounds the step of a coefficient in one sweep.
	longestStep = 2
)

// solve computes the coefficients for one of the m tables.
func (e *ImputationModel) solve(sum []float64) []float64 {
	if e.levels != nil {
		return e.newton(sum)
	}

	k := e.Width()
	last := e.Width()
	products := make([]float64, 0, len(sum))
	withTarget := make([]float64, k)
	for i := range k {
		for j := i; j < k; j++ {
			x := sum[cholesky.Triangle(k+1, i, j)]
			if i == j && i > 0 {
				x += float64(x * ridgePenalty)
			}
			products = append(products, x)
		}
		withTarget[i] = sum[cholesky.Triangle(k+1, i, last)]
	}

	// ‖u‖² is the explained sum of squares and sum[0] the total weight, so meanSquare is the weighted mean squared residual.
	c := fit.Factorise(products, k)
	u := c.Forward(withTarget)
	meanSquare := max(0, sum[len(sum)-1]-cholesky.Dot(u, u)) / max(sum[0], 1)

	// Two corrections turn it into the residual variance, with the residual degrees of freedom, df. Least squares shrink the
	// residuals by df/n, and the random weights do so once more. A posterior draw of the variance has a mean that is df/(df−2)
	// times the estimate (Gelman and others, Bayesian Data Analysis, 3.2).
	df := max(3, e.n-e.fittedIntercepts-float64(k-1-len(c.Dependent)))
	return append(c.Solve(u), math.Sqrt(meanSquare*e.n/df*e.n/(df-2)))
}

// newton takes one step from the coefficients of the sweep before. They hardly move between sweeps, so one is enough.
func (e *ImputationModel) newton(sum []float64) []float64 {
	coefficients := e.center()
	gradient := append([]float64(nil), sum[:len(coefficients)]...)
	hessian := append([]float64(nil), sum[len(coefficients):]...)
	for i, w := range coefficients {
		precision := priorPrecision
		if i%e.Width() == 0 { // an intercept
			precision = ridgePenalty
		}
		gradient[i] += float64(precision * w)
		hessian[cholesky.Triangle(len(coefficients), i, i)] += precision
	}

	c := fit.Factorise(hessian, len(coefficients))
	move := c.Solve(c.Forward(gradient))
	longest := float64(longestStep)
	for _, m := range move {
		longest = max(longest, math.Abs(m))
	}

	for i, m := range move {
		coefficients[i] -= float64(m * (longestStep / longest))
	}
	return coefficients
}

// center returns the mean of the coefficients for all m tables in the sweep before. At first, it has only the shares of the
// levels.
func (e *ImputationModel) center() []float64 {
	at := make([]float64, e.coefficients())
	for _, one := range e.before {
		for i, x := range one {
			at[i] += x / float64(len(e.before))
		}
	}

	for l := range e.scores() {
		// With strata each hospital finds its own intercepts, and the common ones stay 0.
		if e.before == nil && !e.strata {
			at[l*e.Width()] = num.RoughLog(e.shares[1+l]) - num.RoughLog(e.shares[0])
		}
	}
	return at
}

// draw imputes the target's missing values in imputation k from a fitted model.
func (e *ImputationModel) draw(p *completedData, k int, fitted []float64) {
	random := p.random("fill", e.step, k)
	values := p.values[k]
	x := make([]float64, e.Width())
	intercepts := make([]float64, e.scores())
	if e.strata {
		weights := make([]float64, p.rows)
		for i := range weights {
			weights[i] = random.ExpFloat64()
		}
		intercepts = e.intercepts(fitted, values, weights, p.missingRows[e.target])
	}

	probabilities := make([]float64, e.scores())
	for _, i := range p.missingRows[e.target] {
		e.row(values, i, x)
		if e.levels == nil {
			values[e.target][i] = intercepts[0] + cholesky.Dot(fitted[:len(x)], x) + fitted[len(x)]*random.NormFloat64()
			continue
		}
		e.predict(fitted, intercepts, x, probabilities)
		values[e.target][i] = float64(e.levels[pick(random, probabilities)])
	}
}

// pick draws a level, given the probabilities of all levels but the first.
func pick(random *rand.Rand, probabilities []float64) int {
	at := random.Float64()
	for l, probability := range probabilities {
		if at -= probability; at < 0 {
			return 1 + l
		}
	}
	return 0
}

// intercepts computes this hospital's own intercepts, which never leave it. They make the weighted predictions add up to the weighted
// observed values. A hospital with fewer than MinRows observed values matches the average of all hospitals instead, which is 0 for a
// standardised number.
func (e *ImputationModel) intercepts(fitted []float64, values [][]float64, weights []float64, missingRows []int) []float64 {
	x := make([]float64, e.Width())
	found := make([]float64, e.scores())
	weights = append([]float64(nil), weights...)
	average := len(weights)-len(missingRows) < engine.MinRows
	if !average {
		for _, i := range missingRows {
			weights[i] = 0
		}
	}

	var all float64
	goal := make([]float64, len(found))
	for i, w := range weights {
		all += w
		for l := range goal {
			y := values[e.target][i]
			switch {
			case average && e.levels != nil:
				goal[l] += w * e.shares[1+l]
			case average:
			case e.levels == nil:
				goal[l] += w * y
			default:
				goal[l] += w * num.Indicator(y == float64(e.levels[1+l]))
			}
		}
	}

	if e.levels == nil {
		for i, w := range weights {
			e.row(values, i, x)
			goal[0] -= w * cholesky.Dot(fitted[:len(x)], x)
		}
		return []float64{goal[0] / all}
	}

	// For a category the intercepts are found by bounded Newton steps, with the diagonal of the Hessian.
	probabilities := make([]float64, len(found))
	for range 50 {
		slope := make([]float64, len(found))
		curvature := make([]float64, len(found))
		longest := 0.
		for i, w := range weights {
			e.row(values, i, x)
			e.predict(fitted, found, x, probabilities)
			for l, probability := range probabilities {
				slope[l] += w * probability
				curvature[l] += w * probability * (1 - probability)
			}
		}

		for l := range found {
			move := max(-2, min(2, (goal[l]-slope[l])/max(curvature[l], 1e-9)))
			found[l] += move
			longest = max(longest, math.Abs(move))
		}

		if longest < 1e-6 {
			break
		}
	}

	return found
}
