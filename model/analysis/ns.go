package analysis

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"consilium/model/formula"
	"consilium/model/table"
)

// splineModel is a question with splines, such as glm(died ~ ns(age, 3), binomial). It finds their knots, and then asks the question
// with these. Beside it, it asks the same one without each spline, and with a straight line instead. The likelihoods say
// whether the variable matters, and whether its effect bends.
type splineModel struct {
	call     call
	read     reader
	splines  []splineTerm
	waldOnly bool // there is no likelihood ratio test, so no other model stands beside it
}

// splineTerm is ns(age, 3) or ns(age, knots = c(58, 70), Boundary.knots = c(40, 85)), as in R. Where places are not given, knots
// divide the patients into equal parts, and a twentieth of the patients lie beyond either end. R puts the ends at the youngest
// and the oldest patient.
type splineTerm struct {
	formula.Expr
	inner factor // the variable, or a function of it
	df    int
	knots []float64
	ends  []float64
}

const (
	nsExample     = "ns(age, 3)"
	maxSplineDF   = 10
	boundaryShare = 0.05
)

func isSpline(e formula.Expr) bool { return e.Kind == formula.Call && e.Text == "ns" }

// readSpline reads one spline.
func readSpline(c call, e formula.Expr) (n splineTerm, err error) {
	if len(e.Args) == 0 {
		return n, e.Errorf("a bent effect is asked for as in %s", nsExample)
	}
	n = splineTerm{Expr: e, df: 1}
	if n.inner, err = readFactor(c, e.Args[0]); err != nil {
		return n, err
	}
	if c.findDerived(n.inner.variable.Name) != nil {
		return n, e.Errorf("a spline is of a variable, or of its log or sqrt: make %s a variable of the dictionary", n.inner.name)
	}
	if n.inner.variable.Levels != nil {
		return n, e.Errorf("%s is a category, and only a number can have a bent effect", n.inner.name)
	}
	o := options{call: c.inside(e)}
	for i, a := range e.Args[1:] {
		switch {
		case a.Kind == formula.Number && i == 0:
			o.Args = slices.Clone(o.Args)
			o.Args[1] = formula.Expr{Kind: formula.Operator, Text: "=", At: a.At, Args: []formula.Expr{{Kind: formula.Name, Text: "df"}, a}}
		case a.Text != "=" || !slices.Contains([]string{"df", "knots", "Boundary.knots"}, a.Args[0].Text):
			return n, a.Errorf("%s does not belong here; examples are %s and ns(age, knots = c(58, 70), Boundary.knots = c(40, 85))", a,
				nsExample)
		}
	}
	n.df = int(o.number("df", 1, 1, maxSplineDF, 1))
	n.knots, n.ends = o.numbers("knots", n.inner.low, n.inner.high, 0), o.numbers("Boundary.knots", n.inner.low, n.inner.high, 0)
	slices.Sort(n.knots)
	slices.Sort(n.ends)
	if n.knots != nil {
		n.df = len(n.knots) + 1
	}
	switch places := n.places(); {
	case o.err != nil:
		return n, o.err
	case n.ends != nil && len(n.ends) != 2:
		return n, e.Errorf("Boundary.knots are two numbers, as in Boundary.knots = c(40, 85)")
	case n.df > maxSplineDF:
		return n, e.Errorf("more than %d bends are too many", maxSplineDF)
	case !isIncreasing(places):
		return n, e.Errorf("the knots are different numbers between the Boundary.knots")
	}
	return n, nil
}

func isIncreasing(places []float64) bool {
	for i := range places[1:] {
		if !(places[i] < places[i+1]) {
			return false
		}
	}
	return true
}

// name returns that of the term.
func (n splineTerm) name() string { return "ns(" + n.inner.name + ")" }

// places returns the ends with the knots between them. Until they are found they stand evenly in the range.
func (n splineTerm) places() []float64 {
	ends, knots := n.ends, n.knots
	if len(ends) != 2 {
		ends = []float64{n.inner.low, n.inner.high}
	}
	if knots == nil {
		for i := 1; i < n.df; i++ {
			knots = append(knots, ends[0]+(ends[1]-ends[0])*float64(i)/float64(n.df))
		}
	}
	return slices.Concat(ends[:1], knots, ends[1:])
}

