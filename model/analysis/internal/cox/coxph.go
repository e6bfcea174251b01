package cox

import (
	"cmp"
	"fmt"
	"iter"
	"math"
	"slices"

	"consilium/internal/base/words"
	"consilium/model/analysis/internal/design"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/internal/rcall"
	"consilium/model/analysis/internal/survival"
	"consilium/model/analysis/result"
	"consilium/model/fitted"
	"consilium/model/formula"
	"consilium/model/table"
)

// Model is Cox regression stratified by hospital (Cox 1972, Journal of the Royal Statistical Society B 34, 187). Risk sets lie
// within a hospital, so the log partial likelihood is a sum over hospitals.
type Model struct {
	survival.Outcome
	Design         *design.Design
	breslow        bool
	outcome        *table.Variable // of Fine and Gray's model, which has other events beside this one; else nil
	cause          int             // the level of outcome that is the modelled event
	sandwich       *fit.Sandwich   // nil: model-based standard errors
	competing      bool            // the event is one of several causes, and the others count as censoring
	onBothSides    []string        // variables of the outcome that the terms use, too
	weighted       bool
	LikelihoodOnly bool // the fit serves a likelihood ratio test, and needs no diagnostics
}

var CoxphKind = rcall.Kind{
	Name:     "coxph",
	Examples: []string{"coxph(Surv(days, died) ~ age + arm + strata(hospital))"},
	Answers: "hazard ratios, concordance, tests of proportional hazards. `Surv(from, to, died)` is delayed entry, `Surv(days, " +
		"outcome == \"relapse\")` a cause-specific hazard",
	InR:   "`coxph`, `concordance`, `cox.zph`",
	Exact: "with `strata(hospital)`",
	Near: "`cox.zph` with the `km` transform. Without `strata(hospital)` the baseline hazard is piecewise, in intervals of " +
		"at least 10 events, and estimates are within half a standard error",
	Refused: "the model diverges; in a study without `strata(hospital)`: delayed entry, or intervals so coarse " +
		"that an estimate could be off by half a standard error",
	Asks:  "How strongly {are} {of} related to the time until {outcome}?",
	Title: "What the time until {outcome} is related to",
	Read:  coxph,
	Modes: rcall.Modes{
		rcall.ModeSums: slices.Concat(rcall.AllTerms, rcall.SandwichOptions, []string{rcall.OptionHospitalStrata, rcall.OptionStrata}),
	},
}

// coxph reads coxph(Surv(time, event) ~ … + strata(hospital)).
func coxph(c rcall.Call) (*engine.Spec, error) {
	const example = "coxph(Surv(days, died) ~ age + sex + strata(hospital))"
	left, right, err := c.Formula(example, append(rcall.SandwichArguments, "ties")...)
	if err != nil {
		return nil, err
	}
	p := Model{}
	if p.Outcome, err = survival.ReadSurv(c, left); err != nil {
		return nil, err
	}
	p.competing = p.HasOtherCauses(c.Dictionary)
	return p.newSpec(rcall.Options{Call: c, Example: example}, right)
}

// newSpec reads the right side and the options that coxph and crr share. Without strata(hospital) the method becomes a [Piecewise].
func (p Model) newSpec(o rcall.Options, right formula.Expr) (*engine.Spec, error) {
	var err error
	if p.Design, err = design.Read(o.Call, right); err != nil {
		return nil, err
	}

	outcome := o.Args[0].Args[0].Names()
	p.onBothSides = slices.DeleteFunc(right.Names(), func(name string) bool {
		return !slices.Contains(outcome, name) || o.Dictionary.Find(name) == nil
	})

	sandwich := fit.ReadSandwich(&o)
	p.breslow = o.Choice("ties", "efron", "efron", "breslow") == "breslow"
	p.LikelihoodOnly = o.LikelihoodOnly
	p.weighted = o.Has("weights")
	if sandwich != nil {
		p.sandwich = sandwich
	}

	switch {
	case o.Err != nil:
		return nil, o.Err
	case len(p.Design.Columns) == 0 && !(o.LikelihoodOnly && p.Design.ByHospital):
		// A stratified model without columns is allowed as the null model of a likelihood ratio test.
		return nil, right.Errorf("besides strata(hospital) there is nothing to estimate")
	case !p.Design.ByHospital && p.Entry != nil:
		return nil, right.Errorf("add + strata(hospital): with delayed entry, a patient could otherwise be the only one at risk " +
			"in an interval")
	}

	spec := &engine.Spec{
		Needs:      slices.Concat(p.Outcome.Variables(), p.Design.Variables(), p.sandwich.Variables()),
		Invalid:    p.Outcome.Invalid(),
		Advice:     p.Advice(),
		MustVary:   p.Event.Name,
		Groups:     slices.Concat(p.Design.InteractionGroups(), p.Design.StrataGroups(), p.sandwich.Groups()),
		Method:     p,
		Parameters: 1 + len(p.Design.Columns),
	}

	spec.Retired = p.checkOutcomeAmongTerms(o)
	if p.Uncensored { // a hospital contributes to the likelihood through the order of its times
		spec.MustVary = p.Exit.Name
	}
	if p.outcome != nil {
		spec.Needs = append(spec.Needs, p.outcome.Name)
		spec.Advice = survival.Outcome{Event: p.outcome}.Advice()
	}

	// Risk sets across hospitals cannot be summed without disclosing patients, so a piecewise baseline hazard replaces them.
	if !p.Design.ByHospital {
		model := Piecewise{Model: p}
		if p.Design.Strata != nil {
			if model.by, err = o.Crossing(p.Design.Strata); err != nil {
				return nil, err
			}
			spec.Needs = engine.Union(spec.Needs, []string{model.by.Name})
		}
		spec.Method = model
	}

	return spec, nil
}

