package impute

import (
	"fmt"
	"math"
	"slices"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/result"
	"consilium/model/fitted"
)

// rubin pools m estimates and their variances (Rubin 1987, Multiple Imputation for Nonresponse in Surveys, 3.1; Barnard, Rubin 1999,
// Biometrika 86, 948). complete is the complete-data degrees of freedom. surplus is the between-imputation variance that the
// resampling adds, as a share of the within-imputation variance.
func rubin(estimates, variances []float64, complete, surplus float64) (estimate, stdError float64, more result.Figures) {
	m := float64(len(estimates))
	estimate = num.Sum(estimates) / m
	within := num.Sum(variances) / m
	between := 0.
	for _, x := range estimates {
		between += (x - estimate) * (x - estimate) / (m - 1)
	}

	if m == 1 { // nothing is missing
		between = 0
	}

	// lambda is the share of the total variance that is due to missing values. Barnard and Rubin's degrees of freedom combine those of
	// the observed data with Rubin's original (m − 1)/lambda², by adding their inverses.
	between = (1 + 1/m) * max(0, between-surplus*within)
	total := within + between
	lambda := between / total
	riv := between / within
	df := math.Inf(1)
	if !math.IsInf(complete, 1) {
		df = (complete + 1) / (complete + 3) * complete * (1 - lambda)
	}

	if lambda > 0 {
		old := (m - 1) / math.Pow(max(lambda, 1e-4), 2) // mice has the same floor
		df = 1 / (1/old + 1/df)
	}

	// As in mice: the fraction of missing information, the share of the variance that is due to missing values, and the relative
	// increase in variance.
	more = result.Figures{
		"df":     result.Number(df),
		"fmi":    result.Number((riv + 2/(df+3)) / (1 + riv)),
		"lambda": result.Number(lambda),
		"riv":    result.Number(riv),
	}

	return estimate, math.Sqrt(total), more
}

// Result pools the results of all imputations.
func (a ChainedEquations) Result(state engine.State) result.Answer {
	if why := a.refused(state); why != "" {
		return result.Answer{Refused: why}
	}

	all := make([]result.Answer, a.imputations(state))
	for k := range all {
		all[k] = a.Inner.Result(state.Part(ImputationKey(k)))
		if all[k].Refused != "" {
			return result.Answer{Refused: all[k].Refused}
		}
	}

	pooled := result.Answer{
		Note:       all[0].Note,
		Glance:     map[string]result.Number{},
		Imputation: &result.Imputation{M: a.M, Complete: result.Count(state.Scalar(keyComplete)), Filled: map[string]result.Count{}},
	}

	for _, name := range []string{"nobs", "nevent"} {
		if _, ok := all[0].Glance[name]; ok {
			sum := 0. // resampling changes the count in each table, and cancels in the mean
			for _, one := range all {
				sum += float64(one.Glance[name])
			}
			pooled.Glance[name] = result.Number(math.Round(sum / float64(len(all))))
		}
	}

	for i, n := range state[keyMissing] {
		if n > 0 {
			pooled.Filled[a.covariates[i].name] = result.Count(n)
		}
	}

	for i := range all[0].Terms {
		pooled.Terms = append(pooled.Terms, a.pooled(state, all, i))
	}
	if len(all) > 1 {
		engine.AddNote(&pooled, a.note())
	}

	pooled.Model = meanModel(all)
	return pooled
}

// note says how the imputations differ from those of R's mice, and whether there are few of them.
func (a ChainedEquations) note() string {
	text := `These figures are approximate: numbers are imputed from a normal model, as with method = "norm" in R, and from the ` +
		"question's variables only. R's default, predictive mean matching from all columns, draws observed values; with a few " +
		"dozen patients its estimates can be more than a standard error away."

	if a.M < fewImputations {
		text += fmt.Sprintf(" With m = %d the figures depend on the seed: m = %d or more steadies them.", a.M, fewImputations)
	}

	return text
}

// fewImputations is the m from which on the Monte Carlo error of an estimate is below a quarter of its standard error.
const fewImputations = 20

// pooled returns term i of all tables.
func (a ChainedEquations) pooled(state engine.State, all []result.Answer, i int) result.Term {
	var estimates, variances []float64
	for _, one := range all {
		estimates = append(estimates, float64(one.Terms[i].Estimate))
		variances = append(variances, float64(one.Terms[i].StdError*one.Terms[i].StdError))
	}

	g := all[0].Glance
	surplus := 0.
	complete, ok := g["df.residual"]
	if !ok { // as R has it for coxph
		complete = max(1, g["nevent"]-result.Number(len(all[0].Terms)))
	}

	// Resampling changes the weights of 2·replaced patients at each hospital by ±1, which adds their share of all patients to the
	// variance of an estimate. The changes cancel over the m tables, so their sample variance is m/(m−1) times that.
	if len(all) > 1 {
		hospitals := state.Scalar(engine.KeyStrata)
		m := float64(a.M)
		surplus = 2 * float64(replaced(hospitals)) * hospitals / state.Scalar(engine.KeyRows) * m / (m - 1)
	}

	estimate, stdError, more := rubin(estimates, variances, float64(complete), surplus)
	t := all[0].Terms[i]
	half := fit.T95(float64(more["df"])) * stdError
	t.Estimate = result.Number(estimate)
	t.StdError = result.Number(stdError)
	t.Statistic = result.Number(estimate / stdError)
	t.ConfLow = result.Number(estimate - half)
	t.ConfHigh = result.Number(estimate + half)
	t.PValue = result.Number(fit.TTwoSided(estimate/stdError, float64(more["df"])))
	t.More = &more
	return t
}

// meanModel predicts by the pooled coefficients.
func meanModel(all []result.Answer) *fitted.Model {
	m := all[0].Model
	if m == nil {
		return nil
	}

	pooled := *m
	pooled.Coefficients = slices.Clone(m.Coefficients)
	pooled.Baseline = nil // each table has a baseline hazard of its own
	for i := range pooled.Coefficients {
		mean := 0.
		for _, one := range all {
			if x := one.Model.Coefficients[i].Estimate; x != nil {
				mean += *x / float64(len(all))
			}
		}
		if pooled.Coefficients[i].Estimate != nil {
			pooled.Coefficients[i].Estimate = &mean
		}
	}

	return &pooled
}
