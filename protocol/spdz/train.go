package spdz

import (
	"errors"
	"fmt"
	"math"

	"consilium/sharing/wide"
)

// Training configures minibatch gradient descent on a network. It must be the same at all parties.
type Training struct {
	Network
	Rate   float64
	L2     float64 // weight decay; biases are exempt
	Batch  int     // rows per step; 0 for all
	First  int     // epochs already completed, when a run resumes
	Epochs int     // total number of epochs
	Seed   uint64  // of the public shuffle of the rows into batches

	Limit float64 // bound on |weight| at a check; between checks the bound is four times that
	Guard Guard
	Every int // epochs between checks; 1 by default

	// Before is called before an epoch, and again with end set before its result is checked. Tests and demonstrations use it to
	// pause a party.
	Before func(epoch int, end bool) error

	// Each is called after every checked epoch, with the weights.
	Each func(epoch int, w Weights) error

	// Save is called at the start and after every checked epoch, with the state from which a training can resume (see
	// Engine.Continue).
	Save func(*Checkpoint) error
}

// Outcome is the result of a training.
type Outcome struct {
	Weights  Weights
	Rate     float64 // the final learning rate
	Halvings int
	Epochs   int // epochs computed, including those that were rolled back
}

// Train runs gradient descent from the weights start. x holds the features, without a column of ones, and y the labels.
func (c Training) Train(e *Engine, x, y *Secret, start Weights) (*Outcome, error) {
	if err := c.validate(x, y, start); err != nil {
		return nil, err
	}

	if c.Batch == 0 || c.Batch > x.Rows {
		c.Batch = x.Rows
	}
	if c.Before == nil {
		c.Before = func(int, bool) error { return nil }
	}
	c.Every = max(1, c.Every)

	r := &trainer{
		Training: c,
		engine:   e,
		x:        e.WithOnes(x),
		y:        y,
		weights:  start.within(slack * c.Limit),
		outcome:  &Outcome{Rate: c.Rate},
	}
	r.lastChecked = checkedWeights{weights: r.weights, epoch: c.First}
	r.state = append([]*Secret{x, y}, start...)

	if c.Guard != Unsafe {
		if err := e.PromiseRows(x, y); err != nil {
			return nil, err
		}
	}
	if err := r.save(c.First); err != nil {
		return nil, err
	}

	for epoch := c.First; epoch < c.Epochs; epoch++ {
		var err error
		if epoch, err = r.epoch(epoch); err != nil {
			return nil, fmt.Errorf("epoch %d: %w", epoch+1, err)
		}
	}

	if e.tracksErrors() && c.Guard != Unsafe {
		r.boundByLimit()
	}
	r.outcome.Weights = r.weights
	return r.outcome, nil
}

// boundByLimit caps the error bounds at twice the limit. The guard accepts no weight beyond the limit, in the clear or on shares,
// so the two cannot differ by more.
func (r *trainer) boundByLimit() {
	for _, w := range r.weights {
		for i, bound := range w.err {
			if !(bound <= 2*r.Limit) {
				w.err[i] = 2 * r.Limit
			}
		}
	}
}

func (c *Training) validate(x, y *Secret, start Weights) error {
	layers := c.mlp().Layers()
	switch {
	case x.Cols != c.Inputs || y.Cols != 1 || x.Rows != y.Rows || x.Rows == 0:
		return fmt.Errorf("train: %d×%d features and %d×%d labels do not fit a network of %d inputs", x.Rows, x.Cols, y.Rows, y.Cols,
			c.Inputs)
	case !(c.Rate > 0) || !(c.L2 >= 0) || c.Rate*c.L2 >= 1 || !(c.Limit > 0) || c.Batch < 0:
		return fmt.Errorf("train: rate %v, weight decay %v, limit of weights %v or batch size %d is out of range", c.Rate, c.L2, c.Limit,
			c.Batch)
	case len(start) != len(layers):
		return fmt.Errorf("train: the initial weights have %d layers, and the network has %d", len(start), len(layers))
	}

	for l, w := range start {
		if w.Rows != layers[l].Inputs+1 || w.Cols != layers[l].Units {
			return fmt.Errorf("train: layer %d has %d×%d weights, want %d×%d", l+1, w.Rows, w.Cols, layers[l].Inputs+1, layers[l].Units)
		}
	}
	return nil
}