// search returns the objective of Newton's method: this hospital's negative log partial likelihood, summed over its strata.
func (p Model) search(state engine.State) fit.Objective {
	return fit.Objective{Columns: p.Design.Names(), Evaluate: func(weights []float64, rows *table.Table) fit.Derivatives {
		total := fit.NewDerivatives(len(weights)).Values()
		_, cohorts := p.cohorts(state, rows)
		for _, c := range cohorts {
			for i, x := range c.partialLikelihood(weights).Values() {
				total[i] += x
			}
		}
		return fit.DerivativesOf(total, len(weights))
	}}
}

func (p Model) scales(state engine.State) []design.Scale {
	return design.Scales(p.Design.Spans(), state[fit.KeyMoments], state.Scalar(engine.KeyRows))
}

// lifeTable returns the life table behind the km transform of the tests of proportional hazards.
func (p Model) lifeTable() survival.LifeTable {
	return survival.LifeTable{Outcome: p.Outcome}
}

// PatientsPerCheck is the least number of patients for each column at which diagnostics are computed. They reveal as many numbers as
// six Newton steps, and more numbers than the patients have values could be solved for those values.
const PatientsPerCheck = 10

func (p Model) hasDiagnostics(state engine.State) bool {
	return !p.LikelihoodOnly && p.outcome == nil && state.Scalar(engine.KeyRows) >= float64(PatientsPerCheck*(1+len(p.Design.Columns)))
}

// Step sums the events and the moments of the columns, and then takes Newton steps, beside the first of which the life table is
// counted. The diagnostics and the meat of the sandwich come last.
func (p Model) Step(state engine.State) engine.Step {
	if state[fit.KeyMoments] == nil {
		return p.firstStep(true) // for the tests of proportional hazards
	}

	search := p.search(state).Step(state)
	times := engine.Step{}
	update := search.Apply
	if state[keyNullLoss] == nil { // the first loss is that of the null model
		search.Apply = func(state engine.State, sum []float64) (engine.State, error) {
			return update(state.With(keyNullLoss, sum[0]), sum)
		}
	}
	if p.hasDiagnostics(state) && slices.Contains(p.transforms(), "km") {
		times = p.lifeTable().Step(state)
	}
	if both := engine.Concat(search, times); both.Len > 0 || p.diverges(state) != "" {
		return both
	}

	var checks, meat engine.Step
	if p.hasDiagnostics(state) && state[keyDiagnostics] == nil {
		length := concordanceLength + len(p.transforms())*zphLength(len(p.Design.Columns))
		checks = engine.Store(keyDiagnostics, length, func(rows *table.Table) []float64 { return p.diagnostics(state, rows) })
	}
	if p.needsSandwich(state) {
		meat = p.sandwich.Step(len(p.Design.Columns), func(rows *table.Table) (*table.Table, iter.Seq2[int, []float64]) {
			rows, cohorts := p.cohorts(state, rows)
			return rows, eachOf(cohorts, func(c cohort) [][]float64 { return c.scoreResiduals(state[fit.KeyWeights]) })
		})
	}

	return engine.Concat(checks, meat)
}