// splineFactors returns the columns of a spline, as factors of the formula.
func splineFactors(c call, e formula.Expr) (columns []factor, err error) {
	n, err := readSpline(c, e)
	if err != nil {
		return nil, err
	}
	s := newSplineBasis(n.places()...)
	bound := s.bound(n.inner.low, n.inner.high)
	for j := range s.columns {
		columns = append(columns, factor{
			name:     n.name() + strconv.Itoa(j+1),
			spline:   n.name(),
			variable: n.inner.variable,
			applied:  "ns",
			function: func(x float64) float64 { return s.value(j, n.inner.at(x)) },
			low:      -bound,
			high:     bound,
		})
	}
	columns[0].intervals = n.intervals()
	return columns, nil
}

// at returns the factor's value for one of the variable.
func (f factor) at(x float64) float64 {
	if f.function == nil {
		return x
	}
	return f.function(x)
}

// withSplines makes the analysis of a question with splines. It returns that of any other question as it is.
func withSplines(c call, read reader, spec *Spec) (Method, error) {
	a := splineModel{call: c, read: read}
	var err error
	c.Replace(func(e formula.Expr) formula.Expr {
		if !isSpline(e) || err != nil {
			return e
		}
		n, _ := readSpline(c, e)
		if slices.ContainsFunc(a.splines, func(other splineTerm) bool { return other.name() == n.name() }) {
			err = e.Errorf("%s is there twice", n.name())
		}
		a.splines = append(a.splines, n)
		return e
	})
	a.waldOnly = !hasLikelihood(spec.method) && !hasPartialLikelihood(spec.method)
	if a.splines == nil {
		return spec.method, err
	}
	return a, err
}

// hasLikelihood reports whether nested models of an analysis can be compared by their likelihoods. Those with weights, robust
// standard errors, a penalty or a restricted likelihood cannot: their splines have Wald tests only.
func hasLikelihood(a Method) bool {
	switch a := a.(type) {
	case regression:
		return a.sandwich == nil
	case profiled, maximumLikelihood, overdispersed, randomIntercept:
		return true
	}

	return false
}

// search finds the places that are not given, by two patients for each.
func (c splineModel) search(n float64) quantileSearch {
	q := quantileSearch{exact: c.call.Exact, valuesOf: func(rows *table.Table) func(orderStatistic) []float64 {
		return func(r orderStatistic) []float64 { return rows.Columns[r.variable.Name] }
	}}
	for _, s := range c.splines {
		for _, share := range percentiles(s) {
			at := float64((n - 1) * share)
			q.searches = append(q.searches, orderStatistic{s.inner.variable, 0, math.Floor(at)}, orderStatistic{s.inner.variable, 0, math.Ceil(at)})
		}
	}
	return q
}

// percentiles returns those of the patients below each place that is to be found.
func percentiles(n splineTerm) (shares []float64) {
	if n.ends == nil {
		shares = []float64{boundaryShare, 1 - boundaryShare}
	}
	for i := 1; i < n.df && n.knots == nil; i++ {
		shares = append(shares, float64(i)/float64(n.df))
	}
	return shares
}

// placed returns the splines with all places. Those of a variable with few values can have fewer knots.
func (c splineModel) placed(state State) []splineTerm {
	q, all, at := c.search(state.scalar("rows")), slices.Clone(c.splines), 0
	for i := range all {
		s := &all[i]
		var places []float64
		for _, share := range percentiles(*s) {
			lower, upper := q.valueAt(q.searches[at], intervalOf(state, at)), q.valueAt(q.searches[at+1], intervalOf(state, at+1))
			between := float64((state.scalar("rows") - 1) * share)
			x := lower + float64((between-math.Floor(between))*(upper-lower))
			places = append(places, tidy(s.inner.at(x)))
			at += 2
		}
		if slices.ContainsFunc(places, math.IsNaN) {
			places = nil // nothing is known but the range
			s.knots, s.ends = s.places()[1:s.df], []float64{s.inner.low, s.inner.high}
		}
		if s.ends == nil {
			s.ends, places = places[:2], places[2:]
		}
		if s.ends[0] >= s.ends[1] {
			s.ends = []float64{s.inner.low, s.inner.high}
		}
		if s.knots == nil {
			s.knots = places
		}
		s.knots = slices.Compact(slices.DeleteFunc(slices.Clone(s.knots), func(x float64) bool { return x <= s.ends[0] || x >= s.ends[1] }))
		s.df = len(s.knots) + 1
	}
	return all
}

