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

// This file drives the regressions of a study with reveal = "coefficients". It hands this hospital's gradient and Hessian to one Newton
// step on shares (step.go), checks the revealed step for signs of a malicious party, and stores it as the question's state.

// EndedError ends a study permanently, because a new attempt would fail in the same way.
type EndedError struct{ Cause error }

func (e *EndedError) Error() string { return e.Cause.Error() }
func (e *EndedError) Unwrap() error { return e.Cause }

// abort returns an EndedError, after waiting until all hospitals have reached the same conclusion.
func (r *run) abort(cause error) error { return errors.Join(&EndedError{cause}, r.engine.Meet()) }

// ErrTooLarge ends a study in which a hospital has shared a Hessian larger than any patients could produce.
var ErrTooLarge = fmt.Errorf("a hospital's Hessian is larger than any patients could make it, and no coefficient was opened: %w",
	model.ErrFalseUpdate)

// ErrSteered ends a study between two hospitals when almost none of this hospital's patients contribute at the current weights. A
// hospital that had steered the fit there with false derivatives could read the remaining few patients from the next step.
var ErrSteered = errors.New("the outcome of nearly all of this hospital's patients is certain by now, and the few others could be " +
	"read off the next step: a variable predicts the outcome, or the other hospital's numbers are false")

// minInformation is the smallest contribution of a hospital's patients to a step, as a fraction of their contribution to the first
// step. In the honest fits examined it stays above one half.
const minInformation = 1.0 / 20

// isSteered reports whether this hospital must stop with ErrSteered. It is called before anything of a step is shared.
func (r *run) isSteered(i int, information float64) bool {
	first, known := r.firstInformation[i]
	if !known {
		r.firstInformation[i] = information
	}
	return known && r.pair && information < minInformation*first
}

// twoPartyTrace is a trace that passes the range check of both engines.
const twoPartyTrace = 0.5

// maxTrace returns the bound to which the trace of the Hessian is scaled. For two hospitals it is the same with and without
// helpers, and so are the steps. Repeating a study in the other setting therefore reveals nothing new.
func (r *run) maxTrace() float64 {
	if r.pair {
		return min(twoPartyTrace, r.engine.Room())
	}
	return r.engine.Room()
}

// solve takes one Newton step of question i.
func (r *run) solve(i int, q *analysis.Question) error {
	known := r.known(i)
	e := r.engine
	own := q.Equations(known, r.Rows, r.maxTrace())
	// own.Told is the information that this hospital's patients contribute to the step.
	if r.isSteered(i, own.Told) {
		return &EndedError{ErrSteered}
	}

	if r.tamperEquations != nil {
		r.tamperEquations(&own)
	}

	s := r.newStep(e, own)
	if err := s.rehearse(); err != nil {
		return err
	}

	r.report(StepSolve, s.shapes[e.Self()].Rows)
	opened, err := s.run()
	if errors.Is(err, spdz.ErrOutOfRange) { // the two-party engine reports a failed range check at once
		return r.abort(ErrTooLarge)
	}
	if err != nil {
		return err
	}
	if implausible(opened) {
		return r.explainImplausible()
	}

	r.result.Solved += len(opened)
	r.result.Steps++
	r.setKnown(i, q.Solved(known, r.solution(own, opened), r.maxTrace()))
	return nil
}

// implausible reports whether the values look like random field elements, as they do after a failed range check.
func implausible(opened []float64) bool {
	return slices.ContainsFunc(opened, func(v float64) bool { return math.Abs(v) > 1<<40 })
}

// explainImplausible ends the study after an implausible step, with ErrTooLarge if a range check has failed.
func (r *run) explainImplausible() error {
	broken, err := r.engine.Broken()
	switch {
	case err != nil:
		return err
	case broken:
		return r.abort(ErrTooLarge)
	}
	return r.abort(fmt.Errorf("what opened can be no step: %w", model.ErrFalseUpdate))
}

// solution splits the revealed values into their parts, and undoes the normalisation of the combinations.
func (r *run) solution(own analysis.Equations, opened []float64) analysis.Solution {
	k := len(own.Gradient)
	s := analysis.Solution{Step: opened[:k]}
	if !own.Last {
		return s
	}

	_, scales := normalise(own.Combinations)
	s.Variances = opened[k : 2*k]
	s.Figures = opened[2*k : 2*k+len(own.Figures)]
	s.Without = opened[2*k+len(own.Figures):]
	for i, scale := range scales {
		s.Variances[i] *= scale * scale
	}

	// Without holds the residuals of the inverted Hessian. Those within the rounding error are cleared, so a non-zero one marks a
	// column for which the inversion has failed.
	for i, v := range s.Without {
		if math.Abs(v) <= r.engine.RestLimit() {
			s.Without[i] = 0
		}
	}
	return s
}

// normalise divides each list by its largest absolute value, and returns the divisors.
func normalise(lists [][]float64) (divided [][]float64, scales []float64) {
	for _, list := range lists {
		largest := 0.0
		for _, v := range list {
			largest = max(largest, math.Abs(v))
		}

		own := make([]float64, len(list))
		for i, v := range list {
			own[i] = v / largest
		}
		divided = append(divided, own)
		scales = append(scales, largest)
	}
	return divided, scales
}
