package questions

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"consilium/model"
	"consilium/model/analysis"
	"consilium/protocol/spdz"
)

// EndedError ends a study for good. All hospitals conclude it from what opened, and would do so again.
type EndedError struct{ Cause error }

func (e *EndedError) Error() string { return e.Cause.Error() }
func (e *EndedError) Unwrap() error { return e.Cause }

// end returns after all hospitals know that the study ends.
func (r *run) end(cause error) error { return errors.Join(&EndedError{cause}, r.engine.Meet()) }

// ErrTooLarge ends a study in which a hospital's Hessian is larger than any patients could make it.
var ErrTooLarge = fmt.Errorf("a hospital's Hessian is larger than any patients could make it, and no coefficient was opened: %w",
	model.ErrFalseUpdate)

// ErrSteered ends a study between two hospitals. At the present weights, almost none of this hospital's patients contribute. A
// hospital that had led there with false derivatives could read the few others from the next step.
var ErrSteered = errors.New("the outcome of nearly all of this hospital's patients is certain by now, and the few others could be " +
	"read off the next step: a variable predicts the outcome, or the other hospital's numbers are false")

// leastTold is the share of a hospital's patients that must count as much as in the first step. In the true fits examined, more
// than half do.
const leastTold = 1.0 / 20

// steered reports whether this hospital stops, before it shares anything of a step.
func (r *run) steered(i int, told float64) bool {
	first, known := r.told[i]
	if !known {
		r.told[i] = told
	}
	return known && r.pair && told < leastTold*first
}

// roomOfTwo fits the engines of two parties and of more.
const roomOfTwo = 0.5

// room returns the scale of the Hessian. Between two hospitals it is the same with helpers and without, and so are the
// steps. So repeating a study the other way reveals nothing more.
func (r *run) room() float64 {
	if r.pair {
		return min(roomOfTwo, r.engine.Room())
	}
	return r.engine.Room()
}

// solve takes a step of question i.
func (r *run) solve(i int, q *analysis.Question) error {
	known, e := r.part(i), r.engine
	own := q.Equations(known, r.Rows, r.room())
	if r.steered(i, own.Told) {
		return &EndedError{ErrSteered}
	}
	if r.lie != nil {
		r.lie(&own)
	}
	s := r.newStep(e, own)
	if err := s.rehearse(); err != nil {
		return err
	}
	r.tell(StepSolve, s.shapes[e.Self()].Rows)
	opened, err := s.run()
	if errors.Is(err, spdz.ErrOutOfRange) { // between two it is known before anything is computed with it
		return r.end(ErrTooLarge)
	}
	if err != nil {
		return err
	}
	if implausible(opened) {
		return r.broken()
	}
	r.result.Solved += len(opened)
	r.result.Steps++
	r.learn(i, q.Solved(known, r.solution(own, opened), r.room()))
	return nil
}

// implausible reports whether numbers are random elements of the field, as they are after a broken promise.
func implausible(opened []float64) bool {
	return slices.ContainsFunc(opened, func(v float64) bool { return math.Abs(v) > 1<<40 })
}

func (r *run) broken() error {
	broken, err := r.engine.Broken()
	switch {
	case err != nil:
		return err
	case broken:
		return r.end(ErrTooLarge)
	}
	return r.end(fmt.Errorf("what opened can be no step: %w", model.ErrFalseUpdate))
}

// solution splits what opened into its parts.
func (r *run) solution(own analysis.Equations, opened []float64) analysis.Solution {
	k := len(own.Gradient)
	s := analysis.Solution{Step: opened[:k]}
	if !own.Last {
		return s
	}
	_, scales := scaled(own.Combinations)
	s.Variances, s.Figures, s.Without = opened[k:2*k], opened[2*k:2*k+len(own.Figures)], opened[2*k+len(own.Figures):]
	for i, scale := range scales {
		s.Variances[i] *= scale * scale
	}
	for i, v := range s.Without {
		if math.Abs(v) <= r.engine.RestLimit() {
			s.Without[i] = 0
		}
	}
	return s
}

// scaled divides each list so that its largest number is 1, and returns the divisors.
func scaled(lists [][]float64) (divided [][]float64, scales []float64) {
	for _, list := range lists {
		largest := 0.0
		for _, v := range list {
			largest = max(largest, math.Abs(v))
		}
		own := make([]float64, len(list))
		for i, v := range list {
			own[i] = v / largest
		}
		divided, scales = append(divided, own), append(scales, largest)
	}
	return divided, scales
}
