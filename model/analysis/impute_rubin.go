package analysis

import (
	"math"
	"slices"

	"consilium/model/fitted"
)

// Imputation says how many values of an answer were filled in.
type Imputation struct {
	M        int              `json:"m"`        // tables
	Complete Count            `json:"complete"` // patients who lacked nothing
	Filled   map[string]Count `json:"filled"`   // by the variable's name
}

// rubin makes one coefficient of those of m tables, with their squared standard errors (Rubin 1987, Multiple Imputation for
// Nonresponse in Surveys, 3.1; Barnard, Rubin 1999, Biometrika 86, 948). complete is its degrees of freedom without gaps.
// surplus is the part of its variance by which tables differ for another reason than gaps.
func rubin(estimates, variances []float64, complete, surplus float64) (estimate, stdError float64, more Figures) {
	m := float64(len(estimates))
	estimate = sumOf(estimates) / m
	within, between := sumOf(variances)/m, 0.
	for _, x := range estimates {
		between += (x - estimate) * (x - estimate) / (m - 1)
	}
	if m == 1 { // there are no gaps: all tables are this one
		between = 0
	}
	between = (1 + 1/m) * max(0, between-surplus*within)
	all := within + between
	lambda, riv, df := between/all, between/within, math.Inf(1)
	if !math.IsInf(complete, 1) {
		df = (complete + 1) / (complete + 3) * complete * (1 - lambda)
	}
	if lambda > 0 {
		old := (m - 1) / math.Pow(max(lambda, 1e-4), 2) // R has that limit
		df = 1 / (1/old + 1/df)
	}
	// The share of the information that is missing, the share of the variance that is due to the gaps, and by how much they
	// raise the variance.
	more = Figures{"df": Number(df), "fmi": Number((riv + 2/(df+3)) / (1 + riv)), "lambda": Number(lambda), "riv": Number(riv)}
	return estimate, math.Sqrt(all), more
}

// Result pools those of all tables.
func (a chainedEquations) Result(state State) Answer {
	if why := a.refused(state); why != "" {
		return Answer{Refused: why}
	}
	all := make([]Answer, a.imputations(state))
	for k := range all {
		all[k] = a.inner.Result(state.part(imputationKey(k)))
		if all[k].Refused != "" {
			return Answer{Refused: all[k].Refused}
		}
	}
	pooled := Answer{
		Note:       all[0].Note,
		Glance:     map[string]Number{},
		Imputation: &Imputation{a.m, Count(state.scalar("complete")), map[string]Count{}},
	}
	for _, name := range []string{"nobs", "nevent"} {
		if _, ok := all[0].Glance[name]; ok {
			sum := 0. // tables differ where patients are mixed, and their mean does not
			for _, one := range all {
				sum += float64(one.Glance[name])
			}
			pooled.Glance[name] = Number(math.Round(sum / float64(len(all))))
		}
	}
	for i, n := range state["gaps"] {
		if n > 0 {
			pooled.Filled[a.covariates[i].name] = Count(n)
		}
	}
	for i := range all[0].Terms {
		pooled.Terms = append(pooled.Terms, a.pooled(state, all, i))
	}
	pooled.Model = meanModel(all)
	return pooled
}

// pooled returns term i of all tables.
func (a chainedEquations) pooled(state State, all []Answer, i int) Term {
	var estimates, variances []float64
	for _, one := range all {
		estimates = append(estimates, float64(one.Terms[i].Estimate))
		variances = append(variances, float64(one.Terms[i].StdError*one.Terms[i].StdError))
	}
	g, surplus := all[0].Glance, 0.
	complete, ok := g["df.residual"]
	if !ok { // as R has it for coxph
		complete = max(1, g["nevent"]-Number(len(all[0].Terms)))
	}
	if a.perturbs && len(all) > 1 {
		hospitals, m := state.scalar("strata"), float64(a.m)
		surplus = 2 * float64(replaced(hospitals)) * hospitals / state.scalar("rows") * m / (m - 1)
	}
	estimate, stdError, more := rubin(estimates, variances, float64(complete), surplus)
	t, half := all[0].Terms[i], t95(float64(more["df"]))*stdError
	t.Estimate, t.StdError, t.Statistic = Number(estimate), Number(stdError), Number(estimate/stdError)
	t.ConfLow, t.ConfHigh = Number(estimate-half), Number(estimate+half)
	t.PValue, t.More = Number(tTwoSided(estimate/stdError, float64(more["df"]))), &more
	return t
}

// meanModel predicts by the pooled coefficients.
func meanModel(all []Answer) *fitted.Model {
	m := all[0].Model
	if m == nil {
		return nil
	}
	pooled := *m
	pooled.Coefficients = slices.Clone(m.Coefficients)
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
