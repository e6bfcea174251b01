package adjust

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"consilium/model/analysis/internal/cox"
	"consilium/model/analysis/internal/describe"
	"consilium/model/analysis/internal/design"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/glm"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/internal/rcall"
	"consilium/model/analysis/result"
	"consilium/model/disclosure"
	"consilium/model/formula"
	"consilium/model/spline"
	"consilium/model/table"
)

// Sums of products are written float64(a*b) + c. The conversion stops the compiler from emitting a fused multiply-add, which only some
// processors have and which rounds differently: all hospitals must compute the same bits.

// splineModel wraps a question with splines, such as glm(died ~ ns(age, 3), binomial). It finds the knots and reads the question
// again with them. Beside it, it fits the model without each spline and with a linear term instead, for likelihood ratio tests of
// any effect and of non-linearity.
type splineModel struct {
	call     rcall.Call
	read     rcall.Reader
	splines  []design.SplineTerm
	waldOnly bool // there is no likelihood ratio test, so no other model stands beside it
}

// WithSplines wraps the method of a question that has splines, and returns any other method unchanged.
func WithSplines(c rcall.Call, read rcall.Reader, spec *engine.Spec) (engine.Method, error) {
	a := splineModel{call: c, read: read}
	var err error

	// Replace only walks the call here, to collect its splines.
	c.Replace(func(e formula.Expr) formula.Expr {
		if !rcall.IsSpline(e) || err != nil {
			return e
		}
		n, _ := design.ReadSpline(c, e)
		if slices.ContainsFunc(a.splines, func(other design.SplineTerm) bool { return other.Name() == n.Name() }) {
			err = e.Errorf("%s appears twice", n.Name())
		}
		a.splines = append(a.splines, n)
		return e
	})

	a.waldOnly = !glm.HasLikelihood(spec.Method) && !cox.HasPartialLikelihood(spec.Method)
	if a.splines == nil {
		return spec.Method, err
	}
	return a, err
}

// search returns the search for the knots that are not given. Each percentile lies between two order statistics.
func (c splineModel) search(n float64) describe.QuantileSearch {
	q := describe.QuantileSearch{ValuesOf: func(rows *table.Table) func(describe.OrderStatistic) []float64 {
		return func(r describe.OrderStatistic) []float64 { return rows.Columns[r.Variable.Name] }
	}}
	for _, s := range c.splines {
		for _, share := range percentiles(s) {
			at := float64((n - 1) * share)
			q.Searches = append(q.Searches, describe.OrderStatistic{Variable: s.Inner.Variable, Group: 0, Rank: math.Floor(at)},
				describe.OrderStatistic{Variable: s.Inner.Variable, Group: 0, Rank: math.Ceil(at)})
		}
	}

	return q
}

// percentiles returns the probabilities of the knots that have to be found, the boundary knots first.
func percentiles(n design.SplineTerm) (shares []float64) {
	if n.Ends == nil {
		shares = []float64{design.BoundaryShare, 1 - design.BoundaryShare}
	}
	for i := 1; i < n.DF && n.Knots == nil; i++ {
		shares = append(shares, float64(i)/float64(n.DF))
	}
	return shares
}

// withFoundKnots returns the splines with all their knots. A variable with few distinct values can get fewer than were asked for.
func (c splineModel) withFoundKnots(state engine.State) []design.SplineTerm {
	q := c.search(state.Scalar(engine.KeyRows))
	all := slices.Clone(c.splines)
	at := 0
	for i := range all {
		s := &all[i]
		var found []float64
		for _, share := range percentiles(*s) {
			// R's quantile of type 7 interpolates between the order statistics around the position (n − 1)·share.
			lower := q.Value(state, at)
			upper := q.Value(state, at+1)
			between := float64((state.Scalar(engine.KeyRows) - 1) * share)
			x := lower + float64((between-math.Floor(between))*(upper-lower))
			found = append(found, num.Tidy(s.Inner.At(x)))
			at += 2
		}

		if slices.ContainsFunc(found, math.IsNaN) {
			found = nil // nothing is known but the range
			s.Knots = s.AllKnots()[1:s.DF]
			s.Ends = []float64{s.Inner.Low, s.Inner.High}
		}
		if s.Ends == nil {
			s.Ends = found[:2]
			found = found[2:]
		}
		// The two percentiles coincide if nearly all patients have one value. The declared range then gives the boundary knots.
		if s.Ends[0] >= s.Ends[1] {
			s.Ends = []float64{s.Inner.Low, s.Inner.High}
		}

		if s.Knots == nil {
			s.Knots = found
		}
		s.Knots = slices.Compact(slices.DeleteFunc(slices.Clone(s.Knots), func(x float64) bool { return x <= s.Ends[0] || x >= s.Ends[1] }))
		s.DF = len(s.Knots) + 1
	}

	return all
}

