package mpc

import "math"

// These types pass between this package and the computation on shares. Package analysis converts them to its own types of the same
// names, which document every field.

// Patients are one hospital's input to a logistic [ClosedFit]: its rows, scaled to ±1.
type Patients struct {
	Columns  int
	Values   []float64
	Outcomes []float64
	Offsets  []float64
	Strata   bool
	Combine  [][]float64
}

// Moments are one hospital's input to a linear [ClosedFit]: the Cholesky factor of its cross-products.
type Moments struct {
	Size    int
	Factor  []float64
	Sums    []int64
	Squares []int64
	Strata  bool
	Combine [][]float64
}

// Fitted is the output of a [ClosedFit], for the columns that are not constant. Each column is divided by its largest value.
type Fitted struct {
	Varying   []int // indices of these columns; 0 is the intercept
	Estimates []float64
	Variances []float64 // in a linear model, in units of the residual variance
	Residuals float64   // the residual sum of squares of a linear model
}

// Equations are one hospital's input to a step of a [StepwiseFit]: its gradient, and the Cholesky factor of its Hessian.
type Equations struct {
	Factor       []float64
	Scale        float64
	Gradient     []float64
	Rough        bool    // further steps follow, so this one may be solved with less precision
	Told         float64 // the trace of this hospital's Hessian
	Last         bool
	Figures      []float64 // see [goodnessOfFit]
	Combinations [][]float64
}

// Solution is the output of a step of a [StepwiseFit]. Only the last step has more than Step.
type Solution struct {
	Step      []float64
	Variances []float64
	Figures   []float64 // see [goodnessOfFit]
	Without   []float64 // if the Hessian is singular: from 0 to 1, how much each column is to blame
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
