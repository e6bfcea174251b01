package poster

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"gonum.org/v1/gonum/blas"
	"gonum.org/v1/gonum/blas/blas64"

	"consilium/model"
)

// network is gradient descent, full batch, on the squared error. All its units, including the output, have one activation a. It
// is computed as on shares: by sums, products, public factors, and comparisons if it clips. The poster trained such a network on
// shares with a polynomial for the sigmoid, which exploded (docs/design/poster.md).
type network struct {
	hidden     []int            // units of each hidden layer
	activation model.Activation // stands for the sigmoid
	interval   float64          // that it is meant for; 0: all numbers
	// clip replaces values outside the interval by its end. It takes two comparisons for each unit and row.
	clip       bool
	rate       float64
	decay      float64 // weight decay, biases excepted
	iterations int
	seed       uint64 // of the weights before training

	// fractionBits is for fixed point; 0 selects float64. Every product, after the sum to which it belongs, is rounded to a
	// multiple of 2^−fractionBits, up or down by chance, as truncation on shares does.
	fractionBits int

	every int // iterations between two points of the trajectory
}

// explodedBeyond is the |z| from which a training has exploded. 2¹⁵ is far beyond any meaningful value here, and such a training
// grows without bound.
const explodedBeyond = 1 << 15

// Point is one place of a trajectory.
type Point struct {
	Iteration int
	MaxZ      float64 // largest |weighted sum| of any unit and row
	Loss      float64 // log-loss of the output cut to [10⁻⁶, 1−10⁻⁶]
}

// course is the result of a training.
type course struct {
	leftAt     int // first iteration with a weighted sum outside the interval, from 1; 0: never
	explodedAt int // first one beyond 2¹⁵ or not a number, where it ended; 0: never
	maxZ       float64
	accuracy   float64 // on the test rows, with the last weights; 0.5 is the border
	weights    []float64
	clipped    int // values
	trajectory []Point
}

// train trains on rows whose features lie in [−1, 1].
func (e network) train(ctx context.Context, train, test model.Design) (*course, error) {
	switch {
	case train.Rows() == 0 || test.Rows() == 0:
		return nil, errors.New("there are no rows to train on, or none to test on")
	case len(e.hidden) == 0 || e.iterations < 1 || !(e.rate > 0) || e.fractionBits < 0 || e.fractionBits > 30:
		return nil, fmt.Errorf("the settings are out of range: %d hidden layers, %d iterations, rate %v, %d fractional bits", len(e.hidden),
			e.iterations, e.rate,
			e.fractionBits)
	case e.clip && !(e.interval > 0):
		return nil, errors.New("clipping needs an interval")
	}
	t := newPass(e, train)
	run := &course{}
	for i := 1; i <= e.iterations; i++ {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		largest := t.forward(train)
		run.note(e, t, i, largest, i%max(1, e.every) == 0 || i == 1 || i == e.iterations, train.Y)
		if run.explodedAt > 0 {
			break
		}
		t.backward(train)
	}
	run.weights = t.weights
	run.clipped = t.clipped
	run.accuracy = t.accuracy(test)
	return run, nil
}

// look returns the largest |weighted sum| of any unit and row under these weights, before the guard, and the loss after it.
func (e network) look(weights []float64, rows model.Design) (largest, loss float64) {
	t := newPass(e, rows)
	t.weights = weights
	t.forward(rows)
	return t.widest, t.loss(rows.Y)
}

// accuracy returns the share of rows that the network predicts correctly with these weights.
func (e network) accuracy(weights []float64, rows model.Design) float64 {
	t := newPass(e, rows)
	t.weights = weights
	return t.accuracy(rows)
}

func (t *pass) accuracy(rows model.Design) float64 {
	t.forward(rows)
	right := 0
	for i, y := range rows.Y {
		if (t.output(i) >= 0.5) == (y == 1) {
			right++
		}
	}
	return float64(right) / float64(rows.Rows())
}

