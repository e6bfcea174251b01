package mpc

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"consilium/model"
	"consilium/model/analysis/internal/design"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/result"
	"consilium/model/cholesky"
	"consilium/model/table"
)

// Sums of products are written float64(a*b) + c. The conversion stops the compiler from emitting a fused multiply-add, which only some
// processors have and which rounds differently: all hospitals must compute the same bits.

// StepwiseFit is a regression whose gradient and Hessian stay secret. Hospitals secret-share them, the Newton step is solved on the
// shares, and only the step is revealed. Before that, sums of rounded means and variances standardise the columns.
type StepwiseFit struct {
	fit.Model
	formula  *design.Design // before it was centred
	released bool           // the state is of release 0.2.0 or earlier, which centred nothing and scaled the outcome with its offset in it
}

// Limits of the search. Step lengths are on the scale of the standardised columns.
const (
	maxSharedSteps = 20
	maxStepsOfTwo  = 5    // between two hospitals, where each step reveals numbers that one can compare with its own
	roughStepTol   = 0.1  // after a longer step, the next may be solved with less precision
	lastStepTol    = 1e-3 // after a step this short, the next is the last
	convergenceTol = 1e-5 // a last step this short gives the variances at the optimum
)

// Step sums the means of the columns, and then their variances. Each hospital rounds its part first: a mean to a quarter of its
// standard deviation, and a variance to one of eight steps between powers of two.
func (r StepwiseFit) Step(state engine.State) engine.Step {
	switch {
	case state[keyMeans] == nil:
		return engine.Step{Len: 1 + len(r.spans()), Local: r.means, Apply: r.storeMeans}
	case state[keyVariances] == nil:
		return engine.Step{
			Len:   len(r.spans()),
			Local: func(rows *table.Table) []float64 { return r.variances(state, rows) },
			Apply: r.begin,
		}
	}
	return engine.Step{}
}

// AwaitsShares reports whether the next Newton step is to be solved on shares.
func (r StepwiseFit) AwaitsShares(state engine.State) bool {
	return state[keyVariances] != nil && IsSearching(state)
}

// IsSingular reports whether the search has ended with a Hessian that has no inverse.
func (r StepwiseFit) IsSingular(state engine.State) bool {
	return searchStateOf(state).singularity != nil
}

// Restart returns the state without the fit and the scales of its columns.
func (r StepwiseFit) Restart(state engine.State) engine.State {
	state = state.Join(fit.KeyModel, nil)
	for _, key := range []string{keyMeans, keyVariances, keyCentred} {
		delete(state, key)
	}
	return state
}

// StepsOfTwo returns the largest number of steps between two hospitals. A linear model reaches its optimum in one, and a second gives the
// variances and the goodness of fit there.
func (r StepwiseFit) StepsOfTwo() int {
	if r.Linear {
		return 2
	}
	return maxStepsOfTwo
}

// means returns the number of events, and the rounded mean of each column.
func (r StepwiseFit) means(rows *table.Table) []float64 {
	x := r.values(rows)
	part := make([]float64, 1+len(r.spans()))
	// The events give the common intercept of a logistic model its start. No other model needs them, so they are not revealed.
	if !r.Linear && !r.Design.ByHospital {
		part[0] = num.Sum(rows.Columns[r.Outcome.Name])
	}
	for j := range r.spans() {
		part[1+j] = roundedMean(x, j)
	}
	return part
}

// variances returns this hospital's share of each column's variance around the joint mean, rounded up to three bits.
func (r StepwiseFit) variances(state engine.State, rows *table.Table) []float64 {
	x := r.values(rows)
	part := make([]float64, len(r.spans()))
	for j := range part {
		for i := range x {
			d := x[i][j] - state[keyMeans][j]
			part[j] += d * d
		}
		part[j] = model.RoundedSpread(part[j] / state.Scalar(engine.KeyRows))
	}
	return part
}

// spans returns the ranges of the columns, followed in a linear model by the range of the outcome minus its offset. Scaled by that,
// the residuals and the gradient fit the fixed-point range of the shares.
func (r StepwiseFit) spans() []design.Span {
	spans := r.Model.Spans()
	if o := r.Design.Offset; o != nil && r.Linear && !r.released {
		spans[len(spans)-1].Half += (o.High - o.Low) / 2
	}

	return spans
}