// withPlaces returns the spline's text with its places.
func withPlaces(n splineTerm) formula.Expr {
	list := func(name string, values []float64) formula.Expr {
		c := formula.Expr{Kind: formula.Call, Text: "c", At: n.At}
		for _, x := range values {
			c.Args = append(c.Args, formula.Expr{Kind: formula.Number, Text: strconv.FormatFloat(x, 'g', -1, 64), At: n.At})
		}
		return formula.Expr{Kind: formula.Operator, Text: "=", At: n.At, Args: []formula.Expr{{Kind: formula.Name, Text: name}, c}}
	}
	e := n.Expr
	e.Args = []formula.Expr{n.Args[0], list("Boundary.knots", n.ends)}
	if len(n.knots) > 0 {
		e.Args = append(e.Args, list("knots", n.knots))
	}
	return e
}

const (
	prefixWithout = "without" // prefixes of the state keys of the models that are compared
	prefixLinear  = "straight"
)

// withKnots returns the call with the places of all splines written out. If other is not −1, that spline is replaced by instead.
func (c splineModel) withKnots(splines []splineTerm, other int, instead formula.Expr) call {
	asked := c.call
	asked.likelihoodOnly = c.call.likelihoodOnly || other >= 0
	asked.Expr = c.call.Replace(func(e formula.Expr) formula.Expr {
		i := slices.IndexFunc(splines, func(s splineTerm) bool { return isSpline(e) && s.At == e.At })
		switch {
		case i < 0:
			return e
		case i == other:
			return instead
		}
		return withPlaces(splines[i])
	})
	return asked
}

// models returns the question itself, and for each spline the models that it is compared with.
func (c splineModel) models(state State) sideBySide {
	splines := c.placed(state)
	ask := func(name string, other int, instead formula.Expr) (m sideBySide) {
		if spec, err := c.read(c.withKnots(splines, other, instead)); err == nil { // an interaction has no model without its variable
			m = sideBySide{{name, spec.method}}
		}
		return m
	}
	all := ask("", -1, formula.Expr{})
	for i, s := range splines {
		if !c.call.likelihoodOnly && !c.waldOnly {
			all = append(all, ask(prefixWithout+strconv.Itoa(i), i, formula.Expr{Kind: formula.Number, Text: "1"})...)
			all = append(all, ask(prefixLinear+strconv.Itoa(i), i, s.Args[0])...)
		}
	}
	return all
}

// Step sums the means of the variables, finds the knots, counts the patients between them, and then fits the models.
func (c splineModel) Step(state State) Step {
	if state["means"] == nil {
		return store("means", len(c.splines), c.sums).then(func(state State) State { return c.search(state.scalar("rows")).start(state) })
	}
	if s := c.search(state.scalar("rows")).Step(state); s.Len > 0 {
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
		within, sum := spanOf(s.inner.variable.Range[0], s.inner.variable.Range[1]), 0.0
		for _, x := range rows.Columns[s.inner.variable.Name] {
			sum += (x - within.middle) / within.half
		}
		part = append(part, sum)
	}
	return part
}

func (c splineModel) Reveals() string {
	spec, _ := c.read(c.call)
	return spec.method.Reveals() + " The mean of each variable that may have a bent effect, and some of its percentiles."
}

// Spline is the effect of a variable, which need not be a straight line, as a curve.
type Spline struct {
	Term      string   `json:"term"`
	Knots     []Number `json:"knots"`
	Boundary  []Number `json:"boundary"`
	Reference Number   `json:"reference"` // the value that the others are compared with
	Curve     []Effect `json:"curve,omitempty"`
	Whole     *Test    `json:"lr,omitempty"`           // is there any effect?
	Bend      *Test    `json:"lr.nonlinear,omitempty"` // is it anything but a straight line?
}

// Effect is the estimate at a value against the reference, with its 95 % interval.
type Effect struct {
	At       Number `json:"at"`
	Estimate Number `json:"estimate"`
	StdError Number `json:"std.error"`
	ConfLow  Number `json:"conf.low"`
	ConfHigh Number `json:"conf.high"`
}