// callWithKnots returns the call of ns with its knots written out.
func callWithKnots(n design.SplineTerm) formula.Expr {
	list := func(name string, values []float64) formula.Expr {
		c := formula.Expr{Kind: formula.Call, Text: "c", At: n.At}
		for _, x := range values {
			c.Args = append(c.Args, formula.Expr{Kind: formula.Number, Text: strconv.FormatFloat(x, 'g', -1, 64), At: n.At})
		}
		return formula.Expr{Kind: formula.Operator, Text: "=", At: n.At, Args: []formula.Expr{{Kind: formula.Name, Text: name}, c}}
	}

	e := n.Expr
	e.Args = []formula.Expr{n.Args[0], list("Boundary.knots", n.Ends)}
	if len(n.Knots) > 0 {
		e.Args = append(e.Args, list("knots", n.Knots))
	}
	return e
}

const (
	prefixWithout = "without" // prefixes of the state keys of the models that are compared
	prefixLinear  = "straight"
)

// withKnots returns the call with the knots of all splines written out. If other is not −1, that spline is replaced by instead.
func (c splineModel) withKnots(splines []design.SplineTerm, other int, instead formula.Expr) rcall.Call {
	asked := c.call
	asked.LikelihoodOnly = c.call.LikelihoodOnly || other >= 0
	asked.Expr = c.call.Replace(func(e formula.Expr) formula.Expr {
		i := slices.IndexFunc(splines, func(s design.SplineTerm) bool { return rcall.IsSpline(e) && s.At == e.At })
		switch {
		case i < 0:
			return e
		case i == other:
			return instead
		}
		return callWithKnots(splines[i])
	})

	return asked
}

// models returns the question itself, and for each spline the models that it is compared with.
func (c splineModel) models(state engine.State) engine.SideBySide {
	splines := c.withFoundKnots(state)
	ask := func(name string, other int, instead formula.Expr) (m engine.SideBySide) {
		if spec, err := c.read(c.withKnots(splines, other, instead)); err == nil { // an interaction has no model without its variable
			m = engine.SideBySide{{Name: name, Method: spec.Method}}
		}
		return m
	}

	all := ask("", -1, formula.Expr{})
	for i, s := range splines {
		if !c.call.LikelihoodOnly && !c.waldOnly {
			// The term 1 is the intercept, so putting it in the spline's place removes the variable.
			all = append(all, ask(prefixWithout+strconv.Itoa(i), i, formula.Expr{Kind: formula.Number, Text: "1"})...)
			all = append(all, ask(prefixLinear+strconv.Itoa(i), i, s.Args[0])...)
		}
	}
	return all
}

// Step sums the means of the variables, finds the knots, counts the patients between them, and then fits the models.
func (c splineModel) Step(state engine.State) engine.Step {
	if state[keyMeans] == nil {
		return engine.Store(keyMeans, len(c.splines), c.sums).Then(func(state engine.State) engine.State {
			return c.search(state.Scalar(engine.KeyRows)).Start(state)
		})
	}
	if s := c.search(state.Scalar(engine.KeyRows)).Step(state); s.Len > 0 {
		return s
	}

	if s := c.intervalsStep(state); s.Len > 0 || c.sparseInterval(state) != "" {
		return s
	}
	return c.models(state).Step(state)
}

