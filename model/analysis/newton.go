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
	// at is this hospital's part at some weights: its value, its first derivatives, and the second
	// ones, the upper triangle row by row.
	at func(weights []float64, rows *table.Table) derivatives
}

type derivatives struct {
	loss   float64
	along  [2]float64 // figures that are of interest at the optimum
	first  []float64
	second []float64
}

func newDerivatives(k int) derivatives {
	return derivatives{first: make([]float64, k), second: make([]float64, cholesky.TriangleLength(k))}
}

// values are all figures in a row, and derivativesOf reads them again.
func (d derivatives) values() []float64 {
	return slices.Concat([]float64{d.loss, d.along[0], d.along[1]}, d.first, d.second)
}

func derivativesOf(values []float64, k int) derivatives {
	return derivatives{values[0], [2]float64{values[1], values[2]}, values[3 : 3+k], values[3+k:]}
}

// curve adds times·x·xᵀ to the second derivatives.
func (d derivatives) curve(times float64, x []float64) { newton.Curve(d.second, times, x) }

// How a search stands, in State as "outcome".
const (
	searching  = newton.Searching
	found      = newton.Found
	endless    = newton.Endless
	unfinished = newton.Unfinished // after mostSteps
)

const mostSteps = 60

// Step sums the loss and its derivatives at the current weights, and takes a Newton step. The state must hold the starting weights.
func (o objective) Step(known State) Step {
	if known.one("outcome") != searching {
		return Step{}
	}

	return Step{
		Len:   derivativesLength(len(o.columns)),
		Local: func(rows *table.Table) []float64 { return o.at(known["weights"], rows).clamped() },
		Apply: func(known State, sum []float64) (State, error) {
			return newtonUpdate(known, derivativesOf(sum, len(o.columns))), nil
		},
	}
}

// derivativesLength returns the length of [derivatives.values] for k weights.
func derivativesLength(k int) int { return 3 + k + cholesky.TriangleLength(k) }

// clamped returns the values of one hospital, limited to what can be encoded.
func (d derivatives) clamped() []float64 {
	d.along = [2]float64{min(d.along[0], newton.WorstLoss/2), min(d.along[1], newton.WorstLoss/2)}
	return newton.Part(d.values())
}

// newtonUpdate returns the state of a search after the summed derivatives at its current weights.
func newtonUpdate(known State, d derivatives) State {
	next := State(newton.Search(known).Take(d.loss, d.first, d.second)).with("along", d.along[:]...)
	if next.one("outcome") == searching && next.one("steps") >= mostSteps {
		next["outcome"] = []float64{unfinished}
	}
	return next
}

// factors are those of the second derivatives, without columns that others explain.
func factors(second []float64, k int) *cholesky.Factors { return newton.Factors(second, k) }