// loss returns the log-loss of the output, which is limited to [10⁻⁶, 1−10⁻⁶].
func (t *pass) loss(labels []float64) float64 {
	loss := 0.0
	for row, y := range labels {
		p := min(max(t.output(row), 1e-6), 1-1e-6)
		loss -= (y*math.Log(p) + (1-y)*math.Log(1-p)) / float64(len(labels))
	}
	return loss
}

// note records iteration i, whose largest |weighted sum| is largest. It adds a point to the trajectory if keep is set, and whenever the
// training first leaves the interval or explodes. The negated comparison counts NaN as an explosion.
func (r *course) note(e network, t *pass, i int, largest float64, keep bool, labels []float64) {
	if !(largest <= explodedBeyond) {
		r.explodedAt = i
		keep = true
	}
	if math.IsNaN(largest) || math.IsInf(largest, 0) {
		largest = math.MaxFloat64
	}
	r.maxZ = max(r.maxZ, largest)
	if e.interval > 0 && largest > e.interval && r.leftAt == 0 {
		r.leftAt = i
		keep = true
	}
	if !keep {
		return
	}
	r.trajectory = append(r.trajectory, Point{Iteration: i, MaxZ: largest, Loss: t.loss(labels)})
}

// pass is the state of a run through the network.
type pass struct {
	network
	layers  []model.Layer
	weights []float64
	inputs  []blas64.General // of each layer, a column of ones in front
	slopes  []blas64.General // of each layer's activation
	values  blas64.General   // of the output
	clipped int
	widest  float64 // the largest |weighted sum| of the last pass, before the guard
	chance  uint64  // counter of the generator for stochastic rounding
	units   float64 // 2^FractionBits
}

func newPass(e network, train model.Design) *pass {
	m := model.MLP{
		Features:   train.X.Cols - 1,
		Hidden:     e.hidden,
		Activation: e.activation,
		Seed:       e.seed,
		Binary:     true,
	}
	t := &pass{
		network: e,
		layers:  m.Layers(),
		weights: m.Start(),
		chance:  e.seed,
		units:   math.Ldexp(1, e.fractionBits),
	}
	t.round(t.weights)
	return t
}

// output returns the network's answer for a row.
func (t *pass) output(row int) float64 { return t.values.Data[row*t.values.Stride] }

// round rounds to the fixed point, up or down by chance.
func (t *pass) round(values []float64) {
	if t.fractionBits == 0 {
		return
	}
	for i, x := range values {
		values[i] = t.rounded(x)
	}
}

// rounded rounds stochastically: ⌊x·2^f + u⌋/2^f, for f fractional bits and u uniform in [0, 1), has expectation x. u is made from the
// upper 53 bits of a random word.
func (t *pass) rounded(x float64) float64 {
	t.chance++
	by := float64(model.SplitMix64(t.seed, t.chance)>>11) * 0x1p-53
	return math.Floor(x*t.units+by) / t.units
}

// forward runs the network, and returns the largest |weighted sum| after the guard.
func (t *pass) forward(rows model.Design) float64 {
	n := rows.Rows()
	largest := 0.0
	t.widest = 0
	x := copyOf(rows.X)
	t.round(x.Data)
	t.inputs = t.inputs[:0]
	t.slopes = t.slopes[:0]
	for _, l := range t.layers {
		t.inputs = append(t.inputs, x)
		next := model.NewMatrix(n, l.Units+1)
		weighted := model.WithoutOnes(next)
		blas64.Gemm(blas.NoTrans, blas.Trans, 1, x, l.Of(t.weights), 0, weighted)
		slopes := model.NewMatrix(n, l.Units)
		for r := range n {
			next.Data[r*next.Stride] = 1
			row := next.Data[r*next.Stride+1 : (r+1)*next.Stride]
			t.round(row)
			for u, z := range row {
				if a := math.Abs(z); a > t.widest || math.IsNaN(a) {
					t.widest = a
				}
				if t.clip && math.Abs(z) > t.interval {
					z = math.Copysign(t.interval, z)
					t.clipped++
				}
				if a := math.Abs(z); a > largest || math.IsNaN(a) {
					largest = a
				}
				row[u], slopes.Data[r*l.Units+u] = t.activate(z)
			}
		}
		x = next
		t.slopes = append(t.slopes, slopes)
	}
	t.values = model.WithoutOnes(x)
	return largest
}

