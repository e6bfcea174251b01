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
type firth struct{ linearPredictor }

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
	f := linearPredictor{likelihood: binomial}
	if f.outcome, err = c.event(left); err != nil {
		return nil, err
	}
	spec, err := newSpec(f, options{call: c, example: logistfExample}, right)
	if err != nil {
		return nil, err
	}
	spec.method = firth{spec.method.(regression).linearPredictor}
	return spec, nil
}

// optimum returns the search for the estimates. tests returns those that follow from it: where each coefficient is 0, and both
// ends of its interval.
func (f firth) optimum(state State) profile {
	s := f.withScales(scales(f.spans(), state["moments"], state.scalar("rows")))
	return profile{
		at: s.pooled, aims: []profileTarget{{}}, start: state["start"],
		penalty: func(weights []float64, second *cholesky.Factors, rows *table.Table) []float64 {
			return f.penalty(s, weights, second, rows, state.scalar("rows"))
		},
	}
}

func (f firth) tests(state State) profile {
	p, own := f.optimum(state), state.part("optimum").part(searchAt(0))
	p.start, p.least, p.aims = own["weights"], own.scalar("loss"), nil
	for _, c := range f.withScales(scales(f.spans(), state["moments"], state.scalar("rows"))).combinations(len(p.start)) {
		p.aims = append(p.aims, profileTarget{c, 0}, profileTarget{c, -1}, profileTarget{c, 1})
	}
	return p
}

// penalty returns −½ log|I|, of which each patient adds his share, and its derivatives: −Σ h(½ − π)x for the leverages h =
// w·xᵀI⁻¹x.
func (f firth) penalty(s scaledModel, weights []float64, second *cholesky.Factors, rows *table.Table, patients float64) []float64 {
	logarithm := 0.0
	for j, d := range second.Scale {
		if p := second.Pivot(j); p > 0 {
			logarithm += 2*math.Log(d) + math.Log(p)
		}
	}
	sums := make([]float64, 1+len(weights))
	sums[0] = -logarithm / 2 * float64(rows.Rows) / patients
	columns, outcomes, offsets := s.matrix(rows, len(weights)-1)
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
func (f firth) Step(state State) Step {
	if state["moments"] == nil {
		return Step{Len: 1 + 2*len(f.design.columns), Local: f.sums, Apply: f.begin}
	}
	if s := f.optimum(state).Step(state.part("optimum")); s.Len > 0 || f.estimates(state).refusal != "" {
		return s.under("optimum")
	}
	return f.tests(state).Step(state.part("tests")).under("tests")
}

// sums returns the number of events and the moments of the columns.
func (f firth) sums(rows *table.Table) []float64 {
	return append([]float64{sumOf(rows.Columns[f.outcome.Name])}, f.moments(rows)...)
}

func (f firth) begin(state State, sum []float64) (State, error) {
	start := make([]float64, len(f.names()))
	start[0] = f.Start(sum[0]/max(state.scalar("rows"), 1), 1)
	return state.with("start", start...).with("moments", slices.Clone(sum[1:])...), checkCounts(sum[:1])
}

func (f firth) estimates(state State) estimates {
	return newEstimates(state.part("optimum").part(searchAt(0)), f.names(), f.design)
}

func (f firth) Reveals() string {
	return revealsCoefficients + ", and the totals in each step that lead there, to each interval and to each test."
}

// Result returns the odds ratios. Errors are Wald's, from the information at the estimates.
func (f firth) Result(state State) Answer {
	own, e := state.part("optimum").part(searchAt(0)), f.estimates(state)
	if e.refusal != "" {
		return Answer{Refused: e.refusal}
	}
	e.ratio = f.ratio
	s, p := f.withScales(scales(f.spans(), state["moments"], state.scalar("rows"))), f.tests(state)
	a := Answer{
		Note:   e.note(f.design),
		Glance: map[string]Number{"nobs": Number(state.scalar("rows")), "logLik": Number(-own.scalar("loss"))},
	}
	addNote(&a, "Estimates have Firth's penalty; intervals are by profile likelihood.")
	e.addTerms(&a, 0, s.combinations(len(e.names)))
	for i := range a.Terms {
		t, shift := &a.Terms[i], Number(0)
		if t.Estimate != t.Estimate {
			continue
		}
		if i == 0 {
			shift = Number(-f.design.middleOffset())
			*t = e.shifted(*t, float64(shift))
		}
		zero := state.part("tests").part(searchAt(3 * i))
		more := Figures{"wald.low": t.ConfLow, "wald.high": t.ConfHigh, "p.profile": notDefined}
		if t.More = &more; zero.scalar("outcome") == found {
			more["p.profile"] = chiSquaredTail(2*(zero.scalar("loss")-own.scalar("loss")), 1)
		}
		t.ConfLow = p.reached(state.part("tests"), 3*i+1) + shift
		t.ConfHigh = p.reached(state.part("tests"), 3*i+2) + shift
	}
	a.Model = f.design.fittedModel(scaleOf[f.ratio], f.outcome, a.Terms)
	return a
}
