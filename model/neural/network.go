package neural

import (
	"math"

	"gonum.org/v1/gonum/blas"
	"gonum.org/v1/gonum/blas/blas64"

	"consilium/model"
)

// Network is the shape of a perceptron whose outputs are linear. Its weights are ordered as those of [model.MLP]: by layer, then
// by unit, with each unit's bias first.
type Network struct {
	Inputs     int
	Hidden     []int
	Outputs    int
	Activation model.Activation
}

// Layers lists the hidden layers and the output layer.
func (n Network) Layers() []model.Layer {
	// An MLP has one output. That layer comes last, so widening it moves no other.
	layers := model.MLP{Features: n.Inputs, Hidden: n.Hidden}.Layers()
	layers[len(layers)-1].Units = n.Outputs
	return layers
}

// Size returns the number of weights.
func (n Network) Size() int { return n.Layers()[len(n.Hidden)].End() }

// Start returns the initial weights: Glorot's uniform ones with biases of 0, and all 0 without a hidden layer.
func (n Network) Start(seed uint64) []float64 {
	if len(n.Hidden) == 0 {
		return make([]float64, n.Size())
	}
	return n.draw(seed, func(l model.Layer) float64 { return math.Sqrt(6 / float64(l.Inputs+l.Units)) })
}

// RandomStart is Start, except that it also draws the coefficients of a regression, uniformly within ±1/√inputs.
func (n Network) RandomStart(seed uint64) []float64 {
	if len(n.Hidden) > 0 {
		return n.Start(seed)
	}
	return n.draw(seed, func(l model.Layer) float64 { return 1 / math.Sqrt(float64(l.Inputs)) })
}

// draw returns weights that are uniform within a bound for each layer, and biases of 0.
func (n Network) draw(seed uint64, bound func(l model.Layer) float64) []float64 {
	weights := make([]float64, n.Size())
	n.eachConnection(func(l model.Layer, i int) {
		uniform := float64(float64(model.SplitMix64(seed, uint64(i))>>11) * 0x1p-52) // in [0, 2), from the top 53 bits
		weights[i] = (uniform - 1) * bound(l)
	})
	return weights
}

// AddDecay adds the gradient of decay·Σw², over all weights but the biases.
func (n Network) AddDecay(gradient, weights []float64, decay float64) {
	n.eachConnection(func(_ model.Layer, i int) { gradient[i] += float64(2 * decay * weights[i]) })
}

// eachConnection visits the index of every weight that is no bias.
func (n Network) eachConnection(visit func(l model.Layer, i int)) {
	for _, l := range n.Layers() {
		for i := l.At; i < l.End(); i++ {
			if (i-l.At)%(l.Inputs+1) > 0 {
				visit(l, i)
			}
		}
	}
}

// Scores returns the outputs, one row for each row of x. The first column of x is 1.
func (n Network) Scores(weights []float64, x blas64.General) blas64.General {
	_, _, scores := n.forward(weights, x)
	return scores
}

// forward also returns what back-propagation needs: the input of each layer, and the slopes of each hidden layer.
func (n Network) forward(weights []float64, x blas64.General) (inputs, slopes []blas64.General, scores blas64.General) {
	inputs = []blas64.General{x}
	scores = model.NewMatrix(x.Rows, n.Outputs)
	if x.Rows == 0 {
		return inputs, nil, scores
	}

	layers := n.Layers()
	for i, l := range layers[:len(n.Hidden)] {
		next := model.NewMatrix(x.Rows, l.Units+1)
		slope := model.NewMatrix(x.Rows, l.Units)
		blas64.Gemm(blas.NoTrans, blas.Trans, 1, inputs[i], l.Of(weights), 0, model.WithoutOnes(next))
		for r := range x.Rows {
			values := Row(next, r)
			values[0] = 1
			for u := range l.Units {
				values[1+u], slope.Data[r*l.Units+u] = n.Activation.At(values[1+u])
			}
		}
		inputs = append(inputs, next)
		slopes = append(slopes, slope)
	}

	last := len(n.Hidden)
	blas64.Gemm(blas.NoTrans, blas.Trans, 1, inputs[last], layers[last].Of(weights), 0, scores)
	return inputs, slopes, scores
}

// Gradient returns the gradient of a loss that is summed over the rows of x.
func (n Network) Gradient(weights []float64, x blas64.General, loss Loss) []float64 {
	gradient := make([]float64, len(weights))
	if x.Rows == 0 {
		return gradient
	}

	inputs, slopes, delta := n.forward(weights, x)
	loss(delta) // turns the scores into the derivatives by them

	layers := n.Layers()
	for i := len(layers) - 1; ; i-- {
		l := layers[i]
		blas64.Gemm(blas.Trans, blas.NoTrans, 1, delta, inputs[i], 0, l.Of(gradient))
		if i == 0 {
			return gradient
		}

		before := model.NewMatrix(x.Rows, l.Inputs)
		blas64.Gemm(blas.NoTrans, blas.NoTrans, 1, delta, model.WithoutOnes(l.Of(weights)), 0, before)
		for j, slope := range slopes[i-1].Data {
			before.Data[j] *= slope
		}
		delta = before
	}
}

// Row returns a view of one row of a matrix.
func Row(m blas64.General, i int) []float64 { return m.Data[i*m.Stride : i*m.Stride+m.Cols] }
