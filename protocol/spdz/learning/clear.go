package learning

import (
	"errors"
	"fmt"
	"math"

	"consilium/model"
	"consilium/protocol/spdz"
	"consilium/sharing/wide"
)

// This file runs a plan's training on an engine in the clear. A hospital does that only on zeros, to choose the precision (fraction). The
// testnet, which has all rows, uses Clear and Replay to check the weights of a training on shares.

// Clear runs the same training in the clear on the pooled rows. It returns the weights, and a bound on their distance from the
// weights of a training on shares.
func (p *Plan) Clear(z model.Standardiser, rows []*model.Dataset) (weights []float64, bound float64, err error) {
	e, err := spdz.Clear(p.Parties, p.Config())
	if err != nil {
		return nil, 0, err
	}
	at, err := p.clearInputs(e, z, rows)
	if err != nil {
		return nil, 0, err
	}

	out, err := p.Training.Train(e, at.X, at.Y, at.Weights)
	if err != nil {
		return nil, 0, err
	}
	if weights, err = out.Weights.Open(e); err != nil {
		return nil, 0, err
	}

	for _, v := range out.Weights.Errors(e) {
		if math.IsNaN(v) {
			v = math.Inf(1)
		}
		bound = max(bound, v)
	}
	if p.isLinear() {
		// A linear regression is reported on the label's original scale (see unscaled), which scales its error too.
		bound *= p.label.half
	}
	return p.unscaled(z, weights), bound, nil
}

// clearInputs returns the pooled rows and the initial weights as constants, in place of the inputs that a study shares.
func (p *Plan) clearInputs(e *spdz.Engine, z model.Standardiser, rows []*model.Dataset) (*spdz.Continued, error) {
	pooled, err := model.Pool(rows...)
	if err != nil {
		return nil, err
	}

	x, y := p.encodeRows(z, pooled)
	fraction, err := p.fraction(z, len(y))
	if err != nil {
		return nil, err
	}
	e.SetFraction(fraction)
	return p.constants(e, z, x, y)
}

// constants wraps x, y and the initial weights as public secrets, with the bounds that shared inputs would have.
func (p *Plan) constants(e *spdz.Engine, z model.Standardiser, x, y []float64) (*spdz.Continued, error) {
	start, err := p.Training.Constant(e, p.initialWeights())
	if err != nil {
		return nil, err
	}

	features := e.Constant(len(y), p.Training.Inputs, e.Fraction, x)
	// As in Engine.Input, rounding can add half a unit in the last place.
	features.Reach = p.featureBound(z) + math.Ldexp(0.5, -e.Fraction)
	labels := e.Constant(len(y), 1, e.Fraction, y)
	labels.Reach = 1 + math.Ldexp(0.5, -e.Fraction)

	return &spdz.Continued{
		Rate:    p.Training.Rate,
		X:       features,
		Y:       labels,
		Weights: start,
	}, nil
}

// fraction returns the largest number of fractional bits with which the training fits in the field. It tries two steps in the clear
// on rows of zeros, because the bounds depend only on the number of rows.
func (p *Plan) fraction(z model.Standardiser, rows int) (int, error) {
	if b := p.Training.Batch; b > 0 {
		rows = min(rows, b)
	}
	training := p.Training
	training.Epochs = 2
	training.Every = 2
	training.Batch = 0

	var tooLarge *spdz.RangeError
	for fraction := maxFraction; fraction >= minFraction; fraction-- {
		cfg := p.Config()
		cfg.Fraction = fraction
		e, err := spdz.Clear(p.Parties, cfg)
		if err != nil {
			return 0, err
		}
		at, err := p.constants(e, z, make([]float64, rows*p.Training.Inputs), make([]float64, rows))
		if err != nil {
			return 0, err
		}

		_, err = training.Train(e, at.X, at.Y, at.Weights)
		switch {
		case errors.As(err, &tooLarge):
		case err == nil || errors.Is(err, spdz.ErrOutOfRange): // only the bounds matter, not what the guard finds on zeros
			return fraction, nil
		default:
			return 0, err
		}
	}

	r := tooLarge.Range
	return 0, fmt.Errorf("the model does not fit the field: %s may reach %.3g, which takes %d bits of %d even with %d fractional bits; "+
		"take fewer units, narrower declared ranges of the features, or smaller batches", r.Name, r.Reach, r.Needed, r.Available,
		minFraction)
}

// Replayed describes one computation of a study, whose seeds are known. It ends where the next computation resumed, or with the
// training.
type Replayed struct {
	*Plan
	Seeds [][wide.SeedSize]byte // by party, from 1
	First int                   // epochs completed before it
}

var errReplayed = errors.New("the next computation resumes from here")

// Replay repeats in the clear a training that consisted of the given computations, with the same roundings. It returns the same
// weights, bit for bit.
func (p *Plan) Replay(z model.Standardiser, rows []*model.Dataset, list []Replayed) ([]float64, error) {
	kept := map[int]*spdz.Checkpoint{}
	for i, c := range list {
		e, err := spdz.Replay(c.Seeds, c.Config())
		if err != nil {
			return nil, err
		}
		at, err := p.clearInputs(e, z, rows)
		if err != nil {
			return nil, err
		}

		if k := kept[c.First]; k != nil {
			shares := e.Resume(k.Shares...)
			at = &spdz.Continued{
				Epoch:   k.Epoch,
				Rate:    k.Rate,
				X:       shares[0],
				Y:       shares[1],
				Weights: shares[2:],
			}
		} else if c.First > 0 {
			return nil, fmt.Errorf("computation %d resumes from epoch %d, which no earlier one has saved", i+1, c.First)
		}

		training := at.Apply(c.Training)
		training.Save = func(k *spdz.Checkpoint) error {
			kept[k.Epoch] = k
			if i+1 < len(list) && k.Epoch == list[i+1].First {
				return errReplayed
			}
			return nil
		}

		out, err := training.Train(e, at.X, at.Y, at.Weights)
		switch {
		case errors.Is(err, errReplayed):
		case err != nil:
			return nil, err
		case i+1 < len(list):
			return nil, fmt.Errorf("computation %d ended before epoch %d", i+1, list[i+1].First)
		default:
			weights, err := out.Weights.Open(e)
			return p.unscaled(z, weights), err
		}
	}
	return nil, errors.New("no computation to replay")
}
