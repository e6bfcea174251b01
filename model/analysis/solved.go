package analysis

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"consilium/model"
	"consilium/model/cholesky"
	"consilium/model/table"
)

// stepwiseFit is a regression whose coefficients alone open. It is not answered from sums: hospitals put
// their derivatives on shares, the step is computed there, and only the step opens. Before that, sums of rounded
// numbers tell where the columns are and how far they spread, so that the steps are those of columns of one size.
type stepwiseFit struct {
	linearPredictor
	formula  *design // before it was centred
	released bool    // the state is of release 0.2.0 or earlier, which centred nothing and scaled the outcome with its offset in it
}

// Numbers that opened steps are judged by, in columns of one size.
const (
	maxSharedSteps = 20   // steps
	maxStepsOfTwo  = 5    // steps between two hospitals: each opens numbers that one of them can compare with its own
	roughStepTol   = 0.1  // a step behind one so long may be rough
	lastStepTol    = 1e-3 // the step behind one so short is the last
	convergenceTol = 1e-5 // of the last step: variances are those at the optimum
)

// Step sums the means of the columns, and then their variances. Each hospital rounds its part first: a mean to a quarter of its
// standard deviation, and a variance to one of eight steps between powers of two.
func (r stepwiseFit) Step(state State) Step {
	switch {
	case state["centers"] == nil:
		return Step{Len: 1 + len(r.spans()), Local: r.means, Apply: r.storeMeans}
	case state["spreads"] == nil:
		return Step{Len: len(r.spans()), Local: func(rows *table.Table) []float64 { return r.variances(state, rows) }, Apply: r.begin}
	}
	return Step{}
}

// awaitsShares reports whether the next Newton step is to be solved on shares.
func (r stepwiseFit) awaitsShares(state State) bool {
	return state["spreads"] != nil && isSearching(state)
}

// stepsOfTwo returns the largest number of steps between two hospitals.
func (r stepwiseFit) stepsOfTwo() int {
	if r.linear {
		return 2
	}
	return maxStepsOfTwo
}

// means returns the number of events, and the rounded mean of each column.
func (r stepwiseFit) means(rows *table.Table) []float64 {
	x, part := r.values(rows), make([]float64, 1+len(r.spans()))
	if !r.linear && !r.design.byHospital {
		part[0] = sumOf(rows.Columns[r.outcome.Name])
	}
	for j := range r.spans() {
		part[1+j] = roundedMean(x, j)
	}
	return part
}

func (r stepwiseFit) variances(state State, rows *table.Table) []float64 {
	x, part := r.values(rows), make([]float64, len(r.spans()))
	for j := range part {
		for i := range x {
			d := x[i][j] - state["centers"][j]
			part[j] += d * d
		}
		part[j] = model.RoundedSpread(part[j] / state.scalar("rows"))
	}
	return part
}

// spans are those of the columns. In a linear model that of the outcome less its offset follows: scaled by its spread, the
// residuals and the gradient fit the range of the shares.
func (r stepwiseFit) spans() []span {
	spans := r.linearPredictor.spans()
	if o := r.design.offset; o != nil && r.linear && !r.released {
		spans[len(spans)-1].half += (o.high - o.low) / 2
	}

	return spans
}

// values are those of the spans, with their ranges as −1…1.
func (r stepwiseFit) values(rows *table.Table) [][]float64 {
	x, offsets, spans := r.design.matrix(rows, len(r.design.columns)), r.design.offsets(rows), r.spans()
	for i, y := range rows.Columns[r.outcome.Name] {
		if r.linear {
			x[i] = append(x[i], y-offsets[i])
		}
		for j, s := range spans {
			x[i][j] = (x[i][j] - s.middle) / s.half
		}
	}
	return x
}

// roundedMean is the mean of a column, rounded to a quarter of its spread.
func roundedMean(x [][]float64, column int) float64 {
	if len(x) == 0 {
		return 0
	}
	mean, square := 0.0, 0.0
	for i := range x {
		mean += x[i][column] / float64(len(x))
	}
	for i := range x {
		square += (x[i][column] - mean) * (x[i][column] - mean) / float64(len(x))
	}
	return model.RoundedMean(mean, square)
}

func (r stepwiseFit) storeMeans(state State, sum []float64) (State, error) {
	if r.linear && r.design.offset != nil || slices.ContainsFunc(r.design.factors, func(f factor) bool { return f.origin != 0 }) {
		state = state.with("centred", 1)
	}

	centers := slices.Clone(sum[1:])
	for j := range centers {
		centers[j] /= max(state.scalar("strata"), 1)
	}
	if state = state.with("events", sum[0]).with("centers", centers...); len(centers) > 0 {
		return state, nil
	}
	return r.begin(state, centers) // an intercept alone has no scales
}

