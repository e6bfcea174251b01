package model

import (
	"fmt"
	"math"

	"gonum.org/v1/gonum/blas"
	"gonum.org/v1/gonum/blas/blas64"
)

// MLP is a multilayer perceptron. Each unit of its one to three hidden layers applies an activation to a weighted sum of the
// layer before. The one output is the log-odds of a positive label, with the negative log-likelihood as loss, or a number, with
// half the squared error.
//
// A number is predicted in units of half the label's declared range, around its middle, so that the loss does not depend on the
// label's unit.
//
// Weights are in the order of the layers, then of the units. Each unit's bias comes first. The loss is not convex. [FedSGD] is
// still exactly training on the pooled rows, but no bound is known for the effect of fixed point on the final weights.
type MLP struct {
	Features   int
	Hidden     []int // units of each hidden layer
	Activation Activation
	Seed       uint64   // of the weights before training
	Binary     bool     // the label is a binary outcome
	Label      interval // declared range of a label that is a number
}

var _ Model = MLP{}

// Layer is a layer's place among the weights: Units rows of Inputs+1 columns.
type Layer struct{ At, Inputs, Units int }

// End returns the place after the layer.
func (l Layer) End() int { return l.At + l.Units*(l.Inputs+1) }

// Of returns the layer's part of a weight vector.
func (l Layer) Of(weights []float64) blas64.General {
	return blas64.General{
		Rows:   l.Units,
		Cols:   l.Inputs + 1,
		Stride: l.Inputs + 1,
		Data:   weights[l.At:l.End()],
	}
}

// Layers lists the hidden layers and the output.
func (m MLP) Layers() []Layer {
	var list []Layer
	at := 0
	inputs := m.Features
	for i := range len(m.Hidden) + 1 {
		units := 1
		if i < len(m.Hidden) {
			units = m.Hidden[i]
		}
		l := Layer{At: at, Inputs: inputs, Units: units}
		list = append(list, l)
		at = l.End()
		inputs = units
	}
	return list
}

// Size returns the number of weights.
func (m MLP) Size() int {
	layers := m.Layers()
	return layers[len(layers)-1].End()
}

// Start draws weights evenly from [−r, r]. r is √(6/(inputs+units)) of their layer (Glorot, Bengio 2010, formula 16), or
// √(6/inputs) for relu (He et al. 2015). Biases are 0. Weight i comes from a hash of the seed and i by integer arithmetic, so
// that all hospitals start from the same weights.
func (m MLP) Start() []float64 {
	weights := make([]float64, m.Size())
	for _, l := range m.Layers() {
		fan := l.Inputs + l.Units
		if _, rectifier := m.Activation.(relu); rectifier {
			fan = l.Inputs
		}
		reach := math.Sqrt(6 / float64(fan))
		for i := l.At; i < l.End(); i++ {
			if m.Penalised(i) { // not a bias
				unit := float64(SplitMix64(m.Seed, uint64(i))>>11) * 0x1p-52 // exact, in [0, 2)
				weights[i] = (unit - 1) * reach
			}
		}
	}
	return weights
}

// SplitMix64 returns number i of the generator of Steele, Lea and Flood 2014, "Fast splittable pseudorandom number generators",
// figure 17.
func SplitMix64(seed, i uint64) uint64 {
	z := seed + (i+1)*0x9e3779b97f4a7c15
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}

// Penalised returns true for all weights but the biases.
func (m MLP) Penalised(i int) bool {
	for _, l := range m.Layers() {
		if i < l.End() {
			return (i-l.At)%(l.Inputs+1) > 0
		}
	}
	return false
}

// Names names the weights by unit. Those of unit 2 in the first hidden layer are "h1.2 (Intercept)" for the bias, and "h1.2 age"
// for the weight of age.
func (m MLP) Names(features []string) []string {
	var names []string
	inputs := features
	for i, l := range m.Layers() {
		var units []string
		for u := range l.Units {
			unit := fmt.Sprintf("h%d.%d", i+1, u+1)
			if i == len(m.Hidden) {
				unit = "output"
			}
			units = append(units, unit)
			names = append(names, unit+" (Intercept)")
			for _, input := range inputs {
				names = append(names, unit+" "+input)
			}
		}
		inputs = units
	}
	return names
}

// pass holds the results of a forward pass that the backward pass needs.
type pass struct {
	inputs []blas64.General // of each layer: rows×(inputs+1), the first column ones
	slopes []blas64.General // of each hidden layer's activation: rows×units
	output []float64        // one per row
}

// forward runs the network over the rows.
func (m MLP) forward(weights []float64, rows Design) pass {
	n := rows.Rows()
	p := pass{inputs: []blas64.General{rows.X}, output: make([]float64, n)}
	layers := m.Layers()
	for i, l := range layers[:len(layers)-1] {
		next := NewMatrix(n, l.Units+1)
		weighted := WithoutOnes(next)
		blas64.Gemm(blas.NoTrans, blas.Trans, 1, p.inputs[i], l.Of(weights), 0, weighted)
		slopes := NewMatrix(n, l.Units)
		for r := range n {
			next.Data[r*next.Stride] = 1
			for u := range l.Units {
				x := &weighted.Data[r*weighted.Stride+u]
				*x, slopes.Data[r*slopes.Stride+u] = m.Activation.At(*x)
			}
		}
		p.inputs = append(p.inputs, next)
		p.slopes = append(p.slopes, slopes)
	}
	last := layers[len(layers)-1]
	blas64.Gemv(blas.NoTrans, 1, p.inputs[len(p.inputs)-1], vector(last.Of(weights).Data), 0, vector(p.output))
	return p
}

