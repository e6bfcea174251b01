package model

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"gonum.org/v1/gonum/mathext"
)

// Outcome says how far a search for the maximum-likelihood fit is, or how it ended.
type Outcome uint8

// Outcomes of a [Fit].
const (
	Searching  Outcome = 1 + iota // more rounds to come
	Converged                     // the weights are the fit
	Singular                      // the columns do not determine the weights
	Separated                     // the columns predict some labels with certainty: no finite fit
	Blurred                       // only in states of release 0.1.0, whose sums had fewer digits
	Unfinished                    // the plan has no more rounds
)

// Fit is what [Newton] shares between rounds besides the weights, and its results.
type Fit struct {
	Outcome Outcome
	Rounds  int // training rounds taken

	// Loss is the negative log-likelihood at the accepted weights. For linear regression it is half the residual sum of squares,
	// in units of [Regression].Unit squared.
	Loss      float64
	Decrement float64   // the squared Newton decrement gᵀH⁻¹g of the last step; see package newton
	Slow      int       // consecutive steps without quadratic convergence, a sign of separation
	Point     []float64 // while searching: weights to go back to when a step was too long

	// StandardErrors of the coefficients are on the columns' own scale, the intercept first. They exist once the search has
	// converged.
	StandardErrors []float64

	Columns []int // weights, from 0 for the intercept, that are to blame when there is no fit
}

// Coefficient is a line of a regression table, on the columns' own scale.
type Coefficient struct {
	Name     string  `json:"name"`
	Estimate float64 `json:"estimate"`
	StdError float64 `json:"std_error"`

	// Z is Estimate/StdError. P is the two-sided probability of a Z as large if the coefficient were 0. Logistic regression takes
	// it from the normal distribution (Wald test). Linear regression takes it from Student's t with rows−weights degrees of
	// freedom, and Z is the t statistic. Both are nil when StdError is 0, for a linear fit without any error.
	Z *float64 `json:"z"`
	P *float64 `json:"p"`
}

// Coefficients returns the regression table of a fit that converged, the intercept first. It returns nil for any other state.
func (p *Program) Coefficients(s State) []Coefficient {
	if s.Fit == nil || s.Fit.Outcome != Converged || p.checkState(s) != nil {
		return nil
	}

	// Undo the standardisation: βⱼ = wⱼ/scaleⱼ and β₀ = w₀ − Σ βⱼ·meanⱼ.
	table := make([]Coefficient, len(s.Weights))
	intercept := s.Weights[0]
	for j, w := range s.Weights {
		estimate := w
		if j > 0 {
			estimate = w / s.Standardiser.Scale(j-1)
			intercept -= float64(estimate * s.Standardiser.Mean[j-1])
		}
		table[j] = Coefficient{Name: p.WeightNames()[j], Estimate: estimate}
	}

	table[0].Estimate = intercept
	for j := range table {
		c := &table[j]
		if c.StdError = s.Fit.StandardErrors[j]; c.StdError == 0 {
			continue
		}
		z := c.Estimate / c.StdError
		c.Z = new(z)
		c.P = new(p.twoSided(z, s.TrainRows-int64(len(s.Weights))))
	}
	return table
}

// twoSided returns the two-sided p value of z: from the normal distribution for a binary label, and from Student's t otherwise.
func (p *Program) twoSided(z float64, degreesOfFreedom int64) float64 {
	if p.plan.Task.Label.Binary() {
		return math.Erfc(math.Abs(z) / math.Sqrt2)
	}
	// The formula is exact in the tail, where 1 − CDF is not (Abramowitz, Stegun 1964, 26.7.1).
	nu := float64(degreesOfFreedom)
	return mathext.RegIncBeta(nu/2, 0.5, nu/(nu+z*z))
}

// NoFitError says why a study has no fit. It is the same at every hospital.
type NoFitError struct {
	Outcome Outcome
	Columns []string // to blame, where there are any
	Rows    int64    // training rows in the sum
	Weights int
	Rounds  int
	flat    []string // columns among Columns that do not vary
}

func (e *NoFitError) Error() string {
	columns := strings.Join(e.Columns, ", ")
	switch {
	case e.Outcome == Unfinished:
		return fmt.Sprintf("newton has not converged after %d rounds; allow more rounds", e.Rounds)
	case e.Outcome == Separated && len(e.Columns) == 0:
		return fmt.Sprintf("all %d training rows have the same label: the maximum-likelihood fit does not exist", e.Rows)
	case e.Outcome == Separated:
		return fmt.Sprintf("the data are separated by %s: these columns predict the label of some patients with certainty, and the "+
			"maximum-likelihood fit does not exist; leave columns out or merge rare levels, or use fedsgd with a penalty (l2)", columns)
	case int64(e.Weights) >= e.Rows:
		return fmt.Sprintf("%d training rows do not determine %d weights; use fewer columns, or more rows", e.Rows, e.Weights)
	case len(e.flat) > 0:
		return fmt.Sprintf("the fit is not unique: over all %d training rows %s does not vary; leave it out of the task", e.Rows,
			strings.Join(e.flat, ", "))
	}
	return fmt.Sprintf("the fit is not unique: over all %d training rows the columns %s are linearly dependent; leave one of them "+
		"out of the task", e.Rows, columns)
}

// FitError returns a [NoFitError] if the state is the end of a search without a fit, and nil otherwise.
func (p *Program) FitError(s State) error {
	f := s.Fit
	if f == nil || f.Outcome == Searching || f.Outcome == Converged {
		return nil
	}
	if err := p.checkState(s); err != nil {
		return err
	}
	e := &NoFitError{
		Outcome: f.Outcome,
		Rows:    s.TrainRows,
		Weights: len(s.Weights),
		Rounds:  f.Rounds,
	}
	for _, j := range f.Columns {
		name := p.WeightNames()[j]
		e.Columns = append(e.Columns, name)
		// A column that is dependent without any other is zero after centring, so it is constant, too.
		if j > 0 && (s.Standardiser.SD[j-1] == 0 || len(f.Columns) == 1) {
			e.flat = append(e.flat, name)
		}
	}
	return e
}

// check refuses a Fit that no search over that many weights can produce.
func (f *Fit) check(weights int) error {
	points := 0
	standardErrors := 0
	switch f.Outcome {
	case Searching:
		points = weights
	case Converged:
		standardErrors = weights
	case Singular, Separated, Blurred, Unfinished:
	default:
		return fmt.Errorf("the fit has outcome %d", f.Outcome)
	}
	if len(f.Point) != points || len(f.StandardErrors) != standardErrors {
		return fmt.Errorf("the fit has %d values and %d standard errors, but this model needs %d and %d",
			len(f.Point), len(f.StandardErrors), points, standardErrors)
	}
	if slices.ContainsFunc(f.Columns, func(j int) bool { return j < 0 || j >= weights }) {
		return fmt.Errorf("the fit names a weight that is not among the model's %d weights", weights)
	}
	return nil
}
