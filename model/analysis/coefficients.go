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
	names    []string
	terms    []string // of the formula, to which the names belong
	columns  []string // the factors of each, as terms have them
	weights  []float64
	cholesky *cholesky.Factors
	// variances are those of the combinations that terms have, divided by their own weight. If it is nil, they follow from the
	// factors.
	variances []float64
	variance  float64   // by which the inverse of the second derivatives is multiplied
	meat      []float64 // how patients' scores vary, for robust errors: see [sandwich]; nil: the second derivatives say that
	df        float64   // of the t distribution; 0 for the normal one
	ratio     string
	missing   []string // why a name has no estimate
	refusal   string   // why there are none at all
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
		missing:  make([]string, len(names)),
	}
	if varied := own["varied"]; varied != nil {
		e.meat = varied[1:]
	}
	e.cholesky = factorise(own["second"], len(names))
	if own.scalar("outcome") == unfinished {
		e.refusal = fmt.Sprintf("no optimum was found in %d steps", maxSteps)
	}
	for i, name := range names {
		switch {
		case own["dependent"][i] == 1 && e.cholesky.Scale[i] == 0:
			e.missing[i] = "it is the same in all patients"
		case own["dependent"][i] == 1 && e.refusal == "":
			e.refusal = fmt.Sprintf("there is no unique fit: of %s one follows from the others; leave it out", e.collinear(i))
		case own["moving"] != nil && own["moving"][i] == 1:
			e.missing[i] = separated
			if name == intercept && sumOf(own["moving"]) == 1 {
				e.refusal = "the outcome is the same in all patients"
			}
		}
	}
	return e
}

const (
	intercept = "(Intercept)"
	separated = "it tells some patients' outcomes with certainty, so the estimate has no end"
)

// markSeparated finds the estimates that grow without end, by the last step of the search. A rare level moves far on its own
// scale, and then the intercept may, too. Slopes begin at first.
func (e estimates) markSeparated(own State, d *design, columns []scale, first int) {
	if own["moving"] == nil || e.refusal != "" {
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
			e.missing[i] = separated
		} else if e.missing[i] == separated {
			e.missing[i] = ""
		}
	}
}

// collinear names the terms of a column that follows from others, and the terms of those.
func (e estimates) collinear(column int) string {
	var list []string
	for i, name := range e.names {
		if (i == column || slices.Contains(e.cholesky.Explains(column), i)) && name != intercept && !slices.Contains(list, e.terms[i]) {
			list = append(list, e.terms[i])
		}
	}
	return strings.Join(list, ", ")
}

// term returns the term of a combination of weights.
func (e estimates) term(i int, combination []float64) Term {
	if e.missing[i] != "" {
		t := newTerm(e.names[i], e.ratio, math.NaN(), math.NaN(), 0)
		t.Factors = e.columns[i]
		return t
	}
	estimate, square := cholesky.Dot(combination, e.weights), 0.0
	if e.variances != nil {
		square = combination[i] * combination[i] * e.variances[i] * e.variance
	} else {
		square = cholesky.Dot(e.covarianceFactors(combination))
	}
	t := newTerm(e.names[i], e.ratio, estimate, math.Sqrt(square), e.df)
	t.Factors = e.columns[i]
	if e.meat != nil {
		u := e.cholesky.Forward(combination)
		t.ModelError = Number(math.Sqrt(e.variance * cholesky.Dot(u, u)))
	}
	return t
}

// newTerm computes Wald's interval and p, by the normal distribution, or by the t distribution when there are degrees of
// freedom.
func newTerm(name, ratio string, estimate, stdError, df float64) Term {
	z, p := z95, normalTwoSided(estimate/stdError)
	if df > 0 {
		z, p = t95(df), tTwoSided(estimate/stdError, df)
	}
	return Term{
		Term:      name,
		Estimate:  Number(estimate),
		StdError:  Number(stdError),
		Statistic: Number(estimate / stdError),
		PValue:    Number(p),
		ConfLow:   Number(estimate - z*stdError),
		ConfHigh:  Number(estimate + z*stdError),
		Ratio:     ratio,
	}
}

// covarianceFactors returns two vectors for a combination. The left one of a combination times the right one of another is their
// covariance: aᵀA⁻¹b times the variance, or aᵀA⁻¹BA⁻¹b.
func (e estimates) covarianceFactors(combination []float64) (left, right []float64) {
	u := e.cholesky.Forward(combination)
	if e.meat == nil {
		right = make([]float64, len(u))
		for i, x := range u {
			right[i] = e.variance * x
		}
		return u, right
	}
	left, right = e.cholesky.Solve(u), make([]float64, len(u))
	for i := range right {
		for j, x := range left {
			right[i] += e.meat[cholesky.Triangle(len(u), min(i, j), max(i, j))] * x
		}
	}
	return left, right
}

// note says which coefficients are missing.
func (e estimates) note(d *design) string {
	var lines []string
	for _, name := range d.references {
		lines = append(lines, fmt.Sprintf("%s has no estimate: the others are compared with it, since main effects are not in the "+
			"formula.", name))
	}
	for i, why := range e.missing {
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

// addTerms writes the terms, and their covariance matrix where it is known. The first of them has the name of weight from.
func (e estimates) addTerms(a *Answer, from int, combinations [][]float64) {
	for i, c := range combinations {
		a.Terms = append(a.Terms, e.term(from+i, c))
	}
	if e.variances != nil {
		return
	}
	lefts, rights := make([][]float64, len(combinations)), make([][]float64, len(combinations))
	for i, c := range combinations {
		lefts[i], rights[i] = e.covarianceFactors(c)
	}
	for i, left := range lefts {
		row := make([]Number, len(combinations))
		for j, right := range rights {
			row[j] = notDefined
			if e.missing[from+i] == "" && e.missing[from+j] == "" {
				row[j] = Number(cholesky.Dot(left, right))
			}
		}
		a.Covariance = append(a.Covariance, row)
	}
}
