package analysis

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"consilium/model/cholesky"
	"consilium/model/newton"
)

// estimates turns the weights at the end of a search into coefficients on the variables' own scales.
type estimates struct {
	names   []string
	terms   []string // of the formula, to which the names belong
	columns []string // the factors of each, as terms have them
	weights []float64
	factors *cholesky.Factors
	// variances are those of the combinations that terms have, divided by their own weight. If it is nil, they follow from the
	// factors.
	variances []float64
	variance  float64   // by which the inverse of the second derivatives is multiplied
	varied    []float64 // how patients' scores vary, for robust errors: see [robust]; nil: the second derivatives say that
	df        float64   // of the t distribution; 0 for the normal one
	ratio     string
	without   []string // why a name has no estimate
	refused   string   // why there are none at all
}

func newEstimates(own State, names []string, d *design) estimates {
	return estimatesOf(own, names, d.termsOf(len(names)), d.factorsOf(len(names)))
}

func estimatesOf(own State, names, terms, columns []string) estimates {
	e := estimates{
		names:    names,
		terms:    terms,
		columns:  columns,
		weights:  own["weights"],
		variance: 1,
		without:  make([]string, len(names)),
	}
	if varied := own["varied"]; varied != nil {
		e.varied = varied[1:]
	}
	e.factors = factors(own["second"], len(names))
	if own.one("outcome") == unfinished {
		e.refused = fmt.Sprintf("no optimum was found in %d steps", mostSteps)
	}
	for i, name := range names {
		switch {
		case own["dependent"][i] == 1 && e.factors.Scale[i] == 0:
			e.without[i] = "it is the same in all patients"
		case own["dependent"][i] == 1 && e.refused == "":
			e.refused = fmt.Sprintf("there is no unique fit: of %s one follows from the others; leave it out", e.same(i))
		case own["moving"] != nil && own["moving"][i] == 1:
			e.without[i] = noEnd
			if name == intercept && total(own["moving"]) == 1 {
				e.refused = "the outcome is the same in all patients"
			}
		}
	}
	return e
}

const (
	intercept = "(Intercept)"
	noEnd     = "it tells some patients' outcomes with certainty, so the estimate has no end"
)

// markEndless finds the estimates that grow without end, by the last step of the search. A rare level moves far on its own
// scale, and then the intercept may, too. Slopes begin at first.
func (e estimates) markEndless(own State, d *design, columns []scale, first int) {
	if own["moving"] == nil || e.refused != "" {
		return
	}
	steps := make([]float64, len(e.names))
	for i := range steps {
		steps[i] = own["weights"][i] - own["from"][i]
		if steps[i] == 0 && own["moving"][i] == 1 {
			return // no outcome depends on it any more, so it took no step
		}
	}
	for j, c := range columns {
		if first == 1 {
			steps[0] -= float64(steps[1+j] * c.center / c.spread)
		}
		if d.columns[j].isLevel() {
			steps[first+j] /= c.spread
		}
	}
	for i, moves := range newton.Moving(steps) {
		if moves == 1 {
			e.without[i] = noEnd
		} else if e.without[i] == noEnd {
			e.without[i] = ""
		}
	}
}

// same names the terms of a column that follows from others, and the terms of those.
func (e estimates) same(column int) string {
	var list []string
	for i, name := range e.names {
		if (i == column || slices.Contains(e.factors.Explains(column), i)) && name != intercept && !slices.Contains(list, e.terms[i]) {
			list = append(list, e.terms[i])
		}
	}
	return strings.Join(list, ", ")
}