// begin stores the variances, and starts the search.
func (r stepwiseFit) begin(state State, sum []float64) (State, error) {
	if slices.ContainsFunc(sum, func(x float64) bool { return x < 0 }) {
		return nil, errBadSum
	}
	state = state.with("spreads", sum...)
	own := State{"weights": make([]float64, len(r.names()))}
	if r.isOutcomeConstant(state) {
		own["outcome"] = []float64{diverged}
	} else if !r.design.byHospital && !r.linear {
		own["weights"][0] = r.Start(state.scalar("events")/state.scalar("rows"), 1)
	}
	return state.join("model", own), nil
}

// isOutcomeConstant tells whether all patients are known to have one outcome.
func (r stepwiseFit) isOutcomeConstant(state State) bool {
	events := state.scalar("events")
	return !r.design.byHospital && !r.linear && (events == 0 || events == state.scalar("rows"))
}

// scaled has the scales that these sums say.
func (r stepwiseFit) scaled(state State) scaledModel {
	found := make([]scale, len(r.spans()))
	for j, s := range r.spans() {
		found[j] = scale{s.middle + float64(s.half*state["centers"][j]), s.half}
		if square := state["spreads"][j]; square > 0 {
			found[j].spread = s.half * math.Sqrt(square)
		}
	}
	return r.linearPredictor.withScales(found)
}

// varying are the places of weights whose columns are not the same in all patients.
func (r stepwiseFit) varying(state State) (places []int) {
	first := len(r.names()) - len(r.design.columns)
	for i := range r.names() {
		if i < first || state["spreads"][i-first] > 0 {
			places = append(places, i)
		}
	}
	return places
}

// traceScale makes the trace of the second derivatives fit: a column's mean square is at most 1, and the
// second derivative of a patient's loss ¼, or 1 in a linear model.
func (r stepwiseFit) traceScale(size int, room float64) float64 {
	curvature := 0.25
	if r.linear {
		curvature = 1
	}
	return 0.99 * room / curvature / float64(size)
}

// isLastStep tells whether the coming step is the last, as far as one can know.
func (r stepwiseFit) isLastStep(state State) bool {
	own := state.part("model")
	return own["moved"] != nil && (r.linear || own.scalar("moved") <= lastStepTol) || own.scalar("steps") == float64(stepLimit(state)-1)
}

// stepLimit is how many steps a fit may take.
func stepLimit(state State) int {
	if minHospitals(state) == betweenTwo {
		return maxStepsOfTwo
	}
	return maxSharedSteps
}

// hasConverged tells whether the last step was so short that the errors are those at the optimum.
func hasConverged(state State, moved float64) bool {
	return moved <= convergenceTol || minHospitals(state) == betweenTwo && moved <= lastStepTol
}

func (r stepwiseFit) equations(state State, rows *table.Table, room float64) stepInput {
	own, places, n := state.part("model"), r.varying(state), state.scalar("rows")
	d := r.scaled(state).derivatives(own["weights"], rows)
	k := len(places)
	e := stepInput{
		Scale:    r.traceScale(k, room),
		Gradient: make([]float64, k),
		Last:     r.isLastStep(state),
	}
	e.Rough = !r.linear && !e.Last && (own["moved"] == nil || own.scalar("moved") > roughStepTol)
	second := make([]float64, k*k)
	for i, p := range places {
		e.Gradient[i] = d.gradient[p] / n
		for j, q := range places {
			second[i*k+j] = d.hessian[cholesky.Triangle(len(d.gradient), min(p, q), max(p, q))] / n * e.Scale
		}
	}
	for i := range k {
		e.Told += second[i*k+i] / e.Scale
	}
	e.Factor = choleskyFactor(second, k)
	if e.Last {
		e.Figures = r.figures(state, rows, d.loss)
		e.Combinations = r.combinations(state, places)
	}
	return e
}

// choleskyFactor is L of a positive semi-definite L·Lᵀ, row by row. What is added to the diagonal is more than
// rounding can take off it, and far less than shares can tell (Higham 2002, Accuracy and Stability of
// Numerical Algorithms, 10.1).
func choleskyFactor(h []float64, k int) []float64 {
	l := make([]float64, 0, k*(k+1)/2)
	row := func(i int) []float64 { return l[i*(i+1)/2:] }
	for i := range k {
		for j := range i + 1 {
			v := h[i*k+j]
			for m := range j {
				v -= row(i)[m] * row(j)[m]
			}
			if i == j {
				l = append(l, math.Sqrt(max(v, 0)+1e-12))
			} else {
				l = append(l, v/row(j)[j])
			}
		}
	}
	return l
}

// figures are half the mean loss; in a linear model also the outcome's mean and half its mean square.
func (r stepwiseFit) figures(state State, rows *table.Table, loss float64) []float64 {
	n := state.scalar("rows")
	figures := []float64{loss / n / 2}
	if r.linear && !r.design.byHospital {
		_, outcomes, offsets := r.scaled(state).matrix(rows, 0)
		figures = append(figures, 0, 0)
		for i, y := range outcomes {
			y -= offsets[i]
			figures[1] += y / n
			figures[2] += y * y / n / 2
		}
	}
	return figures
}