// firstStep sums the events and the moments of the columns. The moments of the times could show an outlier, and are 0 unless withTimes.
func (p Model) firstStep(withTimes bool) engine.Step {
	k := len(p.Design.Columns)
	return engine.Step{
		Len: 1 + 2 + 2*k,
		Local: func(rows *table.Table) []float64 {
			times := make([]float64, 2)
			if withTimes {
				times = design.Moments([]design.Span{design.SpanOf(0, p.Exit.Range[1])}, design.AsColumn(rows.Columns[p.Exit.Name]))
			}
			return slices.Concat([]float64{num.Sum(rows.Columns[p.Event.Name])}, times,
				design.Moments(p.Design.Spans(), p.Design.Matrix(rows, k)))
		},
		Apply: func(state engine.State, sum []float64) (engine.State, error) {
			events := sum[0]
			times := sum[1:3]
			columns := sum[3:]
			state = state.With(fit.KeyEvents, events).With(keyObserved, times...).With(fit.KeyMoments, columns...)
			return state.With(fit.KeyWeights, make([]float64, k)...), engine.CheckCounts(sum[:1])
		},
	}
}

// needsSandwich reports whether a search that has ended still lacks the meat for its robust standard errors.
func (p Model) needsSandwich(state engine.State) bool {
	return p.sandwich != nil && state[fit.KeyMeat] == nil && fit.HasEstimates(state) && p.diverges(state) == ""
}

// diverges says why there is no answer if the partial likelihood has no maximum, and is empty otherwise. Where a level has no
// events the other coefficients converge to those of the remaining patients. Where a number orders the events, every risk set is
// dominated by one patient, and no coefficient means anything.
func (p Model) diverges(state engine.State) string {
	const advice = "leave out what is measured at or after the event"
	if state.Scalar(fit.KeyStatus) == fit.Unfinished {
		return "the Cox model does not converge: a variable nearly orders the events; " + advice
	}

	diverging := state[fit.KeyDiverging]
	for j, c := range p.Design.Columns {
		// A number with only two values is an indicator, and diverges as a level does.
		isNumber := func(f int) bool {
			v := p.Design.Factors[f].Variable
			return v.Levels == nil && (v.Step == 0 || v.Range[1]-v.Range[0] > v.Step)
		}
		alone := len(c.Factors) == 1 && isNumber(c.Factors[0])
		// The columns' weights come last: a Piecewise model has those of its intervals before them.
		if alone && diverging != nil && diverging[len(diverging)-len(p.Design.Columns)+j] == 1 {
			return "the Cox model does not converge: " + c.Name + " orders the events, so its coefficient is infinite; " + advice
		}
	}

	return ""
}

// eachOf numbers the patients of all cohorts.
func eachOf(cohorts []cohort, of func(c cohort) [][]float64) iter.Seq2[int, []float64] {
	return func(yield func(int, []float64) bool) {
		row := 0
		for _, c := range cohorts {
			for _, own := range of(c) {
				if !yield(row, own) {
					return
				}
				row++
			}
		}
	}
}

// diagnostics returns the sums for the concordance and for the tests of proportional hazards.
func (p Model) diagnostics(state engine.State, rows *table.Table) []float64 {
	rows, cohorts := p.cohorts(state, rows)
	var pairs pairCounts
	zph := make([]float64, len(p.transforms())*zphLength(len(p.Design.Columns)))

	// Meat sums the squares and the product of each patient's two influences, by cluster if there are clusters.
	meat := cmp.Or(p.sandwich, &fit.Sandwich{}).Meat(2, rows, eachOf(cohorts, func(c cohort) [][]float64 {
		own, influences := c.concordance(c.scores(state[fit.KeyWeights]))
		pairs.add(own)
		return influences
	}))

	for _, c := range cohorts {
		for i, x := range c.zph(c.scores(state[fit.KeyWeights]), p.transformed(state)) {
			zph[i] += x
		}
	}

	sums := concordanceSums{pairCounts: pairs, aa: meat.Triangle[0], an: meat.Triangle[1], nn: meat.Triangle[2]}
	return append(sums.values(), zph...)
}

// partialLikelihood returns the negative log partial likelihood with its derivatives. Each event adds log Σ exp(score) over its risk
// set minus its own score. The gradient is the risk set's mean of the columns minus the patient's, and the Hessian their covariance.
func (c cohort) partialLikelihood(weights []float64) fit.Derivatives {
	total := fit.NewDerivatives(len(weights))
	mean := make([]float64, len(weights))
	scores := c.scores(weights)
	for i, died := range c.died {
		if !died {
			continue
		}
		total.Loss -= c.weight[i] * scores[i]
		for j, v := range c.x[i] {
			total.Gradient[j] -= c.weight[i] * v
		}
	}

	for d := range c.deaths(scores) {
		total.Loss += d.weight * math.Log(d.risk())
		for j, v := range d.mean(mean) {
			total.Gradient[j] += d.weight * v
		}
		d.variance(d.weight, mean, total)
	}
	return total
}