// term returns the term of a combination of weights.
func (e estimates) term(i int, combination []float64) Term {
	if e.without[i] != "" {
		t := newTerm(e.names[i], e.ratio, math.NaN(), math.NaN(), 0)
		t.Factors = e.columns[i]
		return t
	}
	estimate, square := cholesky.Dot(combination, e.weights), 0.0
	if e.variances != nil {
		square = combination[i] * combination[i] * e.variances[i] * e.variance
	} else {
		square = cholesky.Dot(e.halves(combination))
	}
	t := newTerm(e.names[i], e.ratio, estimate, math.Sqrt(square), e.df)
	t.Factors = e.columns[i]
	if e.varied != nil {
		u := e.factors.Forward(combination)
		t.ModelError = Number(math.Sqrt(e.variance * cholesky.Dot(u, u)))
	}
	return t
}

// newTerm computes Wald's interval and p, by the normal distribution, or by the t distribution when there are degrees of
// freedom.
func newTerm(name, ratio string, estimate, spread, df float64) Term {
	z, p := z95, normalTwoSided(estimate/spread)
	if df > 0 {
		z, p = t95(df), tTwoSided(estimate/spread, df)
	}
	return Term{
		Term:      name,
		Estimate:  Number(estimate),
		StdError:  Number(spread),
		Statistic: Number(estimate / spread),
		PValue:    Number(p),
		ConfLow:   Number(estimate - z*spread),
		ConfHigh:  Number(estimate + z*spread),
		Ratio:     ratio,
	}
}

// halves returns two vectors for a combination. The left one of a combination times the right one of another is their
// covariance: aᵀA⁻¹b times the variance, or aᵀA⁻¹BA⁻¹b.
func (e estimates) halves(combination []float64) (left, right []float64) {
	u := e.factors.Forward(combination)
	if e.varied == nil {
		right = make([]float64, len(u))
		for i, x := range u {
			right[i] = e.variance * x
		}
		return u, right
	}
	left, right = e.factors.Solve(u), make([]float64, len(u))
	for i := range right {
		for j, x := range left {
			right[i] += e.varied[cholesky.Triangle(len(u), min(i, j), max(i, j))] * x
		}
	}
	return left, right
}

// note says which coefficients are missing.
func (e estimates) note(d *design) string {
	var lines []string
	for _, name := range d.compared {
		lines = append(lines, fmt.Sprintf("%s has no estimate: the others are compared with it, since main effects are not in the "+
			"formula.", name))
	}
	for i, why := range e.without {
		if why != "" {
			lines = append(lines, fmt.Sprintf("%s has no estimate: %s.", e.names[i], why))
		}
	}
	return strings.Join(lines, " ")
}

// slopes returns the combinations for the weights of scaled columns, which begin at first. unit is that of the outcome.
func slopes(weights, first int, columns []scale, unit float64) (combinations [][]float64) {
	for j, c := range columns {
		combination := make([]float64, weights)
		combination[first+j] = unit / c.spread
		combinations = append(combinations, combination)
	}
	return combinations
}

// combinations returns that of an intercept, for columns that are neither scaled nor centred, and those of the slopes behind
// it.
func combinations(weights, first int, columns []scale, unit float64) [][]float64 {
	raw := make([]float64, weights)
	raw[first] = unit
	for j, c := range columns {
		raw[first+1+j] = -unit * c.center / c.spread
	}
	return append([][]float64{raw}, slopes(weights, first+1, columns, unit)...)
}

// tell writes the terms, and their covariance matrix where it is known. The first of them has the name of weight from.
func (e estimates) tell(a *Answer, from int, combinations [][]float64) {
	for i, c := range combinations {
		a.Terms = append(a.Terms, e.term(from+i, c))
	}
	if e.variances != nil {
		return
	}
	lefts, rights := make([][]float64, len(combinations)), make([][]float64, len(combinations))
	for i, c := range combinations {
		lefts[i], rights[i] = e.halves(c)
	}
	for i, left := range lefts {
		row := make([]Number, len(combinations))
		for j, right := range rights {
			row[j] = notDefined
			if e.without[from+i] == "" && e.without[from+j] == "" {
				row[j] = Number(cholesky.Dot(left, right))
			}
		}
		a.Covariance = append(a.Covariance, row)
	}
}