// combinations are those of the varying weights that make the formula's coefficients, each divided by the factor of its own weight.
func (r stepwiseFit) combinations(state State, places []int) [][]float64 {
	all := r.scaled(state).combinations(len(r.names()))
	list := make([][]float64, len(places))
	for i, p := range places {
		for _, q := range places {
			list[i] = append(list[i], all[p][q]/all[p][p])
		}
	}

	return list
}

// withSolution takes the step.
func (r stepwiseFit) withSolution(state State, s stepOutput, room float64) State {
	own, places := state.part("model"), r.varying(state)
	shrink, weights, moved, moves := r.traceScale(len(places), room), slices.Clone(own["weights"]), 0.0, make([]float64, len(places))
	for i, v := range s.Step {
		moves[i] = float64(shrink * v)
	}
	for i, p := range places {
		weights[p] -= moves[i]
		moved = max(moved, math.Abs(moves[i]))
	}
	next := own.with("weights", weights...).with("moved", moved).with("steps", own.scalar("steps")+1)
	without := slices.ContainsFunc(s.Without, func(x float64) bool { return x > 0 })
	switch {
	case without:
		next = next.with("outcome", diverged).with("without", s.Without...)
	case r.isLastStep(state) && (r.linear || hasConverged(state, moved)):
		variances := make([]float64, len(s.Variances))
		for i, v := range s.Variances {
			variances[i] = float64(v*shrink) / state.scalar("rows")
		}
		next = next.with("outcome", found).with("variances", variances...).with("figures", s.Figures...)
	case next.scalar("steps") >= float64(stepLimit(state)):
		next = next.with("outcome", unfinished)
	}
	return state.join("model", next)
}

// Result is the coefficients, and how well the model fits.
func (r stepwiseFit) Result(state State) Answer {
	if state["centred"] == nil {
		r.design, r.released = r.formula, true
	}

	state = r.withLosses(state)
	a := r.scaled(state).answer(state, r.estimates(state))
	if r.released && r.design.offset != nil { // its null model lacked the offset
		for _, name := range []string{"r.squared", "adj.r.squared", "statistic", "p.value"} {
			delete(a.Glance, name)
		}
	}

	return a
}

// Reveals names what is known in the end.
func (r stepwiseFit) Reveals() string {
	return fmt.Sprintf("%s: %d numbers in each step. Their precision and how well the model fits, in the end.", revealsCoefficients, len(r.names()))
}

// estimates are those at the end of the search.
func (r stepwiseFit) estimates(state State) estimates {
	own, names, places := state.part("model"), r.names(), r.varying(state)
	e := estimates{
		names:     names,
		terms:     r.design.termsOf(len(names)),
		columns:   r.design.factorsOf(len(names)),
		weights:   own["weights"],
		variance:  1,
		missing:   make([]string, len(names)),
		variances: make([]float64, len(names)),
		cholesky:  &cholesky.Factors{Order: len(names)},
		ratio:     r.ratio,
	}
	for i, name := range names {
		at := slices.Index(places, i)
		switch {
		case at < 0:
			e.missing[i] = "it is the same in all patients"
			e.cholesky.Dependent = append(e.cholesky.Dependent, i)
		case own["variances"] != nil:
			e.variances[i] = own["variances"][at]
		case own["without"] != nil && own["without"][at] > 0 && name != intercept:
			e.terms = append(e.terms, e.terms[i])
		}
	}
	switch terms := slices.Compact(e.terms[len(names):]); {
	case r.isOutcomeConstant(state):
		e.refusal = "the outcome is the same in all patients"
	case own.scalar("outcome") == diverged:
		follows := "of " + strings.Join(terms, ", ") + " one follows"
		if len(terms) == 1 {
			follows = terms[0] + " follows"
		}
		e.refusal = fmt.Sprintf("there is no unique fit: %s from the others, or tells some patients' outcomes with certainty; leave "+
			"it out%s", follows, r.design.singularityAdvice())
	case own.scalar("outcome") == unfinished:
		e.refusal = fmt.Sprintf("no optimum was found in %d steps", stepLimit(state))
	}
	return e
}

// withLosses adds the losses that the fit is described by: of the model, and of an intercept alone.
func (r stepwiseFit) withLosses(state State) State {
	n, figures := state.scalar("rows"), state.part("model")["figures"]
	if figures == nil {
		return state
	}
	state = state.with("rest", 0, 0).with("model/loss", 2*figures[0]*n)
	switch events := state.scalar("events"); {
	case r.design.byHospital:
	case r.linear:
		state = state.with("null/loss", n*(figures[2]-figures[1]*figures[1]/2))
	case r.design.offset == nil:
		state = state.with("null/loss", -events*math.Log(events/n)-(n-events)*math.Log(1-events/n))
	}
	return state
}

// stepInput is documented as analysis.Equations, which converts to it.
type stepInput struct {
	Factor       []float64
	Scale        float64
	Gradient     []float64
	Rough        bool
	Told         float64
	Last         bool
	Figures      []float64
	Combinations [][]float64
	Kept         bool
}

// stepOutput is documented as analysis.Solution, which converts to it.
type stepOutput struct {
	Step      []float64
	Variances []float64
	Figures   []float64
	Without   []float64
}
