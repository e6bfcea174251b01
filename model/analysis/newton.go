package analysis

import (
	"slices"

	"consilium/model/cholesky"
	"consilium/model/newton"
	"consilium/model/table"
)

// objective is what a search makes least: a sum over all patients that is convex in the weights.
type objective struct {
	columns []string // a weight for each
	// evaluate is this hospital's part at some weights: its value, its first derivatives, and the second
	// ones, the upper triangle row by row.
	evaluate func(weights []float64, rows *table.Table) derivatives
}

type derivatives struct {
	loss     float64
	extra    [2]float64 // figures that are of interest at the optimum
	gradient []float64
	hessian  []float64
}

func newDerivatives(k int) derivatives {
	return derivatives{gradient: make([]float64, k), hessian: make([]float64, cholesky.TriangleLength(k))}
}

// values are all figures in a row, and derivativesOf reads them again.
func (d derivatives) values() []float64 {
	return slices.Concat([]float64{d.loss, d.extra[0], d.extra[1]}, d.gradient, d.hessian)
}

func derivativesOf(values []float64, k int) derivatives {
	return derivatives{values[0], [2]float64{values[1], values[2]}, values[3 : 3+k], values[3+k:]}
}

// addOuter adds times·x·xᵀ to the second derivatives.
func (d derivatives) addOuter(times float64, x []float64) { newton.Curve(d.hessian, times, x) }

// How a search stands, in State as "outcome".
const (
	searching  = newton.Searching
	found      = newton.Found
	diverged   = newton.Endless
	unfinished = newton.Unfinished // after maxSteps
)

const maxSteps = 60

// Step sums the loss and its derivatives at the current weights, and takes a Newton step. The state must hold the starting weights.
func (o objective) Step(state State) Step {
	if state.scalar("outcome") != searching {
		return Step{}
	}

	return Step{
		Len:   derivativesLength(len(o.columns)),
		Local: func(rows *table.Table) []float64 { return o.evaluate(state["weights"], rows).bounded() },
		Apply: func(state State, sum []float64) (State, error) {
			return newtonUpdate(state, derivativesOf(sum, len(o.columns))), nil
		},
	}
}

// derivativesLength returns the length of [derivatives.values] for k weights.
func derivativesLength(k int) int { return 3 + k + cholesky.TriangleLength(k) }

// bounded returns the values of one hospital, limited to what can be encoded.
func (d derivatives) bounded() []float64 {
	d.extra = [2]float64{min(d.extra[0], newton.WorstLoss/2), min(d.extra[1], newton.WorstLoss/2)}
	return newton.Part(d.values())
}

// newtonUpdate returns the state of a search after the summed derivatives at its current weights.
func newtonUpdate(state State, d derivatives) State {
	next := State(newton.Search(state).Take(d.loss, d.gradient, d.hessian)).with("along", d.extra[:]...)
	if next.scalar("outcome") == searching && next.scalar("steps") >= maxSteps {
		next["outcome"] = []float64{unfinished}
	}
	return next
}

// factorise are those of the second derivatives, without columns that others explain.
func factorise(second []float64, k int) *cholesky.Factors { return newton.Factors(second, k) }
