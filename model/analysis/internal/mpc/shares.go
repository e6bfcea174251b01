package mpc

import (
	"math"
	"slices"
)

// These types pass between this package and the computation on shares.

// Patients are one hospital's rows for a logistic [ClosedFit], scaled to ±1.
type Patients struct {
	Columns  int         // the first is 1 in all patients
	Values   []float64   // of the columns, patient by patient, within ±1
	Outcomes []float64   // 0 or 1
	Offsets  []float64   // known parts of the scores, within ±20; nil: none
	Strata   bool        // each hospital has an intercept of its own: see Within
	Combine  [][]float64 // turns the coefficients of these columns into those of the formula; nil: they are the same
}

// Within adds an indicator column for each hospital but the first. A hospital without patients shares a dummy row with the outcome
// ½, which only fixes its coefficient at 0, so nobody learns that it has none. A hospital whose outcomes are all the same turns its
// rows into such dummies, since they carry no information about the other coefficients.
func (p Patients) Within(hospital, hospitals int) Patients {
	own := p
	own.Columns = p.Columns + hospitals - 1
	own.Values = nil
	own.Outcomes = slices.Clone(p.Outcomes)
	dummies := make([]float64, hospitals-1)
	if hospital > 0 {
		dummies[hospital-1] = 1
	}

	same := !slices.ContainsFunc(p.Outcomes, func(y float64) bool { return y != p.Outcomes[0] })
	for i := range p.Outcomes {
		x := slices.Clone(p.Values[i*p.Columns : (i+1)*p.Columns])
		if same {
			clear(x[1:])
			own.Outcomes[i] = 0.5
		}
		own.Values = append(append(own.Values, x...), dummies...)
	}

	if len(p.Outcomes) > 0 {
		return own
	}
	if hospital == 0 { // it has no indicator, and without its rows the others' would add up to the intercept
		for i := range dummies {
			dummies[i] = 1
		}
	}

	own.Values = append(make([]float64, p.Columns), dummies...)
	own.Outcomes = []float64{0.5}
	if p.Offsets != nil {
		own.Offsets = []float64{0}
	}
	return own
}

// Moments are this hospital's part of a linear [ClosedFit].
type Moments struct {
	Size    int         // columns: the first is 1 in all patients, and the last the outcome
	Factor  []float64   // L of the products L·Lᵀ of these columns, the lower triangle row by row
	Sums    []int64     // of the products of the first column and each but the last; as integers with MomentBits fractional bits
	Squares []int64     // and of the squares of these
	Strata  bool        // all columns but the first have a mean of 0 in each hospital, which has an intercept of its own
	Combine [][]float64 // as in Patients
}

// Fitted is what a fit on shares reveals: the coefficient and its variance for each column that is not constant. In a linear model
// the variances are in units of the residual variance, and Residuals is the residual sum of squares. Each column is divided by its
// largest value.
type Fitted struct {
	Varying   []int // indices of these columns; 0 is the intercept
	Estimates []float64
	Variances []float64
	Residuals float64
}

// Equations are this hospital's part of a step of a [StepwiseFit]: its gradient and Hessian, divided by the number of all patients.
type Equations struct {
	// Factor is the Cholesky factor L of the Hessian L·Lᵀ, times Scale: the lower triangle row by row. The sum over
	// all hospitals has a trace of at most the room that was asked for.
	Factor []float64
	Scale  float64
	// Gradient and Figures are within ±1.
	Gradient []float64
	// Rough means that further steps follow, so this one may be off by a twentieth.
	Rough bool
	// Told is the trace of this hospital's own Hessian, a measure of its information. It is not shared.
	Told float64

	// The rest is for the last step. Figures say how well the model fits: see [goodnessOfFit].
	Last    bool
	Figures []float64
	// Combinations are the linear combinations of the weights whose variances are revealed.
	Combinations [][]float64
}

// Solution is what a step reveals: H⁻¹g for the summed gradient g and the summed Hessian H times Scale.
type Solution struct {
	Step []float64

	// Of the last step: aᵀH⁻¹a of the combinations a, the sums of the figures, and, where H has no inverse, how
	// far each column is without one, from 0 to 1.
	Variances []float64
	Figures   []float64
	Without   []float64
}

// choleskyFactor returns L, row by row, for a positive semi-definite matrix L·Lᵀ. What it adds to the diagonal exceeds the rounding
// errors, and is far below the precision of the shares (Higham 2002, Accuracy and Stability of Numerical Algorithms, 10.1).
func choleskyFactor(h []float64, k int) []float64 {
	l := make([]float64, 0, k*(k+1)/2)
	row := func(i int) []float64 { return l[i*(i+1)/2:] }
	for i := range k {
		for j := range i + 1 {
			v := h[i*k+j]
			for m := range j {
				v -= row(i)[m] * row(j)[m]
			}
			if i == j {
				l = append(l, math.Sqrt(max(v, 0)+1e-12))
			} else {
				l = append(l, v/row(j)[j])
			}
		}
	}

	return l
}