// sums returns the total of each spline's variable, with its range as −1…1.
func (c splineModel) sums(rows *table.Table) (part []float64) {
	for _, s := range c.splines {
		within := design.SpanOf(s.Inner.Variable.Range[0], s.Inner.Variable.Range[1])
		sum := 0.0
		for _, x := range rows.Columns[s.Inner.Variable.Name] {
			sum += (x - within.Middle) / within.Half
		}
		part = append(part, sum)
	}
	return part
}

func (c splineModel) Reveals() string {
	spec, _ := c.read(c.call)
	return spec.Method.Reveals() + " The mean of each variable that may have a non-linear effect, and some of its percentiles."
}

// Result adds a curve and two likelihood ratio tests for each spline.
func (c splineModel) Result(state engine.State) result.Answer {
	if why := c.sparseInterval(state); why != "" {
		return result.Answer{Refused: why}
	}

	models := c.models(state)
	a := models[0].Result(state)
	if a.Refused != "" {
		return a
	}
	for i, s := range c.withFoundKnots(state) {
		effect := result.Spline{Term: s.Name(), Knots: numbers(s.Knots), Boundary: numbers(s.Ends)}
		within := design.SpanOf(s.Inner.Variable.Range[0], s.Inner.Variable.Range[1])
		addEffectCurve(s, &effect, &a, within.Middle+within.Half*state[keyMeans][i]/state.Scalar(engine.KeyRows))
		for _, m := range models {
			switch m.Name {
			case prefixWithout + strconv.Itoa(i):
				effect.Whole = likelihoodRatio(a, m.Result(m.OwnState(state)))
			case prefixLinear + strconv.Itoa(i):
				effect.Bend = likelihoodRatio(a, m.Result(m.OwnState(state)))
			}
		}
		a.Splines = append(a.Splines, effect)
	}

	if slices.ContainsFunc(c.splines, func(s design.SplineTerm) bool { return s.Ends == nil }) {
		engine.AddNote(&a, "Boundary knots are the 5th and 95th percentile, where R takes the extremes: to reproduce this fit in R, "+
			"use the knots of the answer.")
	}
	return a
}

func numbers(values []float64) []result.Number {
	list := make([]result.Number, len(values))
	for i, x := range values {
		list[i] = result.Number(x)
	}
	return list
}

// addEffectCurve adds the spline's effect, with confidence limits, at round values between the boundary knots. The reference is the
// round value nearest to the mean.
func addEffectCurve(n design.SplineTerm, effect *result.Spline, a *result.Answer, mean float64) {
	s := spline.New(n.AllKnots()...)
	inverse := inverses[n.Inner.Applied]
	low, high := inverse(n.Ends[0]), inverse(n.Ends[1])
	unit := max(n.Inner.Variable.Step, roundUnit(high-low))
	effect.Reference = result.Number(num.Tidy(unit * math.Round(mean/unit)))
	var terms []int
	for i, t := range a.Terms {
		if strings.HasPrefix(t.Term, n.Name()) && !strings.Contains(t.Term, ":") && !math.IsNaN(float64(t.Estimate)) {
			terms = append(terms, i)
		}
	}
	if len(terms) < len(s.Columns) || a.Covariance == nil {
		return // it has a curve for each level of another variable, a column without an estimate, or no confidence intervals
	}

	// The limits take the normal quantile, or Student's in a linear model, whose coefficients are no ratios.
	quantile := result.Number(1.96)
	if df, ok := a.Glance["df.residual"]; ok && a.Terms[0].Ratio == "" {
		quantile = result.Number(fit.T95(float64(df)))
	}

	// With the difference d between the basis at a value and at the reference, the effect is dᵀβ and its variance dᵀVd.
	for at := math.Ceil(low / unit); at <= math.Floor(high/unit); at++ {
		e := result.Effect{At: result.Number(num.Tidy(at * unit))}
		variance := result.Number(0)
		difference := func(j int) result.Number {
			return result.Number(s.Value(j, n.Inner.At(float64(e.At))) - s.Value(j, n.Inner.At(float64(effect.Reference))))
		}
		for i, term := range terms {
			e.Estimate += difference(i) * a.Terms[term].Estimate
			for j, other := range terms {
				variance += difference(i) * difference(j) * a.Covariance[term][other]
			}
		}
		e.StdError = result.Number(math.Sqrt(max(0, float64(variance))))
		e.ConfLow = e.Estimate - quantile*e.StdError
		e.ConfHigh = e.Estimate + quantile*e.StdError
		effect.Curve = append(effect.Curve, e)
	}
}

