package analysis

import (
	"errors"
	"fmt"
	"math"

	"consilium/model/cholesky"
	"consilium/model/table"
)

// noisyFit estimates the coefficients of lm(…) or glm(…, binomial) under differential privacy, from these noisy sums:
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
type noisyFit struct{ linearPredictor }

// Shares of a question's budget. The last sum of derivatives takes all that is left.
const (
	countShare     = 0.01
	scalesShare    = 0.02
	momentsShare   = 0.05
	histogramShare = 0.05
)

// Reasons for a refusal, as they are stored under "refused". The first two are also those of release 0.2.0.
const (
	tooFewPatients = iota + 1
	hessianHidden
	notConverged
	outliersClipped
	intervalsUseless
	tooFewEvents
)

func newNoisyFit(r regression) (mechanism, error) {
	switch {
	case r.ratio == poisson.ratio:
		return nil, errors.New("glm(…, poisson) has no answer with noise: nobody can bound what one patient adds to it")
	case r.sandwich != nil || r.weighted:
		return nil, errors.New("weights, robust = TRUE and cluster have no answer with noise: leave them out")
	case r.design.byHospital:
		return nil, errors.New("strata(hospital) has no answer with noise: leave it out")
	case r.design.offset != nil:
		return nil, errors.New("offset(…) has no answer with noise: leave it out")
	}
	return noisyFit{r.linearPredictor}, nil
}

// size returns the number of coefficients.
func (f noisyFit) size() int { return 1 + len(f.design.columns) }

// fitStage is one of the sums of a noisyFit, with the function that updates the state from its noisy values.
type fitStage struct {
	sum   func(State) *boundedSum
	learn func(state State, values []float64, sd float64) State
}

// stage returns the next stage, or nil when the fit has ended.
func (f noisyFit) stage(state State) *fitStage {
	switch {
	case state["refused"] != nil || state["variances"] != nil || state["last"] != nil:
		return nil
	case state["count"] == nil:
		return &fitStage{f.countSum, f.learnCount}
	case state["scaled"] == nil:
		return &fitStage{f.scalesSum, f.learnScales}
	case state["whitening"] == nil:
		return &fitStage{f.momentsSum, f.learnMoments}
	case !f.linear:
		return &fitStage{f.logisticSum, f.learnLogistic}
	case state["clip"] == nil:
		return &fitStage{f.histogramSum, f.learnClip}
	}
	return &fitStage{f.linearSum, f.learnLinear}
}

func (f noisyFit) sum(state State) *boundedSum {
	if stage := f.stage(state); stage != nil {
		return stage.sum(state)
	}
	return nil
}

func (f noisyFit) learn(state State, values []float64, sd float64) State {
	stage := f.stage(state)
	spent := spentShare(state) + stage.sum(state).share
	return stage.learn(state, values, sd).with("spent", spent)
}

// spentShare returns the share of the question's budget that its sums have used so far.
func spentShare(state State) float64 {
	if state["spent"] == nil && state["scales"] != nil {
		return releasedShare
	}
	return state.scalar("spent")
}

// lastSum returns the final sum of derivatives, which is the longest.
func (f noisyFit) lastSum(state State) *boundedSum {
	if f.linear {
		return f.linearSum(state)
	}
	return f.logisticSum(state)
}

