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

// mantelSums are the terms that add up over strata. With the cells a, b, c, d and their total n, a stratum has P = (a+d)/n,
// Q = (b+c)/n, R = ad/n and S = bc/n (Robins, Breslow, Greenland 1986, Biometrics 42, 311).
type mantelSums struct {
	r, s         float64 // the numerator and the denominator of the odds ratio
	pr, psqr, qs float64 // P·R, P·S + Q·R and Q·S, which give the variance of its logarithm
	excess       float64 // a minus its expectation, for the test
	variance     float64 // the hypergeometric variance of a
}

// values returns the terms as they are summed and stored.
func (m mantelSums) values() []float64 {
	return []float64{m.r, m.s, m.pr, m.psqr, m.qs, m.excess, m.variance}
}

// mantelSumsOf is the inverse of [mantelSums.values].
func mantelSumsOf(v []float64) mantelSums {
	return mantelSums{v[0], v[1], v[2], v[3], v[4], v[5], v[6]}
}

// Step sums the terms, once.
func (m mantelHaenszel) Step(state engine.State) engine.Step {
	if state[keyTerms] != nil {
		return engine.Step{}
	}
	return engine.Store(keyTerms, len(mantelSums{}.values()), func(rows *table.Table) []float64 { return m.terms(rows).values() })
}

// terms returns the terms of this hospital's stratum.
func (m mantelHaenszel) terms(rows *table.Table) mantelSums {
	cells := crossed(rows, m.exposure, m.outcome)
	a := cells[0]
	b := cells[1]
	c := cells[2]
	d := cells[3]
	n := a + b + c + d
	if n < 2 { // one patient says nothing about an association, and the variance would divide by 0
		return mantelSums{}
	}

	p, q := (a+d)/n, (b+c)/n
	r := a * d / n
	s := b * c / n
	row := a + b
	column := a + c
	return mantelSums{
		r:        r,
		s:        s,
		pr:       p * r,
		psqr:     p*s + q*r,
		qs:       q * s,
		excess:   a - row*column/n,
		variance: row * (n - row) * column * (n - column) / (n * n * (n - 1)),
	}
}

// Result computes R's mantelhaen.test, with its continuity correction.
func (m mantelHaenszel) Result(state engine.State) result.Answer {
	t := mantelSumsOf(state[keyTerms])
	ratio := t.r / t.s
	factor := math.Exp(num.Z95 * math.Sqrt(t.pr/(2*t.r*t.r)+t.psqr/(2*t.r*t.s)+t.qs/(2*t.s*t.s)))

	excess := math.Abs(t.excess)
	if excess >= 0.5 {
		excess -= 0.5
	}

	statistic := result.Number(excess * excess / t.variance)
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
