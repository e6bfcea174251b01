package fit

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"consilium/model/analysis/internal/design"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/result"
	"consilium/model/cholesky"
	"consilium/model/newton"
)

// Estimates turns the weights at the end of a search into coefficients on the variables' own scales.
type Estimates struct {
	Names    []string
	Terms    []string // of the formula, to which the names belong
	Columns  []string // the factors of each, as terms have them
	Weights  []float64
	Cholesky *cholesky.Factors
	// Variances are given by a fit on shares, which reveals no Hessian: for each term, the variance of its combination of weights,
	// divided by the square of its own entry. If nil, they follow from the Hessian.
	Variances []float64
	Variance  float64   // the dispersion, by which the inverse Hessian is multiplied
	Meat      []float64 // of the [Sandwich], as an upper triangle; nil for model-based standard errors
	DF        float64   // of the t distribution; 0 for the normal one
	Ratio     string
	Missing   []string // why a name has no estimate
	Refusal   string   // why there are none at all
}

// NewEstimates reads the final state of a search whose last weights belong to the design's columns.
func NewEstimates(search engine.State, names []string, d *design.Design) Estimates {
	return EstimatesOf(search, names, d.TermsOf(len(names)), d.FactorsOf(len(names)))
}

// EstimatesOf is [NewEstimates] with the term and the factors of each weight given.
func EstimatesOf(search engine.State, names, terms, columns []string) Estimates {
	e := Estimates{
		Names:    names,
		Terms:    terms,
		Columns:  columns,
		Weights:  search[KeyWeights],
		Variance: 1,
		Meat:     MeatOf(search).Triangle,
		Missing:  make([]string, len(names)),
	}

	e.Cholesky = Factorise(search[KeyHessian], len(names))
	if search.Scalar(KeyStatus) == Unfinished {
		e.Refusal = fmt.Sprintf("no optimum was found in %d steps", maxSteps)
	}

	for i, name := range names {
		switch {
		case search[KeyDependent][i] == 1 && e.Cholesky.Scale[i] == 0:
			e.Missing[i] = "it is the same in all patients"
		case search[KeyDependent][i] == 1 && strings.Count(columns[i], `"variable"`) > 1: // an interaction: R drops it, too
			e.Missing[i] = "it is aliased with earlier columns, as where no patient has a combination of levels"
		case search[KeyDependent][i] == 1 && e.Refusal == "":
			e.Refusal = fmt.Sprintf("there is no unique fit: of %s one follows from the others; leave it out", e.collinear(i))
		case search[KeyDiverging] != nil && search[KeyDiverging][i] == 1:
			e.Missing[i] = design.Separated
			if name == design.Intercept && num.Sum(search[KeyDiverging]) == 1 {
				e.Refusal = "the outcome is the same in all patients"
			}
		}
	}

	return e
}

// MarkSeparated marks the estimates that diverge under separation, judged by the last Newton step. The search has judged them on the
// standardised scale; here the step is converted to the original scale of indicators and of the intercept, on which a rare level moves
// far. first is the index of the first slope among the weights.
func (e Estimates) MarkSeparated(search engine.State, d *design.Design, columns []design.Scale, first int) {
	if search[KeyDiverging] == nil || e.Refusal != "" {
		return
	}

	steps := make([]float64, len(e.Names))
	for i := range steps {
		steps[i] = search[KeyWeights][i] - search[KeyPrevious][i]
		if steps[i] == 0 && search[KeyDiverging][i] == 1 {
			return // no outcome depends on it any more, so it took no step
		}
	}

	for j, c := range columns {
		// A single weight before the slopes is taken as the intercept, which on the original scale also moves with each slope.
		if first == 1 {
			steps[0] -= float64(steps[1+j] * c.Center / c.Spread)
		}
		if d.Columns[j].IsLevel() {
			steps[first+j] /= c.Spread
		}
	}

	for i, moves := range newton.Moving(steps) {
		if moves == 1 {
			e.Missing[i] = design.Separated
		} else if e.Missing[i] == design.Separated {
			e.Missing[i] = ""
		}
	}
}

// collinear names the terms that are collinear with a dependent column, including its own.
func (e Estimates) collinear(column int) string {
	var list []string
	for i, name := range e.Names {
		if (i == column || slices.Contains(e.Cholesky.Explains(column), i)) && name != design.Intercept &&
			!slices.Contains(list, e.Terms[i]) {
			list = append(list, e.Terms[i])
		}
	}
	return strings.Join(list, ", ")
}

// Term returns the term of a combination of weights.
func (e Estimates) Term(i int, combination []float64) result.Term {
	if e.Missing[i] != "" {
		t := NewTerm(e.Names[i], e.Ratio, math.NaN(), math.NaN(), 0)
		t.Factors = e.Columns[i]
		return t
	}

	estimate := cholesky.Dot(combination, e.Weights)
	variance := 0.0
	if e.Variances != nil {
		variance = combination[i] * combination[i] * e.Variances[i] * e.Variance
	} else {
		variance = cholesky.Dot(e.covarianceFactors(combination))
	}

	t := NewTerm(e.Names[i], e.Ratio, estimate, math.Sqrt(variance), e.DF)
	t.Factors = e.Columns[i]
	if e.Meat != nil {
		// The model-based standard error is reported beside the robust one. For u = Forward(c), ‖u‖² is cᵀA⁻¹c.
		u := e.Cholesky.Forward(combination)
		t.ModelError = result.Number(math.Sqrt(e.Variance * cholesky.Dot(u, u)))
	}
	return t
}