// values returns the rows, with each range mapped to −1…1.
func (r StepwiseFit) values(rows *table.Table) [][]float64 {
	x := r.Design.Matrix(rows, len(r.Design.Columns))
	offsets := r.Design.Offsets(rows)
	spans := r.spans()
	for i, y := range rows.Columns[r.Outcome.Name] {
		if r.Linear {
			x[i] = append(x[i], y-offsets[i])
		}
		for j, s := range spans {
			x[i][j] = (x[i][j] - s.Middle) / s.Half
		}
	}
	return x
}

// roundedMean returns the mean of a column, rounded to a quarter of its standard deviation.
func roundedMean(x [][]float64, column int) float64 {
	if len(x) == 0 {
		return 0
	}

	var mean, square float64
	for i := range x {
		mean += x[i][column] / float64(len(x))
	}

	for i := range x {
		square += (x[i][column] - mean) * (x[i][column] - mean) / float64(len(x))
	}
	return model.RoundedMean(mean, square)
}

// storeMeans stores the first sum: the events, and the centre of each column.
func (r StepwiseFit) storeMeans(state engine.State, sum []float64) (engine.State, error) {
	// These are the two cases in which release 0.2.0 scaled differently. Result needs keyCentred to distinguish its states.
	if r.Linear && r.Design.Offset != nil || slices.ContainsFunc(r.Design.Factors, func(f design.Factor) bool { return f.Origin != 0 }) {
		state = state.With(keyCentred, 1)
	}

	// The sum is of the hospitals' own means, so the centre is their unweighted average.
	centers := slices.Clone(sum[1:])
	for j := range centers {
		centers[j] /= max(state.Scalar(engine.KeyStrata), 1)
	}
	state = state.With(fit.KeyEvents, sum[0]).With(keyMeans, centers...)
	if len(centers) > 0 {
		return state, nil
	}
	return r.begin(state, centers) // an intercept alone has no scales
}

// begin stores the variances, and starts the search.
func (r StepwiseFit) begin(state engine.State, sum []float64) (engine.State, error) {
	if slices.ContainsFunc(sum, func(x float64) bool { return x < 0 }) {
		return nil, engine.ErrBadSum
	}

	state = state.With(keyVariances, sum...)
	search := searchState{status: fit.Searching, weights: make([]float64, len(r.Names()))}
	if r.isOutcomeConstant(state) {
		search.status = fit.Diverged
	} else if !r.Design.ByHospital && !r.Linear {
		search.weights[0] = r.Start(state.Scalar(fit.KeyEvents)/state.Scalar(engine.KeyRows), 1)
	}
	return search.storeIn(state), nil
}

// isOutcomeConstant reports whether all patients are known to have the same outcome.
func (r StepwiseFit) isOutcomeConstant(state engine.State) bool {
	events := state.Scalar(fit.KeyEvents)
	return !r.Design.ByHospital && !r.Linear && (events == 0 || events == state.Scalar(engine.KeyRows))
}

// scaled returns the model standardised by the summed means and variances, which are on the scale −1…1 of each range.
func (r StepwiseFit) scaled(state engine.State) fit.ScaledModel {
	found := make([]design.Scale, len(r.spans()))
	for j, s := range r.spans() {
		found[j] = design.Scale{Center: s.Middle + float64(s.Half*state[keyMeans][j]), Spread: s.Half}
		if square := state[keyVariances][j]; square > 0 {
			found[j].Spread = s.Half * math.Sqrt(square)
		}
	}
	return r.Model.WithScales(found)
}

// varying returns the indices of the weights whose columns are not constant, and of the intercept.
func (r StepwiseFit) varying(state engine.State) (indices []int) {
	first := len(r.Names()) - len(r.Design.Columns)
	for i := range r.Names() {
		if i < first || state[keyVariances][i-first] > 0 {
			indices = append(indices, i)
		}
	}
	return indices
}

// traceScale returns the factor that keeps the Hessian's trace within maxTrace. A column's mean square is at most 1, and the curvature
// of a patient's loss at most ¼, or 1 in a linear model.
func (r StepwiseFit) traceScale(size int, maxTrace float64) float64 {
	curvature := 0.25
	if r.Linear {
		curvature = 1
	}
	return 0.99 * maxTrace / curvature / float64(size)
}

