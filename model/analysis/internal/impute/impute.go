package impute

import (
	"fmt"
	"math"
	"slices"
	"strconv"

	"consilium/internal/base/cores"
	"consilium/model/analysis/internal/cox"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/internal/rcall"
	"consilium/model/formula"
	"consilium/model/table"
)

// ChainedEquations wraps a method in multiple imputation by chained equations (van Buuren, Groothuis-Oudshoorn 2011, Journal of
// Statistical Software 45(3)). The method runs on each of the m completed tables in the same rounds, and [rubin] pools the results.
//
// The imputation models are fitted to all patients, imputed values included (data augmentation: Tanner, Wong 1987, Journal of the
// American Statistical Association 82, 528). A sum over the observed cases alone, subtracted from a sum over all, would disclose the
// few incomplete ones.
type ChainedEquations struct {
	Inner      engine.Method
	covariates []covariate // the question's variables, as the imputation models use them
	M          int
	strata     bool // each hospital has an intercept of its own in these models, as in the question
	text       string
	memory     *completedCache
}

const (
	minImputations     = 2
	maxImputations     = 100
	defaultImputations = 5 // as in R

	Sweeps           = 10 // over all incomplete variables
	longSweeps       = 20 // where longMissingShare of the patients lack one
	longMissingShare = 1. / 3
	maxMissingShare  = 1. / 2 // beyond it the answer would reflect the imputation model more than the patients

	// minResidualDF is how many more observed values a variable needs than its imputation model has columns. With fewer, the model
	// is fitted mostly to its own imputations.
	minResidualDF = 10

	// maxImputedSums keeps a round within a megabyte or two.
	maxImputedSums = 100_000
)

// imputable lists the questions whose coefficients can be pooled.
var imputable = []string{"glm", "lm", "coxph"}

const imputedExample = "pool(with(mice(m = 20, seed = 1), glm(died ~ age + smoker, binomial)))"

var Kind = rcall.Kind{
	Name:     "pool",
	Examples: []string{imputedExample},
	Answers:  "`glm`, `lm` or `coxph` with multiple imputation, pooled by Rubin's rules",
	InR:      "`mice`, `pool`",
	Exact:    "without missing values",
	Near:     "otherwise it differs from `method = \"norm\"` as two seeds do",
	Refused:  "more than half of the patients lack a variable",
	Read:     pool,
	Modes: rcall.Modes{
		rcall.ModeSums: rcall.Plus(rcall.FixedTerms, rcall.OptionHospitalStrata, rcall.OptionStrata, rcall.OptionOffset,
			rcall.OptionPoisson, rcall.OptionRobust),
	},
}

// pool reads pool(with(mice(m = 20, seed = 1), glm(…))).
func pool(c rcall.Call) (*engine.Spec, error) {
	if len(c.Args) != 1 || c.Args[0].Kind != formula.Call || c.Args[0].Text != "with" || len(c.Args[0].Args) != 2 ||
		c.Args[0].Args[0].Text != "mice" {
		return nil, c.Errorf("write multiple imputation as in %s", imputedExample)
	}

	asked := c.Args[0].Args[1]
	kind, _ := c.Kinds.LookUp(asked.Text)
	if asked.Kind != formula.Call || !slices.Contains(imputable, asked.Text) {
		return nil, asked.Errorf("%s is not supported with multiple imputation: only lm, glm and coxph are, as in %s", asked.Text,
			imputedExample)
	}

	m, err := readMice(c, c.Args[0].Args[0])
	if err != nil {
		return nil, err
	}

	a := ChainedEquations{M: m, memory: &completedCache{}}
	spec, err := kind.Read(c.Inside(asked))
	if err != nil {
		return nil, err
	}

	// A Newton step sums a triangular Hessian for each of the m tables.
	if n := a.M * spec.Parameters * spec.Parameters / 2; n > maxImputedSums {
		return nil, asked.Errorf("%d imputations with %d coefficients need %d totals in one step, over the limit of %d: take a "+
			"smaller m, or leave variables out", a.M, spec.Parameters, n, maxImputedSums)
	}

	if p, ok := spec.Method.(cox.Model); ok {
		p.LikelihoodOnly = true // diagnostics are not pooled, so their sums are skipped
		spec.Method = p
	}

	a.Inner = spec.Method
	a.text = c.String()
	a.covariates, a.strata = readCovariates(c, spec, asked)
	for _, i := range a.covariates {
		if i.variable != nil {
			spec.Imputed = append(spec.Imputed, i.variable.Name)
		}
	}

	spec.Needs = slices.DeleteFunc(spec.Needs, func(name string) bool { return slices.Contains(spec.Imputed, name) })
	spec.Method = a
	return spec, nil
}

// readMice reads mice(m = 20, seed = 1). The seed is part of the text from which hospitals draw.
func readMice(c rcall.Call, mice formula.Expr) (m int, err error) {
	for _, e := range mice.Args {
		if e.Kind == formula.Operator && e.Text == "=" {
			e = e.Args[0]
		}
		if e.Text != "m" && e.Text != "seed" {
			return 0, e.Errorf("%s does not belong here: mice takes m, the number of imputations, and seed, as in %s", e, imputedExample)
		}
	}

	mice.Args = append([]formula.Expr{{}}, mice.Args...) // options stand behind a formula
	o := rcall.Options{Call: c.Inside(mice), Example: imputedExample}
	// The seed is only checked here. It takes effect through the question's text: see secrets.
	o.Number("seed", 0, 0, math.MaxUint32, 1)
	return int(o.Number("m", defaultImputations, minImputations, maxImputations, 1)), o.Err
}

