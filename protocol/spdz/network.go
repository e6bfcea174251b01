package spdz

import (
	"fmt"
	"math"

	"consilium/model"
)

// Activation is the function that a unit applies to its pre-activation x. The zero value is the identity.
type Activation struct {
	// Polynomial approximates the function in t = x/Interval.
	Polynomial model.Polynomial

	// Logistic takes a·(1−a) as the derivative at output a, which is exact for the logistic function. One product and one round
	// then replace the evaluation of a second polynomial.
	Logistic bool

	// Clip first clamps x to ±Interval with two secure comparisons. Without it, Training.Guard must check that x stays in the
	// interval.
	Clip bool

	// Rectifier selects ReLU, max(0, x), which takes one secure comparison.
	Rectifier bool

	// Limit is a bound on |x| for the identity and for ReLU, enforced by the guard. If it is 0, the bound is the largest value that
	// the weights and inputs could produce.
	Limit float64
}

// Curved reports whether the activation is a polynomial.
func (a Activation) Curved() bool { return len(a.Polynomial.Coefficients) > 0 }

func (a Activation) isIdentity() bool { return !a.Rectifier && !a.Curved() }

// slope returns the derivative with respect to x, as coefficients of a polynomial in t.
func (a Activation) slope() []float64 {
	if !a.Curved() {
		return nil
	}

	var list []float64
	for i, c := range a.Polynomial.Coefficients[1:] {
		list = append(list, float64(i+1)*c/a.Polynomial.Interval)
	}
	return list
}

// Network is a multilayer perceptron with one output. Without hidden layers it is a linear regression, or a logistic regression if
// Output is a sigmoid.
//
// Backpropagation starts from prediction − label, which is the gradient of the squared error for a linear Output and of the
// cross-entropy for a sigmoid. Squared selects the squared error for any Output, and then needs the derivative of Output too.
type Network struct {
	Inputs     int
	Hidden     []int
	Activation Activation // of hidden units
	Output     Activation
	Squared    bool
}

// Size returns the number of weights.
func (n Network) Size() int { return n.mlp().Size() }

func (n Network) mlp() model.MLP { return model.MLP{Features: n.Inputs, Hidden: n.Hidden} }

// Weights are the shared weight matrices of a network, one per layer. Each is (inputs+1)×units, with the biases in the first row.
type Weights []*Secret

// Constant converts public weights to Weights. flat is in the order of model.MLP: by layer, then by unit, with each unit's bias
// first.
func (n Network) Constant(e *Engine, flat []float64) (Weights, error) {
	if len(flat) != n.Size() {
		return nil, fmt.Errorf("there are %d weights, and the network has %d", len(flat), n.Size())
	}

	var w Weights
	for _, l := range n.mlp().Layers() {
		inputs := l.Inputs + 1
		values := make([]float64, l.End()-l.At)
		for i := range values {
			// flat is ordered by unit, and the matrix by input, so this transposes.
			values[i] = flat[l.At+i%l.Units*inputs+i/l.Units]
		}
		w = append(w, e.Constant(inputs, l.Units, e.Fraction, values))
	}
	return w, nil
}

// Open reveals the weights to all parties, in the order of model.MLP.
func (w Weights) Open(e *Engine) ([]float64, error) {
	var flat []float64
	for _, layer := range w {
		values, err := e.Open(e.Transpose(layer))
		if err != nil {
			return nil, err
		}
		flat = append(flat, values...)
	}
	return flat, nil
}

// Errors returns, for an engine made by Clear, a bound on the distance of each weight from its value in a computation on shares.
func (w Weights) Errors(e *Engine) []float64 {
	var flat []float64
	for _, layer := range w {
		flat = append(flat, e.Transpose(layer).err...)
	}
	return flat
}

// within returns the same weights with their reach set to limit. The caller must have established that bound.
func (w Weights) within(limit float64) Weights {
	r := make(Weights, len(w))
	for i, layer := range w {
		c := *layer
		c.Reach = limit
		r[i] = &c
	}
	return r
}