// roundUnit returns the smallest of 1, 2 or 5 times a power of ten that divides a length into at most 20 steps.
func roundUnit(length float64) float64 {
	unit := math.Pow(10, math.Floor(math.Log10(length/20)))
	for _, times := range []float64{1, 2, 5} {
		if length <= 20*times*unit {
			return times * unit
		}
	}
	return 10 * unit
}

// likelihoodRatio tests a model, all, against the nested model part. Linear models take the F test.
func likelihoodRatio(all, part result.Answer) *result.Test {
	df := countEstimated(all) - countEstimated(part)
	if part.Refused != "" || df <= 0 {
		return nil
	}
	if sigma, linear := all.Glance["sigma"]; linear {
		f := (part.Glance["deviance"] - all.Glance["deviance"]) / result.Number(df) / (sigma * sigma)
		return &result.Test{Statistic: f, DF: df, PValue: fit.FTail(float64(f), float64(df), float64(all.Glance["df.residual"]))}
	}
	statistic := 2 * float64(all.Glance["logLik"]-part.Glance["logLik"])
	return &result.Test{Statistic: result.Number(statistic), DF: df, PValue: fit.ChiSquaredTail(statistic, df)}
}

// countEstimated counts the terms that have an estimate.
func countEstimated(a result.Answer) (n int) {
	for _, t := range a.Terms {
		if !math.IsNaN(float64(t.Estimate)) {
			n++
		}
	}
	return n
}

// inverses undo the functions that a spline's variable can stand in.
var inverses = map[string]func(float64) float64{
	"":     func(x float64) float64 { return x },
	"log":  math.Exp,
	"sqrt": func(x float64) float64 { return x * x },
}

// foundIntervals returns the groups that have to be counted once the knots were withFoundKnots at percentiles, which is after the
// question's other groups were counted.
func (c splineModel) foundIntervals(state engine.State) []engine.Group {
	// The intervals between given knots were counted with the other groups.
	if !slices.ContainsFunc(c.splines, func(n design.SplineTerm) bool { return n.Knots == nil && n.DF > 1 }) {
		return nil
	}

	spec, err := c.read(c.withKnots(c.withFoundKnots(state), -1, formula.Expr{}))
	if err != nil {
		return nil
	}
	_, intervals := engine.SplitIntervals(spec.Groups)
	return intervals
}

// sparseInterval returns the reason to refuse a spline with too few patients between the knots that were found, or "".
func (c splineModel) sparseInterval(state engine.State) string {
	if state[keyKnotIntervals] == nil {
		return ""
	}

	for i, g := range c.foundIntervals(state) {
		if disclosure.SizeAt(state[keyKnotIntervals], i).Shows(true) {
			return fmt.Sprintf("%s concerns too few patients: whichever hospital's are taken away, %d must be left at %d others; %s", g,
				disclosure.FewestPatients, disclosure.FewestHospitals-1, engine.KnotAdvice)
		}
	}
	return ""
}

// intervalsStep counts the patients between the knots that were found, once.
func (c splineModel) intervalsStep(state engine.State) engine.Step {
	if state[keyKnotIntervals] != nil {
		return engine.Step{}
	}

	groups := c.foundIntervals(state)
	return engine.StoreCounts(keyKnotIntervals, disclosure.Steps*len(groups), func(rows *table.Table) (part []float64) {
		for _, g := range groups {
			part = append(part, disclosure.SizeOf(g.Count(rows), true)...)
		}
		return part
	})
}