// Result returns hazard ratios, and the likelihood ratio test against a model without variables.
func (p Model) Result(state engine.State) result.Answer {
	e := fit.NewEstimates(state, p.search(state).Columns, p.Design)
	e.Ratio = "hazard"
	e.MarkSeparated(state, p.Design, p.scales(state), 0)
	if why := cmp.Or(p.diverges(state), e.Refusal); why != "" {
		return result.Answer{Refused: why}
	}

	parameters := len(e.Names) - len(e.Cholesky.Dependent)
	g := fit.GlanceOf(-state.Scalar(fit.KeyLoss), state.Scalar(fit.KeyEvents), float64(parameters)) // R counts events for the BIC
	statistic := 2 * (state.Scalar(keyNullLoss) - state.Scalar(fit.KeyLoss))
	g["nobs"] = result.Number(state.Scalar(engine.KeyRows))
	g["nevent"] = result.Number(state.Scalar(fit.KeyEvents))
	g["statistic"] = result.Number(statistic)
	g["parameter"] = result.Number(parameters)
	g["p.value"] = fit.ChiSquaredTail(statistic, parameters)
	a := result.Answer{Note: e.Note(p.Design), Glance: g}
	p.warnOfOutcomeAmongTerms(&a)
	e.AddTerms(&a, 0, fit.Slopes(len(e.Weights), 0, p.scales(state), 1))
	fit.AddTermTests(&a, p.Design, 0)
	a.Model = p.model(state, a.Terms)
	a.Means = p.means(state)
	if state[fit.KeyMeat] != nil {
		p.sandwich.Describe(&a, state)
	}

	if sums := state[keyDiagnostics]; sums != nil {
		g["concordance"], g["std.error.concordance"], a.Pairs = concordanceSumsOf(sums).result()
		// The score test holds only at a finite optimum.
		if state.Scalar(fit.KeyStatus) == fit.Found {
			a.ZPH = p.zphTests(state[fit.KeyHessian], sums[concordanceLength:])
		}
	}
	return a
}

// checkOutcomeAmongTerms refuses a term such as age:log(time), which is often meant as an effect that changes with time. A variable that
// is only a part of the time, as the date of entry can be, may be known at the start.
func (p Model) checkOutcomeAmongTerms(o rcall.Options) error {
	for _, v := range []*table.Variable{p.Exit, p.Event} {
		reads := []string{v.Name}
		if made := o.FindDerived(v.Name); made != nil {
			reads = made.Reads
		}
		if len(reads) == 1 && slices.Contains(p.onBothSides, reads[0]) {
			return fmt.Errorf("%s is on both sides of the formula, so the estimates would be biased: a term with the patient's own outcome "+
				"is no time-dependent covariate. Leave it out; with strata(hospital) the answer tests whether hazard ratios change with time",
				reads[0])
		}
	}
	return nil
}

// warnOfOutcomeAmongTerms adds R's warning about the other variables that are on both sides.
func (p Model) warnOfOutcomeAmongTerms(a *result.Answer) {
	if len(p.onBothSides) > 0 {
		engine.AddNote(a, "Warning: a variable appears on both the left and right sides of the formula: "+words.And(p.onBothSides)+
			". Such a term uses the patient's own outcome, so the estimates are biased; it is not a time-dependent covariate. With "+
			"strata(hospital) the answer tests whether hazard ratios change with time.")
	}
}

// means returns the values by which R centres the columns. With weights R's are weighted, and these are not known.
func (p Model) means(state engine.State) (means []result.Number) {
	if p.weighted {
		return nil
	}

	for j, s := range p.scales(state) {
		if p.Design.IsSign(p.Design.Columns[j]) {
			s.Center = 0
		}
		means = append(means, result.Number(s.Center))
	}
	return means
}

// model chooses an intercept that makes the score 0 at the means of all columns.
func (p Model) model(state engine.State, terms []result.Term) *fitted.Model {
	average := result.Term{}
	for i, s := range p.scales(state) {
		if estimate := terms[i].Estimate; !math.IsNaN(float64(estimate)) {
			average.Estimate -= estimate * result.Number(s.Center)
		}
	}
	return p.Design.FittedModel(fitted.Hazard, p.Event, append([]result.Term{average}, terms...))
}

func (p Model) Reveals() string {
	return "How strongly each item is related to the time until the event, the number of events, and the totals in each step that " +
		"lead there. " + survival.RevealsExits
}

// HasPartialLikelihood reports whether a method is a Cox model whose nested models can be compared by a likelihood ratio test.
func HasPartialLikelihood(m engine.Method) bool {
	p, ok := m.(Model)
	return ok && p.sandwich == nil
}