// forwardPass holds the intermediate results that backpropagation needs.
type forwardPass struct {
	inputs         []*Secret // of each layer, with a column of ones
	slopes         []*Secret // derivatives of each hidden layer's activation; nil for the identity
	weightedSlopes *Secret   // slopes of the last hidden layer times the output weights, one row per unit
	output         *Secret
	// outputSlope is nil unless the loss is the squared error of a non-linear output.
	outputSlope *Secret
	guarded     []*Secret // pre-activations divided by their interval, which must lie in [−1, 1]
	unguarded   bool      // no range guard runs

	// After a step the weights may have any size that the step can produce. They are range-checked against limit together with the
	// first pre-activations.
	weights Weights
	limit   float64
	pending []*Secret // scaled weights and pre-activations that await their range check
}

// Predict evaluates the network on the rows of x. No guard runs, so the inputs of polynomial activations are clipped.
func (n Network) Predict(e *Engine, w Weights, x *Secret) (*Secret, error) {
	p := &forwardPass{unguarded: true, weights: w}
	n.Activation.Clip = n.Activation.Curved()
	n.Output.Clip = n.Output.Curved()
	if err := n.forward(e, p, e.WithOnes(x), false); err != nil {
		return nil, err
	}
	return p.output, nil
}

// forward evaluates the layers on inputs that have a leading column of ones. In training it also computes the derivatives.
func (n Network) forward(e *Engine, p *forwardPass, ones *Secret, training bool) error {
	p.inputs = []*Secret{ones}
	for l := range p.weights {
		last := l == len(p.weights)-1
		a := n.Activation
		if last {
			a = n.Output
		}
		if !a.isGuarded() {
			// No range check of this layer's pre-activations follows, so the weights are checked alone.
			if err := p.checkPending(e); err != nil {
				return err
			}
		}
		e.Name(fmt.Sprintf("layer %d", l+1))
		z := e.MatMul(p.inputs[l], p.weights[l])
		if !last {
			value, err := n.hiddenLayer(e, p, a, z, l, training)
			if err != nil {
				return err
			}
			p.inputs = append(p.inputs, e.WithOnes(value))
			continue
		}

		var err error
		if p.output, p.outputSlope, err = a.apply(e, p, z, training && n.Squared, nil); err != nil {
			return err
		}
	}
	return nil
}

// hiddenLayer evaluates hidden layer l. For the last hidden layer it also computes weightedSlopes, in a round that is needed
// anyway, which saves a round of backpropagation.
func (n Network) hiddenLayer(e *Engine, p *forwardPass, a Activation, z *Product, l int, training bool) (*Secret, error) {
	weighSlopes := func(slope *Secret) {
		if next := l + 1; training && next == len(p.weights)-1 && slope != nil {
			e.Later(e.scaleRows(e.Transpose(slope), p.weights[next].Part(1, p.weights[next].Rows)), &p.weightedSlopes)
		}
	}

	value, slope, err := a.apply(e, p, z, training, weighSlopes)
	p.slopes = append(p.slopes, slope)
	return value, err
}

// apply evaluates the activation on z, and its derivative if withSlope is set. It calls onSlope as soon as the derivative is
// available.
func (a Activation) apply(e *Engine, p *forwardPass, z *Product, withSlope bool, onSlope func(*Secret)) (value, slope *Secret, err error) {
	ready := func() {
		if onSlope != nil {
			onSlope(slope)
		}
	}

	if a.isIdentity() {
		value, err = a.reduceLimited(e, p, z)
		ready()
		return value, nil, err
	}

	if a.Rectifier {
		x, err := a.reduceLimited(e, p, z)
		if err != nil {
			return nil, nil, err
		}

		negative, err := e.Negative(x)
		if err != nil {
			return nil, nil, err
		}
		// The derivative of ReLU is 1 − [x < 0], and its value is x times that.
		slope = e.AddConstant(e.Negate(negative[0]), 1).Within(1)

		ready()
		e.Name("rectifier")
		value, err = e.reduceOne(e.Hadamard(x, slope))
		return value, slope, err
	}

	t, err := a.reduceScaled(e, p, z)
	if err != nil {
		return nil, nil, err
	}

	e.Name("activation")
	curves := [][]float64{a.Polynomial.Coefficients}
	bounds := []float64{polynomialBound(a.Polynomial.Coefficients, 1)}
	if withSlope && !a.Logistic {
		curves = append(curves, a.slope())
		bounds = append(bounds, polynomialBound(a.slope(), 1))
	}
	list, err := e.Polynomials(t, Powers, curves...)
	if err != nil {
		return nil, nil, err
	}

	value = list[0].Within(bounds[0])
	if withSlope && !a.Logistic {
		slope = list[1].Within(bounds[1])
	} else if withSlope {
		if slope, err = e.reduceOne(e.Hadamard(value, e.AddConstant(e.Negate(value), 1))); err != nil {
			return nil, nil, err
		}
	}

	ready()
	return value, slope, nil
}

