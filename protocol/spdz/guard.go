package spdz

import (
	"errors"
	"fmt"
)

// Guard selects what happens when a weight exceeds its limit or a pre-activation leaves its interval. A passive engine detects that
// with AnyBeyond, and the others with Promise and Broken.
type Guard int

const (
	Stop   Guard = iota // fail with ErrOutOfRange
	Halve               // roll back to the weights of the last check, and halve the learning rate
	Unsafe              // no check: values that diverge may outgrow their masks and leak
)

// slack is the multiple of the limit that a weight may reach between two checks.
const slack = 4

// maxFailures limits the rollbacks to the same checked weights. After that many, these weights probably put a pre-activation near
// the end of its interval, which a check of the weights does not detect, so training returns to the previous checked weights.
const maxFailures = 3

// maxInitialHalvings limits how often the learning rate is halved before any check has passed.
const maxInitialHalvings = 6

// ErrOutOfRange reports a failed range check, such as that of a diverging training.
var ErrOutOfRange = errors.New("a weight or a pre-activation left its range; use a smaller rate, weight decay, a wider interval, a " +
	"guard that clips, or one that halves the rate")

// checkedWeights are weights that have passed the range guard.
type checkedWeights struct {
	weights  Weights
	epoch    int
	failures int // number of rollbacks to them
}

// rollBack returns to the last checked weights and halves the learning rate, if the guard is Halve. It returns the epoch before the
// one to run next.
func (r *trainer) rollBack(epoch int) (int, error) {
	if r.Guard != Halve {
		return epoch, ErrOutOfRange
	}

	if r.lastChecked.failures++; r.lastChecked.failures > maxFailures && r.prevChecked.weights != nil {
		r.lastChecked = r.prevChecked
		r.prevChecked = checkedWeights{}
	}
	// The pending range checks and deferred products belong to the abandoned steps.
	r.weights = r.lastChecked.weights
	r.guarded = nil
	r.engine.deferred = nil
	r.Rate /= 2
	r.outcome.Rate = r.Rate
	r.outcome.Halvings++

	switch {
	case r.outcome.Halvings > maxInitialHalvings && r.lastChecked.epoch == r.First:
		return epoch, fmt.Errorf("%w: the weights to start from are outside, or nearly so, whatever the rate", ErrOutOfRange)
	// The rate is now below a billionth of the original, so halving again is pointless.
	case r.outcome.Halvings > 30:
		return epoch, ErrOutOfRange
	}
	return r.lastChecked.epoch - 1, nil
}

// check runs the range guard and reports whether a value is out of range.
func (r *trainer) check() (bool, error) {
	guarded := r.guarded
	r.guarded = nil
	if r.Guard == Unsafe {
		return false, nil
	}

	e := r.engine
	if !e.Passive {
		guarded = nil // each was checked before it was used
	}
	guarded = append(guarded, r.scaledWeights(r.Limit)...)
	if e.Passive {
		return e.AnyBeyond(1, guarded...)
	}

	// Promise is the range check on shares, and Broken reveals whether any has failed.
	if err := e.Promise(guarded...); err != nil {
		return false, err
	}
	r.weights = r.weights.within(slack * r.Limit)
	return e.Broken()
}

// scaledWeights returns the weights divided by limit, so that their range is [−1, 1] like that of the scaled pre-activations.
func (r *trainer) scaledWeights(limit float64) []*Secret {
	var list []*Secret
	for _, w := range r.weights {
		list = append(list, r.engine.Scale(w, 1/limit, factorPrecision(1/limit)))
	}
	return list
}
