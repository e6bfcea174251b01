package dp

import (
	"errors"
	"math"

	"consilium/model/analysis/internal/design"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/glm"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/result"
	"consilium/model/cholesky"
	"consilium/model/table"
)

// Sums of products are written float64(a*b) + c. The conversion stops the compiler from emitting a fused multiply-add, which only some
// processors have and which rounds differently: all hospitals must compute the same bits.

// Regression estimates the coefficients of lm(…) or glm(…, binomial) under differential privacy, from these noisy sums:
//
//  1. The number of patients and events. If they are too few for the columns and the budget, the question is refused here.
//  2. Means and standard deviations of the columns, repeated where a declared range is much too wide.
//  3. Second moments, which whiten the columns and give starting values.
//  4. For a linear model, a histogram of the residuals, which sets the bound at which they are clipped.
//  5. Gradient and Hessian: once for a linear model, and for a logistic model until Newton's method is near the optimum.
//
// Which sum comes next, and its share of the budget, depend only on what was revealed, and the shares add up to at most 1. Such
// adaptive composition keeps the bound (Feldman, Zrnic 2021, Individual privacy accounting via a Rényi filter).
//
// A patient's contribution is bounded by a Mallows weight, which depends on the covariates alone, so estimates are consistent if
// the model is right (Carroll, Pederson 1993, Journal of the Royal Statistical Society B 55, 693).
type Regression struct{ fit.Model }

// Shares of a question's budget. The last sum of derivatives takes all that is left.
const (
	CountShare     = 0.01
	scalesShare    = 0.02
	momentsShare   = 0.05
	histogramShare = 0.05
)

func newNoisyFit(r glm.Regression) (Mechanism, error) {
	switch {
	case r.Ratio == fit.Poisson.Ratio:
		return nil, errors.New("glm(…, poisson) is not supported with differential privacy: one patient's contribution is unbounded")
	case r.Sandwich != nil || r.Weighted:
		return nil, errors.New("weights, robust = TRUE and cluster are not supported with differential privacy: ask without [privacy]")
	case r.Design.ByHospital:
		return nil, errors.New("strata(hospital) is not supported with differential privacy: ask without [privacy]")
	case r.Design.Offset != nil:
		return nil, errors.New("offset(…) is not supported with differential privacy: ask without [privacy]")
	}
	return Regression{r.Model}, nil
}

// size returns the number of coefficients.
func (f Regression) size() int { return 1 + len(f.Design.Columns) }

// fitStage is one of the sums of a Regression, with the function that updates the state from its noisy values.
type fitStage struct {
	sum   func(engine.State) *BoundedSum
	learn func(state engine.State, values []float64, sd float64) engine.State
}

// stage returns the next stage, or nil when the fit has ended.
func (f Regression) stage(state engine.State) *fitStage {
	switch {
	case state[keyRefused] != nil || state[keyVariances] != nil || state[keyLegacyHessian] != nil:
		return nil
	case state[keyCount] == nil:
		return &fitStage{f.countSum, f.learnCount}
	case state[keyScaled] == nil:
		return &fitStage{f.scalesSum, f.learnScales}
	case state[keyWhitening] == nil:
		return &fitStage{f.momentsSum, f.learnMoments}
	case !f.Linear:
		return &fitStage{f.logisticSum, f.learnLogistic}
	case state[keyClip] == nil:
		return &fitStage{f.histogramSum, f.learnClip}
	}
	return &fitStage{f.linearSum, f.learnLinear}
}

func (f Regression) Sum(state engine.State) *BoundedSum {
	if stage := f.stage(state); stage != nil {
		return stage.sum(state)
	}
	return nil
}

func (f Regression) Learn(state engine.State, values []float64, sd float64) engine.State {
	stage := f.stage(state)
	spent := state.Scalar(keySpent) + stage.sum(state).Share
	return stage.learn(state, values, sd).With(keySpent, spent)
}

// LastSum returns the final sum of derivatives, which is the longest.
func (f Regression) LastSum(state engine.State) *BoundedSum {
	if f.Linear {
		return f.linearSum(state)
	}
	return f.logisticSum(state)
}

