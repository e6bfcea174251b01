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

// sharedRegression is a regression whose coefficients alone open. It is not answered from sums: hospitals put
// their derivatives on shares, the step is computed there, and only the step opens. Before that, sums of rounded
// numbers tell where the columns are and how far they spread, so that the steps are those of columns of one size.
type sharedRegression struct {
	fit
	formula  *design // before it was centred
	released bool    // the state is of release 0.2.0 or earlier, which centred nothing and scaled the outcome with its offset in it
}

// Equations are this hospital's part of a step of Newton's method: derivatives of the loss by the
// weights, divided by the number of all patients.
type Equations struct {
	// Factor is L of the second derivatives L·Lᵀ, times Scale: the lower triangle row by row. The sum over
	// all hospitals has a trace of at most the room that was asked for.
	Factor []float64
	Scale  float64
	// Gradient is the first derivatives. They and Figures are within ±1.
	Gradient []float64
	// Rough says that others follow this step, which may be off by a twentieth.
	Rough bool
	// Told is how much this hospital's patients tell about the weights from here on: the trace of its second
	// derivatives. It is not shared.
	Told float64

	// The rest is for the last step. Figures say how well the model fits.
	Last    bool
	Figures []float64
	// Combinations are those of the weights whose variances open.
	Combinations [][]float64

	// Deprecated: always false, since every step has its own Factor.
	Kept bool
}

// Solution is what opens of a step: the sum's solution H⁻¹g, for H times Scale.
type Solution struct {
	Step []float64

	// Of the last step: aᵀH⁻¹a of the combinations a, the sums of the figures, and, where H has no inverse, how
	// far each column is without one, from 0 to 1.
	Variances []float64
	Figures   []float64
	Without   []float64
}

// Numbers that opened steps are judged by, in columns of one size.
const (
	mostSolved  = 20   // steps
	mostOfTwo   = 5    // steps between two hospitals: each opens numbers that one of them can compare with its own
	farAway     = 0.1  // a step behind one so long may be rough
	nearlyThere = 1e-3 // the step behind one so short is the last
	there       = 1e-5 // of the last step: variances are those at the optimum
)

// Solves tells whether the question waits for a step that is computed on shares.
func (q *Question) Solves(known Known) bool {
	return q.shared != nil && q.refused(known) == "" && known["spreads"] != nil && known.part("model").one("outcome") == searching
}

// Only tells whether only coefficients open.
func (q *Question) Only() bool { return q.shared != nil || q.closed != nil }

// Equations is this hospital's part of the coming step.
func (q *Question) Equations(known Known, rows *table.Table, room float64) Equations {
	return q.shared.equations(known, q.usable(q.brought(rows)), room)
}

// Solved is what is known after a step: the same bits at every hospital.
func (q *Question) Solved(known Known, s Solution, room float64) Known {
	return q.shared.solved(known, s, room)
}

// Next is the length of a sum for the scales: where columns are, and then how far they spread.
func (r sharedRegression) Next(known Known) int {
	switch {
	case known["centers"] == nil:
		return 1 + len(r.spans())
	case known["spreads"] == nil:
		return len(r.spans())
	}
	return 0
}

// spans are those of the columns. In a linear model that of the outcome less its offset follows: scaled by its spread, the
// residuals and the gradient fit the range of the shares.
func (r sharedRegression) spans() []span {
	spans := r.fit.spans()
	if o := r.design.offset; o != nil && r.linear && !r.released {
		spans[len(spans)-1].half += (o.high - o.low) / 2
	}

	return spans
}