// reduceLimited reduces the pre-activation z and, if the activation has a Limit, submits it to the range guard.
func (a Activation) reduceLimited(e *Engine, p *forwardPass, z *Product) (*Secret, error) {
	x, err := e.reduceOne(z)
	if err != nil || a.Limit == 0 {
		return x, err
	}
	return x.Within(a.Limit), p.guardRange(e, e.Scale(x, 1/a.Limit, factorPrecision(1/a.Limit)))
}

// isGuarded reports whether the pre-activation is subject to the range guard.
func (a Activation) isGuarded() bool { return a.Curved() && !a.Clip || a.Limit > 0 }

// guardRange records x for the range guard, which requires all entries to lie in [−1, 1]. With malicious security it checks x at
// once, before anything is computed from it. Until then its reach is the largest that weights and inputs can produce, so the masks
// hide it.
func (p *forwardPass) guardRange(e *Engine, x *Secret) error {
	p.guarded = append(p.guarded, x)
	if e.Passive || p.unguarded {
		return nil
	}
	p.pending = append(p.pending, x)
	return p.checkPending(e)
}

// checkPending range-checks the pending values, after which the weights are known to be within their limit.
func (p *forwardPass) checkPending(e *Engine) error {
	pending := p.pending
	p.pending = nil
	if len(pending) == 0 {
		return nil
	}

	// Promise is the range check. With a dishonest majority every product is expensive, so entries are checked in groups.
	promise := e.Promise
	if e.Dishonest {
		promise = e.checkRangeBatched
	}
	if err := promise(pending...); err != nil {
		return err
	}

	p.weights = p.weights.within(p.limit)
	return nil
}

// reduceScaled returns t = z/Interval, either clipped to [−1, 1] or submitted to the range guard.
func (a Activation) reduceScaled(e *Engine, p *forwardPass, z *Product) (*Secret, error) {
	t, err := e.reduceOne(z.Times(1/a.Polynomial.Interval, factorPrecision(1/a.Polynomial.Interval)))
	if err != nil {
		return nil, err
	}

	if a.Clip {
		return e.Clip(t, 1)
	}
	if err := p.guardRange(e, t); err != nil {
		return nil, err
	}
	return t.Within(1), nil
}

// Clip clamps every entry to [−limit, limit], with two comparisons and one reduction.
func (e *Engine) Clip(t *Secret, limit float64) (*Secret, error) {
	if t.Reach <= limit {
		return t, nil
	}

	limit = math.Ldexp(toFixed(limit, t.Bits).Float(), -t.Bits) // rounded to the precision of t
	low := e.AddConstant(t, limit)
	high := e.AddConstant(e.Negate(t), limit)
	beyond, err := e.Negative(low, high)
	if err != nil {
		return nil, err
	}

	// The result is t − [t < −limit]·(t + limit) + [t > limit]·(limit − t).
	e.Name("clipping")
	p := e.Hadamard(beyond[0], e.Negate(low)).Plus(e.Hadamard(beyond[1], high)).PlusSecret(e, t)
	clipped, err := e.reduceOne(p)
	if err != nil {
		return nil, err
	}
	return clipped.Within(limit), nil
}