// countSum counts the patients without and with the event. In a linear model the second count is 0.
func (f Regression) countSum(engine.State) *BoundedSum {
	return &BoundedSum{Length: 2, Share: CountShare, Sensitivity: 1, Each: func(rows *table.Table, add func([]float64)) {
		vector := make([]float64, 2)
		for _, y := range rows.Columns[f.Outcome.Name] {
			addOneHot(add, vector, int(num.Indicator(!f.Linear && y == 1)))
		}
	}}
}

// Bounds on the squared length of a whitened row beyond which it is down-weighted, in multiples of the average.
const (
	minRowBound = 1.1
	maxRowBound = 6
)

// learnCount refuses a sample that is too small. Otherwise it chooses the bound on rows: as wide as possible, which brings the
// fit close to the unweighted one, while the noise adds at most a twentieth to the variance.
func (f Regression) learnCount(state engine.State, counts []float64, sd float64) engine.State {
	unitNoise := sd * math.Sqrt(CountShare) // of a sum with sensitivity 1 that takes the whole budget
	n := counts[0]
	rate := 0.0
	information := counts[0]
	if !f.Linear {
		n = max(1, counts[0]+counts[1])
		rate = min(1, max(0, counts[1]/n))
		information = n * rate * (1 - rate)
	}
	state = state.With(keyCount, n).With(keyRate, rate).With(keyUnitNoise, unitNoise)

	switch {
	case n < f.MinPatients(unitNoise):
		return state.With(keyRefused, tooFewPatients)
	case !f.Linear && information < f.minInformation(unitNoise):
		return state.With(keyRefused, tooFewEvents)
	}

	// With the bound B, each entry of the gradient has the noise variance B·unitNoise², beside a sampling variance of about
	// information. A linear model's residuals, of up to usualClip, multiply the noise. A whitened row has the mean squared length k.
	affordable := information / 20 / max(1, unitNoise*unitNoise)
	if f.Linear {
		affordable /= usualClip * usualClip
	}
	k := float64(f.size())
	return state.With(keyRowBound, min(maxRowBound*k, max(minRowBound*k, affordable)))
}

// minInformation returns the smallest n·p·(1−p) for which a logistic regression is attempted. Its first term keeps the noise in
// the Hessian small, and its second the Wald intervals accurate.
func (f Regression) minInformation(unitNoise float64) float64 {
	k := float64(f.size())
	return float64(3*unitNoise*k*math.Sqrt(k)) + float64(6*k)
}

// MinPatients returns the number of patients below which the question is refused, whatever their values are.
func (f Regression) MinPatients(unitNoise float64) float64 {
	if !f.Linear {
		// p·(1−p) is at most ¼.
		return 4 * f.minInformation(unitNoise)
	}
	k := float64(f.size())
	return float64(unitNoise*max(100, 30*k*math.Sqrt(k))) + float64(25*k)
}

// eachRow calls do with each patient's whitened row, its Mallows weight, and the outcome. The outcome of a linear model is
// standardised. Before the second moments are known, rows are only standardised.
func (f Regression) eachRow(state engine.State, rows *table.Table, do func(x []float64, weight, outcome float64)) {
	columns, outcomes, _ := f.scaledBy(state).Matrix(rows, len(f.Design.Columns))
	bound := state.Scalar(keyRowBound)
	row := make([]float64, f.size())
	var whitening *cholesky.Factors
	if state[keyWhitening] != nil {
		whitening = f.factor(state[keyWhitening])
	}

	row[0] = 1
	for i := range columns {
		copy(row[1:], columns[i])
		x := row
		if whitening != nil {
			x = whitening.Forward(row)
		}

		// The weight keeps weight·‖x‖² within the bound, from which the sensitivity of each sum follows.
		do(x, min(1, bound/cholesky.Dot(x, x)), outcomes[i])
	}
}