// trainer is the state of a training.
type trainer struct {
	Training
	engine           *Engine
	x                *Secret
	y                *Secret
	state            []*Secret // features, labels and checked weights, as stored in a checkpoint
	weights          Weights
	lastChecked      checkedWeights // the weights that passed the last check
	prevChecked      checkedWeights // those of the check before; its weights are nil if there is none
	guarded          []*Secret
	errorNorm        float64 // in the clear: bounds the norm of the difference from the weights on shares
	rateError        float64 // the largest relative rounding error of the learning rate and the decay so far
	outcome          *Outcome
	predictionErrors []float64 // in the clear: error bounds of the last step's predictions
}

// epoch makes one pass over the rows, and runs the guard if it is due. It returns its argument or, after a rollback, the epoch
// before the one to run next.
func (r *trainer) epoch(epoch int) (int, error) {
	if err := r.Before(epoch, false); err != nil {
		return epoch, err
	}

	order := r.order(epoch)
	if err := r.rehearse(order); err != nil {
		return epoch, err
	}

	err := r.steps(order)
	if errors.Is(err, ErrOutOfRange) { // a Backend reports a failed range check at once
		return r.rollBack(epoch)
	}
	if err != nil {
		return epoch, err
	}
	r.outcome.Epochs++

	if err := r.Before(epoch, true); err != nil {
		return epoch, err
	}
	if (epoch+1)%r.Every != 0 && epoch+1 < r.Epochs {
		return epoch, nil
	}

	beyond, err := r.check()
	if beyond || errors.Is(err, ErrOutOfRange) {
		return r.rollBack(epoch)
	}
	if err != nil {
		return epoch, err
	}

	r.lastChecked, r.prevChecked = checkedWeights{weights: r.weights, epoch: epoch + 1}, r.lastChecked
	// The weights follow the features and the labels.
	copy(r.state[2:], r.weights)
	if err := r.save(epoch + 1); err != nil {
		return epoch, err
	}

	if r.Each != nil {
		return epoch, r.Each(epoch+1, r.weights)
	}
	return epoch, nil
}

// steps takes a step for each batch.
func (r *trainer) steps(order []int) error {
	for from := 0; from < len(order); from += r.Batch {
		rows := order[from:min(from+r.Batch, len(order))]
		x, y := r.x, r.y
		if len(rows) < r.x.Rows {
			x = r.engine.Select(r.x, rows)
			y = r.engine.Select(r.y, rows)
		}
		if err := r.step(x, y); err != nil {
			return err
		}
		if from == 0 && r.outcome.Epochs == 0 { // the first step has shown how many comparisons a step needs
			// Preprocess in one batch for the remaining steps of the epoch.
			if err := r.engine.Refill((len(order) - 1) / r.Batch); err != nil {
				return err
			}
		}
	}
	return nil
}

// rehearse runs a Backend's preprocessing for a whole epoch in one batch.
func (r *trainer) rehearse(order []int) error {
	return r.engine.Rehearse(func(e *Engine) error {
		dry := *r
		dry.engine = e
		dry.guarded = nil
		if err := dry.steps(order); err != nil {
			return err
		}
		_, err := dry.check()
		return err
	})
}

// save passes a checkpoint to Save.
func (r *trainer) save(epoch int) error {
	if r.Save == nil {
		return nil
	}
	e := r.engine
	if err := e.syncForCheckpoint(); err != nil {
		return err
	}

	c := &Checkpoint{
		Party:     e.self,
		Parties:   e.n,
		Threshold: e.Threshold,
		Run:       e.run,
		Epoch:     epoch,
		Rate:      r.Rate,
	}
	for _, s := range r.state {
		c.Shares = append(c.Shares, s.Hold())
	}

	if err := r.Save(c); err != nil {
		return fmt.Errorf("keep a checkpoint: %w", err)
	}
	return nil
}

// order returns the order of the rows in an epoch: a public pseudorandom permutation, or the identity for a full batch.
func (r *trainer) order(epoch int) []int {
	order := make([]int, r.x.Rows)
	for i := range order {
		order[i] = i
	}
	if r.Batch == r.x.Rows {
		return order
	}

	// A Fisher–Yates shuffle. The order is public, so the key is zero; the stream number combines the seed with the epoch in its low 20
	// bits.
	random := wide.NewExpander([wide.SeedSize]byte{}, r.Seed<<20|uint64(epoch))
	for i := len(order) - 1; i > 0; i-- {
		j := int(random.Below(32).Lo % uint64(i+1))
		order[i], order[j] = order[j], order[i]
	}
	return order
}

// step takes one step of gradient descent on a batch.
func (r *trainer) step(x, y *Secret) error {
	if r.engine.tracksErrors() && r.hasContractionBound() {
		return r.stepWithErrorBound(x, y)
	}
	return r.descend(x, y)
}

