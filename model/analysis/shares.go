package analysis

import (
	"errors"
	"fmt"
	"slices"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/mpc"
	"consilium/model/analysis/internal/num"
	"consilium/model/table"
)

// This file connects questions to the computations on secret shares, which the caller runs between ordinary sums. There are two modes.
// With reveal = "coefficients", each Newton step is solved on shares and revealed: Solves, Equations, Solved. With reveal = "answer",
// the whole fit runs on shares, and only its result is revealed: Closes, Moments or Patients, Fitted. In both, the sizes of groups are
// first checked on shares: Sparse, Checked. Package mpc has the statistics.

// The inputs and outputs of these computations are declared and documented in package mpc.
type (
	Equations = mpc.Equations
	Solution  = mpc.Solution
	Patients  = mpc.Patients
	Moments   = mpc.Moments
	Fitted    = mpc.Fitted
)

// Only reports whether the question is a regression on secret shares, which reveals only its coefficients.
func (q *Question) Only() bool { return q.shared() != nil || q.closed() != nil }

// Solves reports whether the question waits for a Newton step that is solved on shares.
func (q *Question) Solves(known Known) bool {
	return q.shared() != nil && q.refused(engine.State(known)) == "" && q.shared().AwaitsShares(engine.State(known))
}

// Equations returns this hospital's part of the coming step. room bounds the trace of the summed Hessian, so that it fits the caller's
// fixed point.
func (q *Question) Equations(known Known, rows *table.Table, room float64) Equations {
	q = q.given(engine.State(known))
	return q.shared().Equations(engine.State(known), q.usable(q.contributed(rows)), room)
}

// Solved returns the state after such a step, with the same bits at every hospital.
func (q *Question) Solved(known Known, s Solution, room float64) Known {
	return Known(q.given(engine.State(known)).shared().WithSolution(engine.State(known), s, room))
}

// Closes reports whether the question waits for a fit that runs entirely on shares.
func (q *Question) Closes(known Known) bool {
	state := engine.State(known)
	return q.closed() != nil && q.refused(state) == "" && state[engine.KeyRows] != nil && mpc.IsSearching(state)
}

// Linear reports whether that fit is a linear model, which takes [Moments] instead of [Patients].
func (q *Question) Linear() bool { return q.closed().Linear }

// Moments are this hospital's part of a linear model, products times a scale.
func (q *Question) Moments(rows *table.Table, scale float64) Moments {
	return q.closed().Moments(q.usable(q.contributed(rows)), scale)
}

// Patients returns the rows that this hospital contributes to the fit.
func (q *Question) Patients(rows *table.Table) Patients {
	return q.closed().Patients(q.usable(q.contributed(rows)))
}

// Closed reports whether any question is fitted or trained entirely on shares.
func (t Together) Closed() bool {
	return slices.ContainsFunc(t, func(q *Question) bool { return q.closed() != nil || q.trainsOnShares() })
}

// SharesRecords reports whether patients' rows leave the hospitals as secret shares. A linear model shares only cross-products.
func (t Together) SharesRecords() bool {
	return slices.ContainsFunc(t, func(q *Question) bool { return q.closed() != nil && !q.closed().Linear || q.trainsOnShares() })
}

// CheckClosed refuses reveal = "answer". It is for a federation of two members, since that mode takes three.
func (t Together) CheckClosed() error {
	if !t.Closed() {
		return nil
	}
	return errors.New(`reveal = "answer" needs three members: write reveal = "coefficients", or let a third one without patients help`)
}

// Sparse describes one group at one hospital: whether it has any patient, and how many. Hospitals secret-share it, and only whether
// the group is too small is revealed. An empty derived group is too small as well, and only for it Needed is 0.
type Sparse struct {
	Any      int64
	Patients int64
	Needed   int64
}

// Sparse returns this hospital's input to the check of group sizes on shares, which precedes every sum, or nil if there is no such
// check. A hospital that has lifted its disclosure rules still takes part, so that all reach one result, but reports no patients.
func (q *Question) Sparse(rows *table.Table) []Sparse {
	if !q.Only() {
		return nil
	}
	if q.unlimited {
		return slices.Repeat([]Sparse{{Needed: 1}}, len(q.spec.Groups))
	}

	usable := q.usable(q.contributed(rows))
	var list []Sparse
	for _, g := range q.spec.Groups {
		list = append(list, sparseOf(g.Count(usable), g.IsDerived()))
	}
	return list
}

func sparseOf(patients int, isDerived bool) Sparse {
	return Sparse{int64(num.Indicator(patients > 0)), int64(patients), int64(num.Indicator(patients > 0 || !isDerived))}
}

// isSmall reports whether the group is too small to be one hospital's. An empty group is acceptable unless it is derived.
func (s Sparse) isSmall() bool {
	return (s.Patients > 0 || s.Needed == 0) && s.Patients < FewestPatients
}

// Checked returns the state after that check.
func (q *Question) Checked(known Known, few []bool) Known {
	marked := make([]float64, len(few))
	for i, f := range few {
		marked[i] = num.Indicator(f)
	}
	return Known(engine.State(known).With(keyFew, marked...))
}

// tooFew names the first group that the check found; "" if it found none.
func (q *Question) tooFew(few []float64) string {
	i := slices.IndexFunc(few, func(f float64) bool { return f != 0 })
	if i < 0 {
		return ""
	}
	return fmt.Sprintf("%s concerns too few patients: whichever hospital's are taken away, %d must be left at %d others%s",
		q.named(i), FewestPatients, FewestHospitals-1, q.orNone(i))
}

// orNone completes a refusal about a group that is allowed to be empty.
func (q *Question) orNone(i int) string {
	if q.spec.Groups[i].IsDerived() {
		return ""
	}
	return " or none"
}

// named describes group i.
func (q *Question) named(i int) string { return q.spec.Groups[i].String() }

// Fitted returns what is known after the fit on shares. f is nil if there is no unique fit.
func (q *Question) Fitted(known Known, f *Fitted) Known {
	return Known(q.closed().WithFit(engine.State(known), f))
}

// MomentBits is the number of fractional bits with which a column's sum of squares is exact over 2²⁵ patients.
const MomentBits = mpc.MomentBits

// shared returns the regression whose Newton steps are solved on shares, or nil.
func (q *Question) shared() *mpc.StepwiseFit {
	r, _ := q.spec.Method.(*mpc.StepwiseFit)
	return r
}

// closed returns the regression that is fitted entirely on shares, or nil.
func (q *Question) closed() *mpc.ClosedFit {
	r, _ := q.spec.Method.(*mpc.ClosedFit)
	return r
}