// NewTerm computes Wald's interval and p, by the normal distribution, or by the t distribution when there are degrees of
// freedom.
func NewTerm(name, ratio string, estimate, stdError, df float64) result.Term {
	z := num.Z95
	p := NormalTwoSided(estimate / stdError)
	if df > 0 {
		z = T95(df)
		p = TTwoSided(estimate/stdError, df)
	}

	return result.Term{
		Term:      name,
		Estimate:  result.Number(estimate),
		StdError:  result.Number(stdError),
		Statistic: result.Number(estimate / stdError),
		PValue:    result.Number(p),
		ConfLow:   result.Number(estimate - z*stdError),
		ConfHigh:  result.Number(estimate + z*stdError),
		Ratio:     ratio,
	}
}

// covarianceFactors returns two vectors such that the left one of a combination a times the right one of a combination b is their
// covariance: aᵀA⁻¹b times the dispersion, or the sandwich aᵀA⁻¹BA⁻¹b, with the Hessian A and the meat B.
func (e Estimates) covarianceFactors(combination []float64) (left, right []float64) {
	u := e.Cholesky.Forward(combination)
	if e.Meat == nil {
		right = make([]float64, len(u))
		for i, x := range u {
			right[i] = e.Variance * x
		}
		return u, right
	}

	left, right = e.Cholesky.Solve(u), make([]float64, len(u))
	for i := range right {
		for j, x := range left {
			right[i] += e.Meat[cholesky.Triangle(len(u), min(i, j), max(i, j))] * x
		}
	}
	return left, right
}

// Note lists the coefficients without an estimate, with the reasons.
func (e Estimates) Note(d *design.Design) string {
	var lines []string
	for _, name := range d.References {
		lines = append(lines, fmt.Sprintf("%s has no estimate: the others are compared with it, since main effects are not in the "+
			"formula.", name))
	}

	for i, why := range e.Missing {
		if why != "" {
			lines = append(lines, fmt.Sprintf("%s has no estimate: %s.", e.Names[i], why))
		}
	}
	return strings.Join(lines, " ")
}

// Slopes returns the linear combinations of the weights that give the slopes on the original scales. The columns' weights begin at
// first, and unit is the scale of the outcome.
func Slopes(weights, first int, columns []design.Scale, unit float64) (combinations [][]float64) {
	for j, c := range columns {
		combination := make([]float64, weights)
		combination[first+j] = unit / c.Spread
		combinations = append(combinations, combination)
	}
	return combinations
}

// Combinations returns the linear combination that gives the intercept on the original scales, followed by [Slopes].
func Combinations(weights, first int, columns []design.Scale, unit float64) [][]float64 {
	intercept := make([]float64, weights)
	intercept[first] = unit
	for j, c := range columns {
		intercept[first+1+j] = -unit * c.Center / c.Spread
	}
	return append([][]float64{intercept}, Slopes(weights, first+1, columns, unit)...)
}

// AddTerms writes the terms, and their covariance matrix where it is known. The first of them has the name of weight from.
func (e Estimates) AddTerms(a *result.Answer, from int, combinations [][]float64) {
	for i, c := range combinations {
		a.Terms = append(a.Terms, e.Term(from+i, c))
	}
	if e.Variances != nil {
		return
	}

	lefts := make([][]float64, len(combinations))
	rights := make([][]float64, len(combinations))
	for i, c := range combinations {
		lefts[i], rights[i] = e.covarianceFactors(c)
	}

	for i, left := range lefts {
		row := make([]result.Number, len(combinations))
		for j, right := range rights {
			row[j] = engine.Undefined
			if e.Missing[from+i] == "" && e.Missing[from+j] == "" {
				row[j] = result.Number(cholesky.Dot(left, right))
			}
		}
		a.Covariance = append(a.Covariance, row)
	}
}

// Shifted moves an estimate by a constant.
func (e Estimates) Shifted(t result.Term, by float64) result.Term {
	if by == 0 || math.IsNaN(float64(t.Estimate)) {
		return t
	}
	moved := NewTerm(t.Term, t.Ratio, float64(t.Estimate)+by, float64(t.StdError), e.DF)
	moved.ModelError = t.ModelError
	return moved
}

// GlanceOf returns the number of observations, the log-likelihood, the AIC and the BIC.
func GlanceOf(logLik, n, parameters float64) map[string]result.Number {
	return map[string]result.Number{"nobs": result.Number(n), "logLik": result.Number(logLik),
		"AIC": result.Number(2*parameters - 2*logLik), "BIC": result.Number(math.Log(n)*parameters - 2*logLik)}
}

// RevealsCoefficients begins the text with which a regression tells those who approve a study what it reveals.
const RevealsCoefficients = "How strongly each item is related to the outcome"
