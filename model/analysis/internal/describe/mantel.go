package describe

import (
	"math"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/result"
	"consilium/model/table"
)

// mantelHaenszel is the odds ratio of two binary variables with the hospitals as strata (Mantel, Haenszel 1959, Journal of
// the National Cancer Institute 22, 719). Each hospital adds terms of its own four cells, which no other hospital sees.
type mantelHaenszel struct{ exposure, outcome *table.Variable }

const mantelTerms = 7

// Step sums the terms, once.
func (m mantelHaenszel) Step(state engine.State) engine.Step {
	if state[keyTerms] != nil {
		return engine.Step{}
	}
	return engine.Store(keyTerms, mantelTerms, m.terms)
}

// terms returns this hospital's seven terms. The first two are the numerator and the denominator of the odds ratio, and the next three
// give the variance of its logarithm (Robins, Breslow, Greenland 1986, Biometrics 42, 311, whose P, Q, R and S are p, q, r and s). The
// last two, for the test, are the first cell minus its expectation, and its hypergeometric variance.
func (m mantelHaenszel) terms(rows *table.Table) []float64 {
	n := crossed(rows, m.exposure, m.outcome)
	all := n[0] + n[1] + n[2] + n[3]
	// One patient says nothing about an association, and the variance would divide by 0.
	if all < 2 {
		return make([]float64, mantelTerms)
	}
	p, q := (n[0]+n[3])/all, (n[1]+n[2])/all
	r, s := n[0]*n[3]/all, n[1]*n[2]/all
	row, column := n[0]+n[1], n[0]+n[2]
	return []float64{r, s, p * r, p*s + q*r, q * s,
		n[0] - row*column/all, row * (all - row) * column * (all - column) / (all * all * (all - 1))}
}

// Result computes R's mantelhaen.test, with its continuity correction.
func (m mantelHaenszel) Result(state engine.State) result.Answer {
	v := state[keyTerms]
	r, s := v[0], v[1]
	ratio := r / s
	factor := math.Exp(num.Z95 * math.Sqrt(v[2]/(2*r*r)+v[3]/(2*r*s)+v[4]/(2*s*s)))
	off := math.Abs(v[5])
	if off >= 0.5 {
		off -= 0.5
	}

	statistic := result.Number(off * off / v[6])
	return result.Answer{
		Glance: map[string]result.Number{
			"nobs":      result.Number(state.Scalar(engine.KeyRows)),
			"hospitals": result.Number(state.Scalar(engine.KeyStrata)),
		},

		MantelHaenszel: &result.OddsRatio{
			Estimate:  result.Number(ratio),
			Conf:      []result.Number{result.Number(ratio / factor), result.Number(ratio * factor)},
			Statistic: &statistic,

			PValue: fit.ChiSquaredTail(float64(statistic), 1),
		},
	}
}

func (m mantelHaenszel) Reveals() string {
	return "The odds ratio within hospitals, and seven totals that lead there."
}
