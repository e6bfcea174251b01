package fit

import (
	"math"
	"slices"

	"consilium/model/analysis/internal/engine"
	"consilium/model/cholesky"
	"consilium/model/newton"
	"consilium/model/table"
)

// Objective is a convex loss that is a sum over all patients, to be minimised by Newton's method.
type Objective struct {
	Columns []string // a weight for each
	// Evaluate returns this hospital's loss, gradient and Hessian at given weights.
	Evaluate func(weights []float64, rows *table.Table) Derivatives
}

// Derivatives are a loss with its gradient and its Hessian, which is stored as the upper triangle, row by row.
type Derivatives struct {
	Loss     float64
	Extra    Extra
	Gradient []float64
	Hessian  []float64
}

// NewDerivatives returns zeros for k weights.
func NewDerivatives(k int) Derivatives {
	return Derivatives{Gradient: make([]float64, k), Hessian: make([]float64, cholesky.TriangleLength(k))}
}

// Values returns all figures as one vector.
func (d Derivatives) Values() []float64 {
	return slices.Concat([]float64{d.Loss}, d.Extra.values(), d.Gradient, d.Hessian)
}

// DerivativesOf reads such a vector for k weights, without copying it.
func DerivativesOf(values []float64, k int) Derivatives {
	return Derivatives{Loss: values[0], Extra: Extra{values[1], values[2]}, Gradient: values[3 : 3+k], Hessian: values[3+k:]}
}

// AddOuter adds factor·x·xᵀ to the Hessian.
func (d Derivatives) AddOuter(factor float64, x []float64) { newton.Curve(d.Hessian, factor, x) }

// The status of a search, as it is stored under KeyStatus.
const (
	Searching  = newton.Searching
	Found      = newton.Found
	Diverged   = newton.Endless
	Unfinished = newton.Unfinished // after maxSteps
)

const maxSteps = 60

// Step sums the loss and its derivatives at the current weights, and takes a Newton step. The state must hold the starting weights.
func (o Objective) Step(state engine.State) engine.Step {
	if state.Scalar(KeyStatus) != Searching {
		return engine.Step{}
	}

	return engine.Step{
		Len:   DerivativesLength(len(o.Columns)),
		Local: func(rows *table.Table) []float64 { return o.Evaluate(state[KeyWeights], rows).Bounded() },
		Apply: func(state engine.State, sum []float64) (engine.State, error) {
			return NewtonUpdate(state, DerivativesOf(sum, len(o.Columns))), nil
		},
	}
}

// DerivativesLength returns the length of [Derivatives.Values] for k weights.
func DerivativesLength(k int) int { return 3 + k + cholesky.TriangleLength(k) }

// Bounded returns the values of one hospital, limited to what can be encoded.
func (d Derivatives) Bounded() []float64 {
	// Part discards a whole contribution in which any value reaches WorstLoss. Extra only describes the fit, and must not cause that.
	d.Extra = Extra{min(d.Extra.LackOfFit, newton.WorstLoss/2), min(d.Extra.ScoreSquares, newton.WorstLoss/2)}
	return newton.Part(d.Values())
}

// NewtonUpdate returns the state of a search after the summed derivatives at its current weights.
func NewtonUpdate(state engine.State, d Derivatives) engine.State {
	next := engine.State(newton.Search(state).Take(d.Loss, d.Gradient, d.Hessian)).With(KeyExtra, d.Extra.values()...)
	if next.Scalar(KeyStatus) == Searching && next.Scalar(KeySteps) >= maxSteps {
		next[KeyStatus] = []float64{Unfinished}
	}
	return next
}

// Factorise returns the Cholesky factors of a Hessian of order k, without its linearly dependent columns.
func Factorise(hessian []float64, k int) *cholesky.Factors { return newton.Factors(hessian, k) }

// LogDeterminant returns the logarithm of the determinant of a factorised matrix, without its dependent columns.
func LogDeterminant(f *cholesky.Factors) (sum float64) {
	// The factors are those of the matrix scaled to a unit diagonal, so each pivot is multiplied by its scale squared.
	for j, scale := range f.Scale {
		if pivot := f.Pivot(j); pivot > 0 {
			sum += 2*math.Log(scale) + math.Log(pivot)
		}
	}
	return sum
}

// Reset sets the loss and the derivatives to 0.
func (d *Derivatives) Reset() {
	clear(d.Gradient)
	clear(d.Hessian)
	d.Loss = 0
}

// Plus returns d + factor·other.
func (d Derivatives) Plus(factor float64, other Derivatives) Derivatives {
	sum := Derivatives{Loss: d.Loss + factor*other.Loss, Gradient: slices.Clone(d.Gradient), Hessian: slices.Clone(d.Hessian)}
	for i, x := range other.Gradient {
		sum.Gradient[i] += factor * x
	}
	for i, x := range other.Hessian {
		sum.Hessian[i] += factor * x
	}
	return sum
}

// AddRisk adds risk, risk·x and risk·x·xᵀ to the loss, the gradient and the Hessian.
func (d *Derivatives) AddRisk(risk float64, x []float64) {
	d.Loss += risk
	for j := range x {
		d.Gradient[j] += risk * x[j]
	}
	d.AddOuter(risk, x)
}

// Eliminate profiles out one weight, in place: the others' gradient and Hessian become the Schur complement, and the weight is
// decoupled from them, with a gradient of 0.
func (d Derivatives) Eliminate(at int) {
	k := len(d.Gradient)
	entry := func(i, j int) *float64 { return &d.Hessian[cholesky.Triangle(k, min(i, j), max(i, j))] }
	pivot := *entry(at, at)
	for i := range k {
		if i == at || !(pivot > 0) {
			continue
		}
		share := *entry(i, at) / pivot
		d.Gradient[i] -= share * d.Gradient[at]
		for j := i; j < k; j++ {
			if j != at {
				*entry(i, j) -= share * *entry(j, at)
			}
		}
	}

	for i := range k {
		if i != at {
			*entry(i, at) = 0
		}
	}
	d.Gradient[at] = 0
}