// Result adds a curve and two likelihood ratio tests for each spline.
func (c splineModel) Result(state State) Answer {
	if why := c.sparseInterval(state); why != "" {
		return Answer{Refused: why}
	}

	models := c.models(state)
	a := models[0].Result(state)
	if a.Refused != "" {
		return a
	}
	for i, s := range c.placed(state) {
		effect := Spline{Term: s.name(), Knots: numbers(s.knots), Boundary: numbers(s.ends)}
		within := spanOf(s.inner.variable.Range[0], s.inner.variable.Range[1])
		addEffectCurve(s, &effect, &a, within.middle+within.half*state["means"][i]/state.scalar("rows"))
		for _, m := range models {
			switch m.name {
			case prefixWithout + strconv.Itoa(i):
				effect.Whole = likelihoodRatio(a, m.Result(m.ownState(state)))
			case prefixLinear + strconv.Itoa(i):
				effect.Bend = likelihoodRatio(a, m.Result(m.ownState(state)))
			}
		}
		a.Splines = append(a.Splines, effect)
	}
	return a
}

func numbers(values []float64) []Number {
	list := make([]Number, len(values))
	for i, x := range values {
		list[i] = Number(x)
	}
	return list
}

// addEffectCurve compares round values between the ends with the round value that is next to the mean.
func addEffectCurve(n splineTerm, effect *Spline, a *Answer, mean float64) {
	s, back := newSplineBasis(n.places()...), inverses[n.inner.applied]
	low, high := back(n.ends[0]), back(n.ends[1])
	unit := max(n.inner.variable.Step, roundUnit(high-low))
	effect.Reference = Number(tidy(unit * math.Round(mean/unit)))
	var terms []int
	for i, t := range a.Terms {
		if strings.HasPrefix(t.Term, n.name()) && !strings.Contains(t.Term, ":") && t.Estimate == t.Estimate {
			terms = append(terms, i)
		}
	}
	if len(terms) < len(s.columns) || a.Covariance == nil {
		return // it has a curve for each level of another variable, a column without an estimate, or no confidence intervals
	}

	times := Number(1.96)
	if df, ok := a.Glance["df.residual"]; ok && a.Terms[0].Ratio == "" {
		times = Number(t95(float64(df)))
	}
	for at := math.Ceil(low / unit); at <= math.Floor(high/unit); at++ {
		e, variance := Effect{At: Number(tidy(at * unit))}, Number(0)
		difference := func(j int) Number {
			return Number(s.value(j, n.inner.at(float64(e.At))) - s.value(j, n.inner.at(float64(effect.Reference))))
		}
		for i, term := range terms {
			e.Estimate += difference(i) * a.Terms[term].Estimate
			for j, other := range terms {
				variance += difference(i) * difference(j) * a.Covariance[term][other]
			}
		}
		e.StdError = Number(math.Sqrt(max(0, float64(variance))))
		e.ConfLow, e.ConfHigh = e.Estimate-times*e.StdError, e.Estimate+times*e.StdError
		effect.Curve = append(effect.Curve, e)
	}
}

// roundUnit returns 1, 2 or 5 times a power of ten, so that at most 20 lie in a length.
func roundUnit(length float64) float64 {
	unit := math.Pow(10, math.Floor(math.Log10(length/20)))
	for _, times := range []float64{1, 2, 5} {
		if length <= 20*times*unit {
			return times * unit
		}
	}
	return 10 * unit
}

// likelihoodRatio tests a model against one that is a part of it. It tests linear models by F.
func likelihoodRatio(all, part Answer) *Test {
	df := countEstimated(all) - countEstimated(part)
	if part.Refused != "" || df <= 0 {
		return nil
	}
	if sigma, linear := all.Glance["sigma"]; linear {
		f := (part.Glance["deviance"] - all.Glance["deviance"]) / Number(df) / (sigma * sigma)
		return &Test{Statistic: f, DF: df, PValue: fTail(float64(f), float64(df), float64(all.Glance["df.residual"]))}
	}
	statistic := 2 * float64(all.Glance["logLik"]-part.Glance["logLik"])
	return &Test{Statistic: Number(statistic), DF: df, PValue: chiSquaredTail(statistic, df)}
}

// countEstimated counts the terms that have an estimate.
func countEstimated(a Answer) (n int) {
	for _, t := range a.Terms {
		if t.Estimate == t.Estimate {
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