// Result returns the coefficients on the variables' own scales, or the reason for the refusal.
func (f Regression) Result(state engine.State) result.Answer {
	if state[keyRefused] != nil {
		return result.Answer{Refused: f.refusal(state)}
	}
	if state[keyVariances] == nil { // version 0.2.0 of the software finished this fit
		return f.legacyResult(state)
	}

	s := f.scaledBy(state)
	n := math.Round(state.Scalar(keyCount))
	a := result.Answer{Rows: &result.Rows{Used: int(n), About: true}, Glance: map[string]result.Number{"nobs": result.Number(n)}}
	names := f.Names()
	for i, c := range f.contrasts(state) {
		estimate := cholesky.Dot(c, state[fit.KeyWeights])
		if i == 0 {
			estimate += s.Unit.Center
		}
		variance := state[keyVariances][i]
		a.Terms = append(a.Terms, fit.NewTerm(names[i], f.Ratio, estimate, math.Sqrt(variance), 0))
		a.Terms[i].Factors = f.Design.FactorsOf(len(names))[i]
	}

	a.Note = addWidening(a.Terms, state[keyNoiseless]) + " Patients with extreme values count less, so where the model fits them badly, the estimates " +
		"differ from those without noise."
	a.Model = f.Design.FittedModel(design.ScaleOf[f.Ratio], f.Outcome, a.Terms)
	return a
}

// contrasts returns for each coefficient the linear combination of the whitened weights that gives it.
func (f Regression) contrasts(state engine.State) [][]float64 {
	all := f.scaledBy(state).Combinations(f.size())
	whitening := f.factor(state[keyWhitening])
	for i, c := range all {
		all[i] = whitening.Forward(c)
	}
	return all
}

func (Regression) Reveals() string {
	return fit.RevealsCoefficients + ", and the totals in each step that lead there. The average and spread of each item."
}

// RoundCount rounds a number of patients to two digits.
func RoundCount(n float64) int { return result.Rows{Used: int(n), About: true}.Told() }

// factor factors a symmetric matrix of the model's order. It has dependent columns unless the matrix is positive definite.
func (f Regression) factor(upper []float64) *cholesky.Factors {
	return cholesky.Factor(upper, f.size(), 0, func(float64) float64 { return 1e-9 })
}

// norm returns a Euclidean length with the same bits on every processor.
func norm(values ...float64) float64 { return math.Sqrt(cholesky.Dot(values, values)) }

// appendOuter appends the upper triangle of factor·xxᵀ. Entries off the diagonal are multiplied by √2, so that the length of
// what is appended is the Frobenius norm factor·‖x‖², and no sensitivity is wasted.
func appendOuter(vector []float64, factor float64, x []float64) []float64 {
	for i, v := range x {
		vector = append(vector, factor*v*v)
		vector = num.AppendMultiple(vector, math.Sqrt2*factor*v, x[i+1:])
	}
	return vector
}

// symmetric returns the upper triangle of the matrix whose terms appendOuter wrote, each multiplied by scale.
func symmetric(values []float64, k int, scale float64) []float64 {
	upper := make([]float64, cholesky.TriangleLength(k))
	for i := range upper {
		upper[i] = values[i] / (scale * math.Sqrt2)
	}
	for i := range k {
		at := cholesky.Triangle(k, i, i)
		upper[at] = values[at] / scale
	}
	return upper
}

// quadratic returns xᵀAx for the upper triangle of a symmetric matrix A.
func quadratic(upper, x []float64) (sum float64) {
	for i, v := range x {
		row := upper[cholesky.Triangle(len(x), i, i):]
		sum += float64(v * (float64(row[0]*v) + float64(2*cholesky.Dot(x[i+1:], row[1:]))))
	}
	return sum
}

// inverseNorms returns the trace and the Frobenius norm of a factored matrix's inverse.
func inverseNorms(c *cholesky.Factors) (trace, frobenius float64) {
	for i := range c.Order {
		unit := make([]float64, c.Order)
		unit[i] = 1
		column := c.Solve(c.Forward(unit))
		trace += column[i]
		frobenius += cholesky.Dot(column, column)
	}
	return trace, math.Sqrt(frobenius)
}