// isLastStep reports whether the coming step is expected to be the last.
func (r StepwiseFit) isLastStep(state engine.State) bool {
	search := searchStateOf(state)
	return search.steps > 0 && (r.Linear || search.lastMove <= lastStepTol) || search.steps == stepLimit(state)-1
}

// stepLimit is how many steps a fit may take.
func stepLimit(state engine.State) int {
	if engine.MinHospitals(state) == engine.BetweenTwo {
		return maxStepsOfTwo
	}
	return maxSharedSteps
}

// hasConverged reports whether the last step was so short that its standard errors hold at the optimum.
func hasConverged(state engine.State, moved float64) bool {
	// Two hospitals have only maxStepsOfTwo steps, so the looser tolerance suffices for them.
	return moved <= convergenceTol || engine.MinHospitals(state) == engine.BetweenTwo && moved <= lastStepTol
}

// Equations returns this hospital's input to the coming Newton step: its part of the mean gradient, and the Cholesky factor of its
// part of the mean Hessian, scaled so that the trace of the sum stays within maxTrace, the range of the fixed-point solver.
func (r StepwiseFit) Equations(state engine.State, rows *table.Table, maxTrace float64) Equations {
	search := searchStateOf(state)
	n := state.Scalar(engine.KeyRows)
	d := r.scaled(state).Derivatives(search.weights, rows)

	varying := r.varying(state)
	k := len(varying)
	e := Equations{
		Scale:    r.traceScale(k, maxTrace),
		Gradient: make([]float64, k),
		Last:     r.isLastStep(state),
	}
	e.Rough = !r.Linear && !e.Last && (search.steps == 0 || search.lastMove > roughStepTol)

	hessian := make([]float64, k*k)
	for i, p := range varying {
		e.Gradient[i] = d.Gradient[p] / n
		for j, q := range varying {
			hessian[i*k+j] = d.Hessian[cholesky.Triangle(len(d.Gradient), min(p, q), max(p, q))] / n * e.Scale
		}
	}

	for i := range k {
		e.Told += hessian[i*k+i] / e.Scale
	}

	e.Factor = choleskyFactor(hessian, k)
	if e.Last {
		e.Figures = r.localGoodnessOfFit(state, rows, d.Loss).values()
		e.Combinations = r.combinations(state, varying)
	}
	return e
}

// localGoodnessOfFit returns this hospital's part, given the summed loss of its patients.
func (r StepwiseFit) localGoodnessOfFit(state engine.State, rows *table.Table, loss float64) goodnessOfFit {
	n := state.Scalar(engine.KeyRows)
	g := goodnessOfFit{halfLoss: loss / n / 2, hasOutcome: r.Linear && !r.Design.ByHospital}
	if !g.hasOutcome {
		return g
	}

	_, outcomes, offsets := r.scaled(state).Matrix(rows, 0)
	for i, y := range outcomes {
		y -= offsets[i]
		g.outcomeMean += y / n
		g.halfSquare += y * y / n / 2
	}
	return g
}

// combinations returns the linear combinations of the varying weights that give the formula's coefficients, each divided by its own
// entry.
func (r StepwiseFit) combinations(state engine.State, varying []int) [][]float64 {
	all := r.scaled(state).Combinations(len(r.Names()))
	list := make([][]float64, len(varying))
	for i, p := range varying {
		for _, q := range varying {
			list[i] = append(list[i], all[p][q]/all[p][p])
		}
	}

	return list
}

// WithSolution takes the Newton step that was solved on shares, and decides whether the search has ended.
func (r StepwiseFit) WithSolution(state engine.State, s Solution, maxTrace float64) engine.State {
	// The Hessian was multiplied by scale, so the solved step and variances have to be multiplied by it, too.
	varying := r.varying(state)
	scale := r.traceScale(len(varying), maxTrace)
	moves := make([]float64, len(varying))
	for i, v := range s.Step {
		moves[i] = float64(scale * v)
	}

	search := searchStateOf(state)
	search.steps++
	search.lastMove = 0
	search.weights = slices.Clone(search.weights)
	for i, p := range varying {
		search.weights[p] -= moves[i]
		search.lastMove = max(search.lastMove, math.Abs(moves[i]))
	}

	switch {
	case slices.ContainsFunc(s.Without, func(x float64) bool { return x > 0 }):
		search.status = fit.Diverged
		search.singularity = s.Without
	case r.isLastStep(state) && (r.Linear || hasConverged(state, search.lastMove)):
		search.status = fit.Found
		search.figures = s.Figures
		search.variances = make([]float64, len(s.Variances))
		for i, v := range s.Variances {
			search.variances[i] = float64(v*scale) / state.Scalar(engine.KeyRows)
		}
	case search.steps >= stepLimit(state):
		search.status = fit.Unfinished
	}

	return search.storeIn(state)
}

