package analysis

import (
	"math"
	"slices"

	"consilium/model/cholesky"
	"consilium/model/table"
)

// firth is logistic regression with Firth's penalty: half the logarithm of the information's determinant is added to the
// likelihood (1993, Biometrika 80, 27). So estimates are finite where all patients with a level have the event, or none
// (Heinze, Schemper 2002, Statistics in Medicine 21, 2409). Intervals and the test of each coefficient are by profile.
type firth struct{ fit }

const logistfExample = "logistf(died ~ age + smoker)"

var logistfKind = kindSpec{
	Name:     "logistf",
	Examples: []string{logistfExample},
	Answers:  "Firth's penalised logistic regression, which is finite under separation",
	InR:      "`logistf`; `std.error` as in `brglm2`",
	Exact:    "all",
	Refused:  "variables are collinear",
	read:     logistf,
	Modes:    modes{modeSums: plus(allTerms, optionOffset)},
}

// logistf reads logistf(y ~ …).
func logistf(c call) (*Spec, error) {
	left, right, err := c.formula(logistfExample)
	if err != nil {
		return nil, err
	}
	f := fit{likelihood: binomial}
	if f.outcome, err = c.event(left); err != nil {
		return nil, err
	}
	q, err := f.question(options{call: c, example: logistfExample}, right)
	if err != nil {
		return nil, err
	}
	q.analysis = firth{q.analysis.(regression).fit}
	return q, nil
}

// optimum returns the search for the estimates. tests returns those that follow from it: where each coefficient is 0, and both
// ends of its interval.
func (f firth) optimum(known State) profile {
	s := f.scaled(scales(f.spans(), known["moments"], known.one("rows")))
	return profile{
		at: s.joint, aims: []aim{{}}, start: known["start"],
		penalty: func(weights []float64, second *cholesky.Factors, rows *table.Table) []float64 {
			return f.penalty(s, weights, second, rows, known.one("rows"))
		},
	}
}

func (f firth) tests(known State) profile {
	p, own := f.optimum(known), known.part("optimum").part(searchAt(0))
	p.start, p.least, p.aims = own["weights"], own.one("loss"), nil
	for _, c := range f.scaled(scales(f.spans(), known["moments"], known.one("rows"))).combinations(len(p.start)) {
		p.aims = append(p.aims, aim{c, 0}, aim{c, -1}, aim{c, 1})
	}
	return p
}

// penalty returns −½ log|I|, of which each patient adds his share, and its derivatives: −Σ h(½ − π)x for the leverages h =
// w·xᵀI⁻¹x.
func (f firth) penalty(s scaledFit, weights []float64, second *cholesky.Factors, rows *table.Table, patients float64) []float64 {
	logarithm := 0.0
	for j, d := range second.Scale {
		if p := second.Pivot(j); p > 0 {
			logarithm += 2*math.Log(d) + math.Log(p)
		}
	}
	sums := make([]float64, 1+len(weights))
	sums[0] = -logarithm / 2 * float64(rows.Rows) / patients
	columns, outcomes, offsets := s.patients(rows, len(weights)-1)
	x := make([]float64, len(weights))
	x[0] = 1
	for i := range columns {
		copy(x[1:], columns[i])
		_, first, w := f.Row(cholesky.Dot(weights, x), outcomes[i], offsets[i])
		u := second.Forward(x)
		for j, v := range x {
			sums[1+j] -= w * cholesky.Dot(u, u) * (0.5 - first - outcomes[i]) * v
		}
	}
	return sums
}

// Step sums the moments of the columns, finds the optimum, and then the tests and confidence limits.
func (f firth) Step(known State) Step {
	if known["moments"] == nil {
		return Step{Len: 1 + 2*len(f.design.columns), Local: f.sums, Apply: f.begin}
	}
	if s := f.optimum(known).Step(known.part("optimum")); s.Len > 0 || f.estimates(known).refused != "" {
		return s.under("optimum")
	}
	return f.tests(known).Step(known.part("tests")).under("tests")
}

// sums returns the number of events and the moments of the columns.
func (f firth) sums(rows *table.Table) []float64 {
	return append([]float64{total(rows.Columns[f.outcome.Name])}, f.moments(rows)...)
}

func (f firth) begin(known State, sum []float64) (State, error) {
	start := make([]float64, len(f.names()))
	start[0] = f.Start(sum[0]/max(known.one("rows"), 1), 1)
	return known.with("start", start...).with("moments", slices.Clone(sum[1:])...), counts(sum[:1])
}

func (f firth) estimates(known State) estimates {
	return newEstimates(known.part("optimum").part(searchAt(0)), f.names(), f.design)
}

func (f firth) Reveals() string {
	return strength + ", and the totals in each step that lead there, to each interval and to each test."
}

// Result returns the odds ratios. Errors are Wald's, from the information at the estimates.
func (f firth) Result(known State) Answer {
	own, e := known.part("optimum").part(searchAt(0)), f.estimates(known)
	if e.refused != "" {
		return Answer{Refused: e.refused}
	}
	e.ratio = f.ratio
	s, p := f.scaled(scales(f.spans(), known["moments"], known.one("rows"))), f.tests(known)
	a := Answer{
		Note:   e.note(f.design),
		Glance: map[string]Number{"nobs": Number(known.one("rows")), "logLik": Number(-own.one("loss"))},
	}
	a.noted("Estimates have Firth's penalty; intervals are by profile likelihood.")
	e.tell(&a, 0, s.combinations(len(e.names)))
	for i := range a.Terms {
		t, shift := &a.Terms[i], Number(0)
		if t.Estimate != t.Estimate {
			continue
		}
		if i == 0 {
			shift = Number(-f.design.middleOffset())
			*t = e.shifted(*t, float64(shift))
		}
		zero := known.part("tests").part(searchAt(3 * i))
		more := Figures{"wald.low": t.ConfLow, "wald.high": t.ConfHigh, "p.profile": notDefined}
		if t.More = &more; zero.one("outcome") == found {
			more["p.profile"] = chiSquaredTail(2*(zero.one("loss")-own.one("loss")), 1)
		}
		t.ConfLow = p.reached(known.part("tests"), 3*i+1) + shift
		t.ConfHigh = p.reached(known.part("tests"), 3*i+2) + shift
	}
	a.Model = f.design.model(scaleOf[f.ratio], f.outcome, a.Terms)
	return a
}
