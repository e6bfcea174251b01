package analysis

import (
	"fmt"
	"math"
	"slices"
	"strconv"

	"consilium/model/formula"
	"consilium/model/table"
)

// chainedEquations asks a question of all patients, also of those who lack some of its variables. Gaps are filled in m times by chained
// equations (van Buuren, Groothuis-Oudshoorn 2011, Journal of Statistical Software 45(3)). The question is asked of each of the
// m tables, and Rubin's rules make one answer of the m ([rubin]). The same sums serve all m tables.
//
// The models that fill in gaps are fitted to all patients, with their filled-in values (data augmentation: Tanner, Wong 1987,
// Journal of the American Statistical Association 82, 528). Models of the patients who have a value would show the few who lack
// it, beside a sum over all.
type chainedEquations struct {
	inner      Method
	covariates []covariate // the question's variables, as models that fill in have them
	m          int
	strata     bool // each hospital has an intercept of its own in these models, as in the question
	perturbs   bool // among hospitals: see mixed
	text       string
	memory     *completedCache
}

const (
	minImputations     = 2
	maxImputations     = 100
	defaultImputations = 5 // as in R

	sweeps           = 10 // through all variables with gaps
	longSweeps       = 20 // where longMissingShare of the patients lack one
	longMissingShare = 1. / 3
	maxMissingShare  = 1. / 2 // of the patients; beyond, an answer would tell of the model and not of them

	// maxImputedSums keeps a round within a megabyte or two.
	maxImputedSums = 100_000
)

// imputable lists the questions whose coefficients can be pooled.
var imputable = []string{"glm", "lm", "coxph"}

const imputedExample = "pool(with(mice(m = 20, seed = 1), glm(died ~ age + smoker, binomial)))"

var imputedKind = kindSpec{
	Name:     "pool",
	Examples: []string{imputedExample},
	Answers:  "`glm`, `lm` or `coxph` with multiple imputation, pooled by Rubin's rules",
	InR:      "`mice`, `pool`",
	Exact:    "without missing values",
	Near:     "otherwise it differs from R as two seeds do there",
	Refused:  "more than half of the patients lack a variable",
	read:     pool,
	Modes:    modes{modeSums: plus(fixedTerms, optionHospitalStrata, optionStrata, optionOffset, optionPoisson, optionRobust)},
}

// pool reads pool(with(mice(m = 20, seed = 1), glm(…))).
func pool(c call) (*Spec, error) {
	if len(c.Args) != 1 || c.Args[0].Kind != formula.Call || c.Args[0].Text != "with" || len(c.Args[0].Args) != 2 ||
		c.Args[0].Args[0].Text != "mice" {
		return nil, c.Errorf("gaps are filled in as in %s", imputedExample)
	}
	asked := c.Args[0].Args[1]
	kind, _ := c.kinds.lookUp(asked.Text)
	if asked.Kind != formula.Call || !slices.Contains(imputable, asked.Text) {
		return nil, asked.Errorf("%s is not answered from filled-in values: only lm, glm and coxph are, as in %s", asked.Text,
			imputedExample)
	}
	m, err := readMice(c, c.Args[0].Args[0])
	if err != nil {
		return nil, err
	}
	a := chainedEquations{m: m, perturbs: !c.Exact, memory: &completedCache{}}
	spec, err := kind.read(c.inside(asked))
	if err != nil {
		return nil, err
	}
	if n := a.m * spec.parameters * spec.parameters / 2; n > maxImputedSums {
		return nil, asked.Errorf("%d tables with %d coefficients take %d totals in a step, and %d are allowed: take a smaller m, or leave "+
			"variables out", a.m, spec.parameters, n, maxImputedSums)
	}
	if p, ok := spec.method.(coxModel); ok {
		p.likelihoodOnly = true // no reader sees how good each of the models is
		spec.method = p
	}
	a.inner, a.text = spec.method, c.String()
	a.covariates, a.strata = readCovariates(c, spec, asked)
	for _, i := range a.covariates {
		if i.variable != nil {
			spec.imputed = append(spec.imputed, i.variable.Name)
		}
	}
	spec.needs = slices.DeleteFunc(spec.needs, func(name string) bool { return slices.Contains(spec.imputed, name) })
	spec.method = a
	return spec, nil
}

// readMice reads mice(m = 20, seed = 1). The seed is part of the text from which hospitals draw.
func readMice(c call, mice formula.Expr) (m int, err error) {
	for _, e := range mice.Args {
		if e.Kind == formula.Operator && e.Text == "=" {
			e = e.Args[0]
		}
		if e.Text != "m" && e.Text != "seed" {
			return 0, e.Errorf("%s does not belong here: mice takes m, the number of tables, and seed, as in %s", e, imputedExample)
		}
	}
	mice.Args = append([]formula.Expr{{}}, mice.Args...) // options stand behind a formula
	o := options{call: c.inside(mice), example: imputedExample}
	o.number("seed", 0, 0, math.MaxUint32, 1)
	return int(o.number("m", defaultImputations, minImputations, maxImputations, 1)), o.err
}