// activate returns the activation a and its slope a·(1−a), as in the code on which the poster builds (its reference 4). That
// slope is right for the sigmoid, and costs one product, but it is not the derivative of a polynomial. A polynomial in fixed
// point is rounded at each step of Horner's rule.
func (t *pass) activate(z float64) (value, slope float64) {
	p, isPolynomial := t.activation.(model.Polynomial)
	if t.fractionBits == 0 || !isPolynomial {
		value, _ = t.activation.At(z)
		return value, value * (1 - value)
	}
	scaled := t.rounded(z / p.Interval)
	for _, c := range slices.Backward(p.Coefficients) {
		value = t.rounded(value*scaled) + c
	}
	return value, t.rounded(value * (1 - value))
}

// backward takes one step of gradient descent on half the mean squared error, by backpropagation.
func (t *pass) backward(rows model.Design) {
	n := rows.Rows()
	errors := model.NewMatrix(n, 1)
	for i, y := range rows.Y {
		errors.Data[i] = (t.output(i) - y) * t.slopes[len(t.slopes)-1].Data[i]
	}
	t.round(errors.Data)

	// errors holds δ, the derivative of the loss by a layer's weighted sums, with a row for each example. The layer's step is
	// (rate/n)·δᵀx for its inputs x, and the layer before has δ·W, without the biases, times its slopes.
	step := make([]float64, len(t.weights))
	for i := len(t.layers) - 1; i >= 0; i-- {
		l := t.layers[i]
		x := t.inputs[i]
		blas64.Gemm(blas.Trans, blas.NoTrans, t.rate/float64(n), errors, x, 0, l.Of(step))
		if i == 0 {
			break
		}
		before := model.NewMatrix(n, l.Inputs)
		blas64.Gemm(blas.NoTrans, blas.NoTrans, 1, errors, model.WithoutOnes(l.Of(t.weights)), 0, before)
		t.round(before.Data)
		for r := range n {
			for u := range l.Inputs {
				before.Data[r*before.Stride+u] *= t.slopes[i-1].Data[r*l.Inputs+u]
			}
		}
		t.round(before.Data)
		errors = before
	}
	t.apply(step)
}

// apply subtracts the step and the decay.
func (t *pass) apply(step []float64) {
	for _, l := range t.layers {
		for i := l.At; i < l.End(); i++ {
			// Each unit's first weight is its bias, which does not decay.
			if (i-l.At)%(l.Inputs+1) > 0 {
				step[i] += t.rate * t.decay * t.weights[i]
			}
			t.weights[i] -= step[i]
		}
	}
	t.round(t.weights)
}

func copyOf(m blas64.General) blas64.General {
	m.Data = append([]float64(nil), m.Data...)
	return m
}

// scaleToUnitRange scales every column to [−1, 1] by its least and largest value among the training rows. Test rows beyond are limited
// to the ends. It adds a column of ones in front.
func scaleToUnitRange(train, test *model.Dataset) (model.Design, model.Design) {
	features := len(train.Features)
	low := make([]float64, features)
	high := make([]float64, features)
	for j := range features {
		low[j] = math.Inf(1)
		high[j] = math.Inf(-1)
		for i := range train.Rows() {
			low[j], high[j] = min(low[j], train.Row(i)[j]), max(high[j], train.Row(i)[j])
		}
	}
	scaled := func(d *model.Dataset) model.Design {
		// A standardiser of zeros leaves the values as they are, and only adds the column of ones.
		design := model.Standardiser{Mean: make([]float64, features), SD: make([]float64, features)}.Design(d)
		for i, x := range design.X.Data {
			if j := i%(1+features) - 1; j >= 0 && high[j] > low[j] {
				design.X.Data[i] = min(max(2*(x-low[j])/(high[j]-low[j])-1, -1), 1)
			} else if j >= 0 {
				design.X.Data[i] = 0
			}
		}
		return design
	}
	return scaled(train), scaled(test)
}