// countSum counts the patients without and with the event. In a linear model the second count is 0.
func (f noisyFit) countSum(State) *boundedSum {
	return &boundedSum{length: 2, share: countShare, sensitivity: 1, each: func(rows *table.Table, add func([]float64)) {
		vector := make([]float64, 2)
		for _, y := range rows.Columns[f.outcome.Name] {
			addOneHot(add, vector, int(indicator(!f.linear && y == 1)))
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
func (f noisyFit) learnCount(state State, counts []float64, sd float64) State {
	unitNoise := sd * math.Sqrt(countShare) // of a sum with sensitivity 1 that takes the whole budget
	n, rate, information := counts[0], 0.0, counts[0]
	if !f.linear {
		n = max(1, counts[0]+counts[1])
		rate = min(1, max(0, counts[1]/n))
		information = n * rate * (1 - rate)
	}
	state = state.with("count", n).with("rate", rate).with("unit noise", unitNoise)

	switch {
	case n < f.minPatients(unitNoise):
		return state.with("refused", tooFewPatients)
	case !f.linear && information < f.minInformation(unitNoise):
		return state.with("refused", tooFewEvents)
	}

	affordable := information / 20 / max(1, unitNoise*unitNoise)
	if f.linear {
		affordable /= usualClip * usualClip
	}
	k := float64(f.size())
	return state.with("row bound", min(maxRowBound*k, max(minRowBound*k, affordable)))
}

// minInformation returns the smallest n·p·(1−p) for which a logistic regression is attempted. Its first term keeps the noise in
// the Hessian small, and its second the Wald intervals accurate.
func (f noisyFit) minInformation(unitNoise float64) float64 {
	k := float64(f.size())
	return float64(3*unitNoise*k*math.Sqrt(k)) + float64(6*k)
}

// minPatients returns the number of patients below which the question is refused, whatever their values are.
func (f noisyFit) minPatients(unitNoise float64) float64 {
	if !f.linear {
		return 4 * f.minInformation(unitNoise)
	}
	k := float64(f.size())
	return float64(unitNoise*max(100, 30*k*math.Sqrt(k))) + float64(25*k)
}

// eachRow calls do with each patient's whitened row, its Mallows weight, and the outcome. The outcome of a linear model is
// standardised. Before the second moments are known, rows are only standardised.
func (f noisyFit) eachRow(state State, rows *table.Table, do func(x []float64, weight, outcome float64)) {
	columns, outcomes, _ := f.scaledBy(state).matrix(rows, len(f.design.columns))
	bound, row := state.scalar("row bound"), make([]float64, f.size())
	var whitening *cholesky.Factors
	if state["whitening"] != nil {
		whitening = f.factor(state["whitening"])
	}

	row[0] = 1
	for i := range columns {
		copy(row[1:], columns[i])
		x := row
		if whitening != nil {
			x = whitening.Forward(row)
		}
		do(x, min(1, bound/cholesky.Dot(x, x)), outcomes[i])
	}
}

// result returns the coefficients on the variables' own scales, or the reason for the refusal.
func (f noisyFit) result(state State) Answer {
	if state["refused"] != nil {
		return Answer{Refused: f.refusal(state)}
	}
	if state["variances"] == nil {
		return f.releasedResult(state)
	}

	s, n := f.scaledBy(state), math.Round(state.scalar("count"))
	a := Answer{Rows: &Rows{Used: int(n), About: true}, Glance: map[string]Number{"nobs": Number(n)}}
	names, wider := f.names(), 0.0
	for i, c := range f.contrasts(state) {
		estimate := cholesky.Dot(c, state["weights"])
		if i == 0 {
			estimate += s.unit.center
		}
		sampling, variance := state["sampling"][i], state["variances"][i]
		wider += math.Sqrt(variance/sampling) - 1
		a.Terms = append(a.Terms, newTerm(names[i], f.ratio, estimate, math.Sqrt(variance), 0))
		a.Terms[i].Factors = f.design.factorsOf(len(names))[i]
	}

	a.Note = fmt.Sprintf("It makes the intervals %.0f %% wider. Patients with extreme values count less, so where the model fits them "+
		"badly, the estimates differ from those without noise.", 100*wider/float64(f.size()))
	a.Model = f.design.fittedModel(scaleOf[f.ratio], f.outcome, a.Terms)
	return a
}

// contrasts returns for each coefficient the linear combination of the whitened weights that gives it.
func (f noisyFit) contrasts(state State) [][]float64 {
	all, whitening := f.scaledBy(state).combinations(f.size()), f.factor(state["whitening"])
	for i, c := range all {
		all[i] = whitening.Forward(c)
	}
	return all
}

func (f noisyFit) refusal(state State) string {
	const advice = "leave out variables, ask fewer questions in the study, or allow a larger epsilon"
	unitNoise := state.scalar("unit noise")

	switch state.scalar("refused") {
	case tooFewPatients:
		if unitNoise == 0 {
			return tooNoisy
		}
		return fmt.Sprintf("too few patients for noise of this strength: %d coefficients need at least about %d; %s", f.size(),
			roundCount(f.minPatients(unitNoise)), advice)
	case tooFewEvents:
		return fmt.Sprintf("too few events for noise of this strength: %d coefficients need at least about %d patients with each "+
			"outcome; %s", f.size(), roundCount(f.minInformation(unitNoise)), advice)
	case notConverged:
		return "the fit did not converge within the privacy budget, as happens when a variable nearly determines the outcome; " + advice
	case outliersClipped:
		return fmt.Sprintf("%s has extreme values that would bias a fit with noise: analyse its logarithm, or cap it in the dictionary",
			f.outcome.Name)
	case intervalsUseless:
		return fmt.Sprintf("noise would make a confidence interval more than %d times as wide; %s", maxWidening, advice)
	}
	return "no unique fit can be seen through the noise: a level is rare or has few events, or a variable nearly follows from " +
		"others; " + advice
}

// roundCount rounds a number of patients to two digits.
func roundCount(n float64) int { return Rows{Used: int(n), About: true}.Told() }

// factor factors a symmetric matrix of the model's order. It has dependent columns unless the matrix is positive definite.
func (f noisyFit) factor(upper []float64) *cholesky.Factors {
	return cholesky.Factor(upper, f.size(), 0, func(float64) float64 { return 1e-9 })
}

// norm returns a Euclidean length with the same bits on every processor.
func norm(values ...float64) float64 { return math.Sqrt(cholesky.Dot(values, values)) }

func scaledVector(factor float64, x []float64) []float64 { return appendMultiple(nil, factor, x) }

func appendMultiple(vector []float64, factor float64, x []float64) []float64 {
	for _, v := range x {
		vector = append(vector, factor*v)
	}
	return vector
}

// appendOuter appends the upper triangle of factor·xxᵀ. Entries off the diagonal are multiplied by √2, so that the length of
// what is appended is the Frobenius norm factor·‖x‖², and no sensitivity is wasted.
func appendOuter(vector []float64, factor float64, x []float64) []float64 {
	for i, v := range x {
		vector = append(vector, factor*v*v)
		vector = appendMultiple(vector, math.Sqrt2*factor*v, x[i+1:])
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