// descend runs the forward pass and backpropagation on a batch, and updates the weights.
func (r *trainer) descend(x, y *Secret) error {
	e := r.engine
	p := &forwardPass{unguarded: r.Guard == Unsafe, weights: r.weights, limit: slack * r.Limit}
	if !e.Passive && !p.unguarded {
		p.pending = r.scaledWeights(p.limit)
	}
	if err := r.forward(e, p, x, true); err != nil {
		return err
	}
	r.weights = p.weights // now known to be within the limit
	if r.Guard != Unsafe {
		r.guarded = append(r.guarded, p.guarded...)
	}

	updates := make([]*Product, len(r.weights))
	delta := e.Sub(p.output, y)
	r.predictionErrors = delta.err
	var err error
	if p.outputSlope != nil {
		if delta, err = e.reduceOne(e.Hadamard(delta, p.outputSlope)); err != nil {
			return err
		}
	}

	for l := len(r.weights) - 1; l >= 0; l-- {
		updates[l] = r.update(l, e.MatMul(e.Transpose(p.inputs[l]), delta), x.Rows)
		if l == 0 {
			break
		}
		if delta, err = r.backpropagate(p, delta, l); err != nil {
			return err
		}
	}

	e.Name("update")
	list, err := e.Reduce(updates...)
	if err != nil {
		return err
	}
	r.weights = list
	if e.Passive || p.unguarded { // the bound is assumed, not checked
		r.weights = r.weights.within(p.limit)
	}
	return nil
}

// backpropagate returns the gradient with respect to the pre-activations of layer l−1, given that of layer l.
func (r *trainer) backpropagate(p *forwardPass, delta *Secret, l int) (*Secret, error) {
	e := r.engine
	e.Name("errors of hidden units")
	slope := p.slopes[l-1]
	if l == len(r.weights)-1 && p.weightedSlopes != nil {
		return e.reduceOne(e.scaleRows(e.Transpose(p.weightedSlopes), delta))
	}

	propagated, err := e.reduceOne(e.MatMul(delta, e.WithoutFirst(e.Transpose(r.weights[l]))))
	if err != nil || slope == nil {
		return propagated, err
	}
	return e.reduceOne(e.Hadamard(propagated, slope))
}

// scaleRows multiplies each row of a by the corresponding entry of column.
func (e *Engine) scaleRows(a, column *Secret) *Product {
	repeated := e.newSecret(a.Rows, a.Cols, column.Bits, column.Reach)
	for i := range a.Len() {
		repeated.copyFrom(column, i, i/a.Cols, 1)
	}
	p := e.Hadamard(a, repeated)
	if e.backend != nil { // a Backend is cheaper if it knows that a row shares one factor
		p.factors[0].b = column
	}
	return p
}

// update returns w·(1 − rate·L2) − rate/rows·gradient. Biases have no decay.
func (r *trainer) update(l int, gradient *Product, rows int) *Product {
	e := r.engine
	rate := r.Rate / float64(rows)
	w := r.weights[l]
	bits := r.rateBits(gradient, rate, w.Reach)
	r.noteRounding(rate, bits)
	p := gradient.Times(-rate, bits).PlusSecret(e, w)
	if shrink := r.Rate * r.L2; shrink > 0 {
		bits = min(factorPrecision(shrink), p.bits-w.Bits)
		r.noteRounding(shrink, bits)
		decay := e.Scale(w, -shrink, bits)
		// The first row holds the biases.
		clear(decay.share[:w.Cols])
		clear(decay.mac[:min(w.Cols, len(decay.mac))])
		clear(decay.err[:min(w.Cols, len(decay.err))])
		p.PlusSecret(e, decay)
	}
	return p
}

// rateBits returns the fractional bits of the learning rate: those of factorPrecision, or fewer if the update would not fit
// otherwise, as happens after repeated halving. The relative error is at most 2⁻³, and a power of two is exact.
func (r *trainer) rateBits(gradient *Product, rate, weights float64) int {
	wanted := factorPrecision(rate)
	// available is what the update w − rate·gradient leaves, with the rate doubled to cover its rounding. The result keeps at least four
	// significant bits of the rate, even if Reduce then finds that the update does not fit.
	available := r.engine.magnitude - gradient.bits - math.Ilogb(2*rate*gradient.reach+weights) - 1
	_, exponent := math.Frexp(rate)
	return min(wanted, max(available, 4-exponent, 0))
}