// Result is the coefficients, and how well the model fits.
func (r StepwiseFit) Result(state engine.State) result.Answer {
	// Without keyCentred either an earlier release stored the state, or the design needed no centring and equals the formula's.
	if state[keyCentred] == nil {
		r.Design = r.formula
		r.released = true
	}

	state = r.withLosses(state)
	a := r.scaled(state).Answer(state, r.estimates(state))
	if r.released && r.Design.Offset != nil { // its null model lacked the offset
		for _, name := range []string{"r.squared", "adj.r.squared", "statistic", "p.value"} {
			delete(a.Glance, name)
		}
	}

	return a
}

// Reveals names what is known in the end.
func (r StepwiseFit) Reveals() string {
	return fmt.Sprintf("%s: %d numbers in each step. Their precision and how well the model fits, in the end.", fit.RevealsCoefficients,
		len(r.Names()))
}

// estimates returns the coefficients at the end of the search, or the reason why there are none.
func (r StepwiseFit) estimates(state engine.State) fit.Estimates {
	search := searchStateOf(state)
	names := r.Names()
	varying := r.varying(state)
	e := fit.Estimates{
		Names:     names,
		Terms:     r.Design.TermsOf(len(names)),
		Columns:   r.Design.FactorsOf(len(names)),
		Weights:   search.weights,
		Variance:  1,
		Missing:   make([]string, len(names)),
		Variances: make([]float64, len(names)),
		Cholesky:  &cholesky.Factors{Order: len(names)},
		Ratio:     r.Ratio,
	}

	var singular []string // the terms that make the Hessian singular
	for i, name := range names {
		at := slices.Index(varying, i)
		switch {
		case at < 0:
			e.Missing[i] = "it is the same in all patients"
			e.Cholesky.Dependent = append(e.Cholesky.Dependent, i)
		case search.variances != nil:
			e.Variances[i] = search.variances[at]
		case search.singularity != nil && search.singularity[at] > 0 && name != design.Intercept:
			singular = append(singular, e.Terms[i])
		}
	}

	terms := slices.Compact(singular)
	switch {
	case r.isOutcomeConstant(state):
		e.Refusal = "the outcome is the same in all patients"
	case search.status == fit.Diverged:
		follows := "of " + strings.Join(terms, ", ") + " one follows"
		if len(terms) == 1 {
			follows = terms[0] + " follows"
		}
		e.Refusal = fmt.Sprintf("there is no unique fit: %s from the others, or predicts some patients' outcomes perfectly; leave "+
			"it out%s", follows, r.Design.SingularityAdvice())
	case search.status == fit.Unfinished:
		e.Refusal = fmt.Sprintf("no optimum was found in %d steps", stepLimit(state))
	}

	return e
}

// withLosses adds the losses that the fit is described by: of the model, and of an intercept alone.
func (r StepwiseFit) withLosses(state engine.State) engine.State {
	figures := searchStateOf(state).figures
	if figures == nil {
		return state
	}
	g := goodnessOfFitOf(figures)
	n := state.Scalar(engine.KeyRows)

	// With a binary outcome the likelihood has no constant, and the saturated model no loss. A linear model uses neither.
	state = fit.Constants{}.StoreIn(state).With(keyModelLoss, 2*g.halfLoss*n)

	// The null loss is half the outcome's sum of squares around its mean, or the binomial loss at the overall rate. With strata, or
	// with an offset in a logistic model, it does not follow from what was revealed.
	events := state.Scalar(fit.KeyEvents)
	switch {
	case r.Design.ByHospital:
	case r.Linear:
		state = state.With(keyNullLoss, n*(g.halfSquare-g.outcomeMean*g.outcomeMean/2))
	case r.Design.Offset == nil:
		state = state.With(keyNullLoss, -events*math.Log(events/n)-(n-events)*math.Log(1-events/n))
	}

	return state
}