// values are those of the spans, with their ranges as −1…1.
func (r sharedRegression) values(rows *table.Table) [][]float64 {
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

// Add is this hospital's part of these sums. Each rounds before anything is added: a center to a
// quarter of its spread, and a spread to one of eight steps between powers of two.
func (r sharedRegression) Add(known Known, rows *table.Table) []float64 {
	x := r.values(rows)
	if known["centers"] == nil {
		part := make([]float64, 1+len(r.spans()))
		if !r.linear && !r.design.strata {
			part[0] = total(rows.Columns[r.outcome.Name])
		}
		for j := range r.spans() {
			part[1+j] = center(x, j)
		}
		return part
	}
	part := make([]float64, len(r.spans()))
	for j := range part {
		for i := range x {
			d := x[i][j] - known["centers"][j]
			part[j] += d * d
		}
		part[j] = model.RoundedSpread(part[j] / known.one("rows"))
	}
	return part
}

// center is the mean of a column, rounded to a quarter of its spread.
func center(x [][]float64, column int) float64 {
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

// Take keeps the sums for the scales, and begins the search when there are both.
func (r sharedRegression) Take(known Known, sum []float64) (Known, error) {
	if known["centers"] == nil {
		if r.linear && r.design.offset != nil || slices.ContainsFunc(r.design.factors, func(f factor) bool { return f.origin != 0 }) {
			known = known.with("centred", 1)
		}

		centers := slices.Clone(sum[1:])
		for j := range centers {
			centers[j] /= max(known.one("strata"), 1)
		}
		if known = known.with("events", sum[0]).with("centers", centers...); len(centers) > 0 {
			return known, nil
		}
		sum = centers // an intercept alone has no scales
	}
	if slices.ContainsFunc(sum, func(x float64) bool { return x < 0 }) {
		return nil, errSum
	}
	known = known.with("spreads", sum...)
	own := Known{"weights": make([]float64, len(r.names()))}
	if r.certain(known) {
		own["outcome"] = []float64{endless}
	} else if !r.design.strata && !r.linear {
		own["weights"][0] = r.Start(known.one("events")/known.one("rows"), 1)
	}
	return known.join("model", own), nil
}

// certain tells whether all patients are known to have one outcome.
func (r sharedRegression) certain(known Known) bool {
	events := known.one("events")
	return !r.design.strata && !r.linear && (events == 0 || events == known.one("rows"))
}

// scaled has the scales that these sums say.
func (r sharedRegression) scaled(known Known) scaledFit {
	found := make([]scale, len(r.spans()))
	for j, s := range r.spans() {
		found[j] = scale{s.middle + float64(s.half*known["centers"][j]), s.half}
		if square := known["spreads"][j]; square > 0 {
			found[j].spread = s.half * math.Sqrt(square)
		}
	}
	return r.fit.scaled(found)
}

// varying are the places of weights whose columns are not the same in all patients.
func (r sharedRegression) varying(known Known) (places []int) {
	first := len(r.names()) - len(r.design.columns)
	for i := range r.names() {
		if i < first || known["spreads"][i-first] > 0 {
			places = append(places, i)
		}
	}
	return places
}

// shrink makes the trace of the second derivatives fit: a column's mean square is at most 1, and the
// second derivative of a patient's loss ¼, or 1 in a linear model.
func (r sharedRegression) shrink(size int, room float64) float64 {
	most := 0.25
	if r.linear {
		most = 1
	}
	return 0.99 * room / most / float64(size)
}

// last tells whether the coming step is the last, as far as one can know.
func (r sharedRegression) last(known Known) bool {
	own := known.part("model")
	return own["moved"] != nil && (r.linear || own.one("moved") <= nearlyThere) || own.one("steps") == float64(most(known)-1)
}

// most is how many steps a fit may take.
func most(known Known) int {
	if needed(known) == betweenTwo {
		return mostOfTwo
	}
	return mostSolved
}

// isThere tells whether the last step was so short that the errors are those at the optimum.
func isThere(known Known, moved float64) bool {
	return moved <= there || needed(known) == betweenTwo && moved <= nearlyThere
}

func (r sharedRegression) equations(known Known, rows *table.Table, room float64) Equations {
	own, places, n := known.part("model"), r.varying(known), known.one("rows")
	d := r.scaled(known).derivatives(own["weights"], rows)
	k := len(places)
	e := Equations{
		Scale:    r.shrink(k, room),
		Gradient: make([]float64, k),
		Last:     r.last(known),
	}
	e.Rough = !r.linear && !e.Last && (own["moved"] == nil || own.one("moved") > farAway)
	second := make([]float64, k*k)
	for i, p := range places {
		e.Gradient[i] = d.first[p] / n
		for j, q := range places {
			second[i*k+j] = d.second[cholesky.Triangle(len(d.first), min(p, q), max(p, q))] / n * e.Scale
		}
	}
	for i := range k {
		e.Told += second[i*k+i] / e.Scale
	}
	e.Factor = triangular(second, k)
	if e.Last {
		e.Figures = r.figures(known, rows, d.loss)
		e.Combinations = r.combinations(known, places)
	}
	return e
}

// triangular is L of a positive semi-definite L·Lᵀ, row by row. What is added to the diagonal is more than
// rounding can take off it, and far less than shares can tell (Higham 2002, Accuracy and Stability of
// Numerical Algorithms, 10.1).
func triangular(h []float64, k int) []float64 {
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
func (r sharedRegression) figures(known Known, rows *table.Table, loss float64) []float64 {
	n := known.one("rows")
	figures := []float64{loss / n / 2}
	if r.linear && !r.design.strata {
		_, outcomes, offsets := r.scaled(known).patients(rows, 0)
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
func (r sharedRegression) combinations(known Known, places []int) [][]float64 {
	all := r.scaled(known).combinations(len(r.names()))
	list := make([][]float64, len(places))
	for i, p := range places {
		for _, q := range places {
			list[i] = append(list[i], all[p][q]/all[p][p])
		}
	}

	return list
}

// solved takes the step.
func (r sharedRegression) solved(known Known, s Solution, room float64) Known {
	own, places := known.part("model"), r.varying(known)
	shrink, weights, moved, moves := r.shrink(len(places), room), slices.Clone(own["weights"]), 0.0, make([]float64, len(places))
	for i, v := range s.Step {
		moves[i] = float64(shrink * v)
	}
	for i, p := range places {
		weights[p] -= moves[i]
		moved = max(moved, math.Abs(moves[i]))
	}
	next := own.with("weights", weights...).with("moved", moved).with("steps", own.one("steps")+1)
	without := slices.ContainsFunc(s.Without, func(x float64) bool { return x > 0 })
	switch {
	case without:
		next = next.with("outcome", endless).with("without", s.Without...)
	case r.last(known) && (r.linear || isThere(known, moved)):
		variances := make([]float64, len(s.Variances))
		for i, v := range s.Variances {
			variances[i] = float64(v*shrink) / known.one("rows")
		}
		next = next.with("outcome", found).with("variances", variances...).with("figures", s.Figures...)
	case next.one("steps") >= float64(most(known)):
		next = next.with("outcome", unfinished)
	}
	return known.join("model", next)
}

// Sparse says of a group in one hospital whether there is anybody, and how many it tells apart. Hospitals put it on
// shares, and only whether the group is too small opens. Of a group that a question has made, nobody is too few, too:
// Needed is 0 then, and never of others.
type Sparse struct {
	Any      int64
	Patients int64
	Needed   int64
}

// Sparse is this hospital's part of the check that comes before everything else; nil if there is none. All
// hospitals come to one result: where one has lifted its limits, its own patients are not looked at.
func (q *Question) Sparse(rows *table.Table) []Sparse {
	if !q.Only() || q.together {
		return nil
	}
	if q.exact {
		return slices.Repeat([]Sparse{{Needed: 1}}, len(q.groups))
	}
	usable, list := q.usable(q.brought(rows)), []Sparse(nil)
	for _, g := range q.groups {
		n := g.count(usable)
		list = append(list, Sparse{int64(number(n > 0)), int64(n), int64(number(n > 0 || !g.derived()))})
	}
	return list
}

// Checked is what is known after the check.
func (q *Question) Checked(known Known, few []bool) Known {
	marked := make([]float64, len(few))
	for i, f := range few {
		marked[i] = number(f)
	}
	return known.with("few", marked...)
}

// tooFew names the first group that the check found; "" if it found none.
func (q *Question) tooFew(few []float64) string {
	i := slices.IndexFunc(few, func(f float64) bool { return f != 0 })
	if i < 0 {
		return ""
	}
	return fmt.Sprintf("%s concerns too few patients: whichever hospital's are taken away, %d must be left at %d others%s",
		q.named(i), FewestPatients, FewestHospitals-1, q.orNone(i))
}

// orNone is what people are told of a group that may have nobody.
func (q *Question) orNone(i int) string {
	if q.groups[i].derived() {
		return ""
	}
	return " or none"
}

// named is the group that place i of the check is about.
func (q *Question) named(i int) string { return q.groups[i].String() }

// Answer is the coefficients, and how well the model fits.
func (r sharedRegression) Answer(known Known) []Answer {
	if known["centred"] == nil {
		r.design, r.released = r.formula, true
	}

	known = r.compared(known)
	a := r.scaled(known).answer(known, r.estimates(known))
	if r.released && r.design.offset != nil { // its null model lacked the offset
		for _, name := range []string{"r.squared", "adj.r.squared", "statistic", "p.value"} {
			delete(a.Glance, name)
		}
	}

	return []Answer{a}
}

// Opens names what is known in the end.
func (r sharedRegression) Opens() string {
	return fmt.Sprintf("%s: %d numbers in each step. Their precision and how well the model fits, in the end.", strength, len(r.names()))
}

// estimates are those at the end of the search.
func (r sharedRegression) estimates(known Known) estimates {
	own, names, places := known.part("model"), r.names(), r.varying(known)
	e := estimates{
		names:     names,
		terms:     r.design.termsOf(len(names)),
		columns:   r.design.factorsOf(len(names)),
		weights:   own["weights"],
		variance:  1,
		without:   make([]string, len(names)),
		variances: make([]float64, len(names)),
		factors:   &cholesky.Factors{Order: len(names)},
		ratio:     r.ratio,
	}
	for i, name := range names {
		at := slices.Index(places, i)
		switch {
		case at < 0:
			e.without[i] = "it is the same in all patients"
			e.factors.Dependent = append(e.factors.Dependent, i)
		case own["variances"] != nil:
			e.variances[i] = own["variances"][at]
		case own["without"] != nil && own["without"][at] > 0 && name != intercept:
			e.terms = append(e.terms, e.terms[i])
		}
	}
	switch terms := slices.Compact(e.terms[len(names):]); {
	case r.certain(known):
		e.refused = "the outcome is the same in all patients"
	case own.one("outcome") == endless:
		follows := "of " + strings.Join(terms, ", ") + " one follows"
		if len(terms) == 1 {
			follows = terms[0] + " follows"
		}
		e.refused = fmt.Sprintf("there is no unique fit: %s from the others, or tells some patients' outcomes with certainty; leave "+
			"it out%s", follows, r.design.imprecise())
	case own.one("outcome") == unfinished:
		e.refused = fmt.Sprintf("no optimum was found in %d steps", most(known))
	}
	return e
}

// compared adds the losses that the fit is described by: of the model, and of an intercept alone.
func (r sharedRegression) compared(known Known) Known {
	n, figures := known.one("rows"), known.part("model")["figures"]
	if figures == nil {
		return known
	}
	known = known.with("rest", 0, 0).with("model/loss", 2*figures[0]*n)
	switch events := known.one("events"); {
	case r.design.strata:
	case r.linear:
		known = known.with("null/loss", n*(figures[2]-figures[1]*figures[1]/2))
	case r.design.offset == nil:
		known = known.with("null/loss", -events*math.Log(events/n)-(n-events)*math.Log(1-events/n))
	}
	return known
}