// Step counts the missing values and locates the observed ones. Each sweep then takes one sum for each incomplete variable. The
// steps of the question itself come last, for all imputations side by side.
func (a ChainedEquations) Step(state engine.State) engine.Step {
	switch {
	case state[keyMissing] == nil:
		return engine.Step{Len: len(a.covariates) + 1 + a.locationsLength(), Local: a.countMissing, Apply: a.storeMissing}
	case a.refused(state) != "":
		return engine.Step{}
	}

	if e := a.NextModel(state); e != nil {
		return a.modelStep(state, e)
	}
	return a.analysisStep(state)
}

// storeMissing stores the sum of countMissing: the missing values of each covariate, the complete cases, and the sums for the locations.
func (a ChainedEquations) storeMissing(state engine.State, sum []float64) (engine.State, error) {
	counts := len(a.covariates) + 1
	if err := engine.CheckCounts(sum[:counts]); err != nil {
		return nil, err
	}
	return a.begin(state.With(keyMissing, sum[:counts-1]...).With(keyComplete, sum[counts-1]).With(keyLocations, sum[counts:]...)), nil
}

// modelStep fits one imputation model in each of the m imputations.
func (a ChainedEquations) modelStep(state engine.State, e *ImputationModel) engine.Step {
	return engine.Step{
		Len: a.M * e.Length(),
		Local: func(rows *table.Table) []float64 {
			p := a.impute(state, rows)
			parts := make([][]float64, a.M)
			cores.Each(a.M, func(k int) { parts[k] = e.add(p, k) })
			return slices.Concat(parts...)
		},
		Apply: func(state engine.State, sum []float64) (engine.State, error) {
			var fitted []float64
			for part := range slices.Chunk(sum, e.Length()) {
				fitted = append(fitted, e.solve(part)...)
			}
			return a.begin(state.With(ModelKey(FittedModels(state)), fitted...)), nil
		},
	}
}

// analysisStep advances the question in each completed table.
func (a ChainedEquations) analysisStep(state engine.State) engine.Step {
	steps := make([]engine.Step, a.imputations(state))
	for k := range steps {
		steps[k] = a.Inner.Step(state.Part(ImputationKey(k))).Under(ImputationKey(k))
	}

	all := engine.Concat(steps...)
	all.Local = func(rows *table.Table) []float64 {
		p := a.impute(state, rows)
		parts := make([][]float64, len(steps))
		cores.Each(len(parts), func(k int) {
			if steps[k].Len > 0 {
				parts[k] = steps[k].Local(a.completedTable(state, p, rows, k))
			}
		})
		return slices.Concat(parts...)
	}

	return all
}

// ImputationKey returns the prefix of the question's state in completed table k.
func ImputationKey(k int) string { return keyTable + strconv.Itoa(k) }

// imputations returns the number of completed tables: m, or 1 if nothing is missing.
func (a ChainedEquations) imputations(state engine.State) int {
	if num.Sum(state[keyMissing]) == 0 {
		return 1
	}
	return a.M
}

// refused returns the reason why the imputation is refused, or "".
func (a ChainedEquations) refused(state engine.State) string {
	for i, n := range state[keyMissing] {
		if n > maxMissingShare*state.Scalar(engine.KeyRows) {
			return fmt.Sprintf("%s is missing for most patients, %v of %v: leave it out", a.covariates[i].name, n,
				state.Scalar(engine.KeyRows))
		}
	}

	for i := range a.covariates {
		e := a.modelOf(state, i)
		missing := state[keyMissing][i]
		switch needed := float64(e.Width()-1) + e.fittedIntercepts + minResidualDF; {
		case missing == 0:
		case e.n-missing < needed:
			return fmt.Sprintf("too few patients have %s for its imputation model, which needs %v: leave out variables, or ask without "+
				"pool for the complete cases", a.covariates[i].name, needed)
		case a.M*e.Length() > maxImputedSums:
			return fmt.Sprintf("the imputation model of %s takes %d totals in a step, and %d are allowed: take a smaller m, or join its "+
				"levels", a.covariates[i].name, a.M*e.Length(), maxImputedSums)
		}
	}
	return ""
}

// begin starts the question once the imputation has ended. It skips the AUC, which would double the number of sums.
func (a ChainedEquations) begin(state engine.State) engine.State {
	if a.refused(state) != "" || a.NextModel(state) != nil {
		return state
	}
	for k := range a.imputations(state) {
		state = state.Join(ImputationKey(k), engine.State{
			engine.KeyRows: state[engine.KeyRows], engine.KeyStrata: state[engine.KeyStrata], fit.KeyScoreGroups: {fit.NoAUC},
		})
	}
	return state
}

// ModelKey names the coefficients of a step.
func ModelKey(step int) string { return keyDrawn + strconv.Itoa(step) }

// FittedModels returns how many models have been fitted.
func FittedModels(k engine.State) (n int) {
	for k[ModelKey(n)] != nil {
		n++
	}
	return n
}

func (a ChainedEquations) Reveals() string {
	return fmt.Sprintf("How many patients lack each item. Totals from which missing values are filled in; each hospital weighs its "+
		"patients by chance there. %s, and the totals in each step that lead there, for each of %d tables.", fit.RevealsCoefficients, a.M)
}

// Rounds estimates the number of sums, since it is not known in advance how many variables are incomplete.
func (a ChainedEquations) Rounds() int { return 10 + Sweeps*min(len(a.covariates), usualIncomplete) }

// usualIncomplete is the number of incomplete variables that Rounds assumes.
const usualIncomplete = 3