// Step counts the missing values and locates the observed ones. Each sweep then takes one sum for each incomplete variable. The
// steps of the question itself come last, for all imputations side by side.
func (a chainedEquations) Step(state State) Step {
	switch {
	case state["gaps"] == nil:
		return Step{Len: len(a.covariates) + 1 + a.locationsLength(), Local: a.countMissing, Apply: a.storeMissing}
	case a.refused(state) != "":
		return Step{}
	}

	if e := a.nextModel(state); e != nil {
		return a.modelStep(state, e)
	}
	return a.analysisStep(state)
}

func (a chainedEquations) storeMissing(state State, sum []float64) (State, error) {
	some := len(a.covariates) + 1
	if err := checkCounts(sum[:some]); err != nil {
		return nil, err
	}
	return a.begin(state.with("gaps", sum[:some-1]...).with("complete", sum[some-1]).with("places", sum[some:]...)), nil
}

// modelStep fits one imputation model in each of the m imputations.
func (a chainedEquations) modelStep(state State, e *imputationModel) Step {
	return Step{
		Len: a.m * e.length(),
		Local: func(rows *table.Table) []float64 {
			p, parts := a.impute(state, rows), make([][]float64, a.m)
			parallel(a.m, func(k int) { parts[k] = e.add(p, k) })
			return slices.Concat(parts...)
		},
		Apply: func(state State, sum []float64) (State, error) {
			var fitted []float64
			for part := range slices.Chunk(sum, e.length()) {
				fitted = append(fitted, e.solve(part)...)
			}
			return a.begin(state.with(modelKey(fittedModels(state)), fitted...)), nil
		},
	}
}

// analysisStep advances the question in each completed table.
func (a chainedEquations) analysisStep(state State) Step {
	steps := make([]Step, a.imputations(state))
	for k := range steps {
		steps[k] = a.inner.Step(state.part(imputationKey(k))).under(imputationKey(k))
	}

	all := concat(steps...)
	all.Local = func(rows *table.Table) []float64 {
		p, parts := a.impute(state, rows), make([][]float64, len(steps))
		parallel(len(parts), func(k int) {
			if steps[k].Len > 0 {
				parts[k] = steps[k].Local(a.completedTable(state, p, rows, k))
			}
		})
		return slices.Concat(parts...)
	}

	return all
}

// imputationKey is the name under which the question to table k keeps what it knows.
func imputationKey(k int) string { return KEY("table") + strconv.Itoa(k) }

// imputations returns how many tables the question is asked of. Without gaps all m are the same, and one is enough.
func (a chainedEquations) imputations(state State) int {
	if sumOf(state["gaps"]) == 0 {
		return 1
	}
	return a.m
}

// refused says why gaps are not filled in. It is empty if they are.
func (a chainedEquations) refused(state State) string {
	for i, n := range state["gaps"] {
		if n > maxMissingShare*state.scalar("rows") {
			return fmt.Sprintf("%s is missing for most patients, %v of %v: leave it out", a.covariates[i].name, n, state.scalar("rows"))
		}
	}
	for i := range a.covariates {
		if e := a.modelOf(state, i); state["gaps"][i] > 0 && a.m*e.length() > maxImputedSums {
			return fmt.Sprintf("the model that fills in %s takes %d totals in a step, and %d are allowed: take a smaller m, or join its "+
				"levels", a.covariates[i].name, a.m*e.length(), maxImputedSums)
		}
	}
	return ""
}

// begin asks the question when all gaps are filled in. It leaves out the sums that say how good the model is, which would be as
// many again.
func (a chainedEquations) begin(state State) State {
	if a.refused(state) != "" || a.nextModel(state) != nil {
		return state
	}
	for k := range a.imputations(state) {
		state = state.join(imputationKey(k), State{"rows": state["rows"], "strata": state["strata"], "lots": {noLots}})
	}
	return state
}

// modelKey names the coefficients of a step.
func modelKey(step int) string { return KEY("drawn") + strconv.Itoa(step) }

// fittedModels returns how many models have been fitted.
func fittedModels(k State) (n int) {
	for k[modelKey(n)] != nil {
		n++
	}
	return n
}

func (a chainedEquations) Reveals() string {
	return fmt.Sprintf("How many patients lack each item. Totals from which missing values are filled in; each hospital weighs its "+
		"patients by chance there. %s, and the totals in each step that lead there, for each of %d tables.", revealsCoefficients, a.m)
}

// rounds estimates how many sums it takes. How many variables have gaps is not known in advance.
func (a chainedEquations) rounds() int { return 10 + sweeps*min(len(a.covariates), usualIncomplete) }

const usualIncomplete = 3