// NewMatrix returns a matrix of zeros.
func NewMatrix(rows, columns int) blas64.General {
	return blas64.General{
		Rows:   rows,
		Cols:   columns,
		Stride: columns,
		Data:   make([]float64, rows*columns),
	}
}

// WithoutOnes returns a view of all columns but the first.
func WithoutOnes(m blas64.General) blas64.General {
	m.Cols--
	// The stride stays, so every row begins one entry later. A matrix without rows has no entry to skip.
	m.Data = m.Data[min(1, len(m.Data)):]
	return m
}

// Score writes the log-odds, or the number in the label's unit.
func (m MLP) Score(dst, weights []float64, rows Design) {
	if rows.Rows() == 0 {
		return
	}
	copy(dst, m.forward(weights, rows).output)
	if m.Binary {
		return
	}
	for i := range dst {
		dst[i] = m.middle() + dst[i]*m.Label.span/2
	}
}

func (m MLP) middle() float64 { return m.Label.low + m.Label.span/2 }

// Gradient writes the gradient by back-propagation.
func (m MLP) Gradient(dst, weights []float64, rows Design) {
	clear(dst)
	n := rows.Rows()
	if n == 0 {
		return
	}
	p := m.forward(weights, rows)

	// errors is the derivative of the loss by each unit's weighted sum, starting at the output.
	errors := blas64.General{
		Rows:   n,
		Cols:   1,
		Stride: 1,
		Data:   p.output,
	}

	for i, y := range rows.Y {
		if m.Binary {
			errors.Data[i] = Sigmoid(errors.Data[i]) - y
		} else {
			errors.Data[i] -= (y - m.middle()) / (m.Label.span / 2)
		}
	}

	layers := m.Layers()
	for i := len(layers) - 1; i >= 0; i-- {
		l := layers[i]
		blas64.Gemm(blas.Trans, blas.NoTrans, 1, errors, p.inputs[i], 0, l.Of(dst))
		if i == 0 {
			return
		}

		// Propagate the errors to the layer below, through the weights without the biases and through the activation's slopes.
		before := NewMatrix(n, l.Inputs)
		blas64.Gemm(blas.NoTrans, blas.NoTrans, 1, errors, WithoutOnes(l.Of(weights)), 0, before)
		for j, slope := range p.slopes[i-1].Data {
			before.Data[j] *= slope
		}
		errors = before
	}
}

// growth is how far a gradient may grow beyond its bound at the start, before its headroom in GradientReach is used up.
const growth = 4

// GradientReach returns an estimate, not a proven bound: [growth] times the largest derivative that is possible at the initial
// weights. It computes that from the sums of |weights| along the paths to and from a weight. If weights grow beyond that, or
// leave the interval of a polynomial, Encode refuses the larger value.
func (m MLP) GradientReach(rows, hospitals int) float64 {
	weights := m.Start()
	layers := m.Layers()
	bound, slope := m.Activation.Bounds()
	values := make([]float64, len(layers)) // largest input of each layer, where those of the first are of size 1
	values[0] = 1
	for i, l := range layers[:len(layers)-1] {
		values[i+1] = max(1, min(bound, slope*largestRow(l.Of(weights))*values[i]))
	}

	// residual bounds the derivative of the loss by the output, and size turns a bound for one row into one for a hospital's sum.
	// as Logistic.GradientReach
	residual := 1.0
	size := float64(rows) * math.Sqrt(float64(hospitals))
	last := len(layers) - 1
	if !m.Binary {
		residual = 1 + largestRow(layers[last].Of(weights))*values[last]
		size = float64(rows) * float64(hospitals)
	}

	// Go backwards: a weight's derivative is at most its layer's residual times its input.
	largest := 0.0
	for i := len(layers) - 1; i >= 0; i-- {
		largest = max(largest, residual*values[i])
		residual *= slope * largestColumn(layers[i].Of(weights))
	}
	return growth * size * max(1, largest)
}

// largestRow returns the largest sum of |entries| of a row.
func largestRow(m blas64.General) float64 {
	largest := 0.0
	for i := range m.Rows {
		largest = max(largest, blas64.Asum(vector(m.Data[i*m.Stride:i*m.Stride+m.Cols])))
	}
	return largest
}

// largestColumn returns the largest sum of |entries| of a column.
func largestColumn(m blas64.General) float64 {
	largest := 0.0
	for j := range m.Cols {
		largest = max(largest, blas64.Asum(blas64.Vector{N: m.Rows, Inc: m.Stride, Data: m.Data[j:]}))
	}
	return largest
}
