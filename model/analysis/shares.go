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
	return Equations(q.shared().Equations(engine.State(known), q.usable(q.contributed(rows)), room))
}

// Solved returns the state after such a step, with the same bits at every hospital.
func (q *Question) Solved(known Known, s Solution, room float64) Known {
	return Known(q.given(engine.State(known)).shared().WithSolution(engine.State(known), mpc.Solution(s), room))
}

// Equations are this hospital's part of a Newton step: its gradient and Hessian, divided by the number of all patients.
type Equations struct {
	// Factor is the Cholesky factor L of the Hessian L·Lᵀ, times Scale: the lower triangle row by row. The sum over
	// all hospitals has a trace of at most the room that was asked for.
	Factor []float64
	Scale  float64
	// Gradient and Figures are within ±1.
	Gradient []float64
	// Rough means that further steps follow, so this one may be off by a twentieth.
	Rough bool
	// Told is the trace of this hospital's own Hessian, a measure of its information. It is not shared.
	Told float64

	// The rest is for the last step. Figures say how well the model fits.
	Last    bool
	Figures []float64
	// Combinations are the linear combinations of the weights whose variances are revealed.
	Combinations [][]float64
}

// Solution is what a step reveals: H⁻¹g for the summed gradient g and the summed Hessian H times Scale.
type Solution struct {
	Step []float64

	// Of the last step: aᵀH⁻¹a of the combinations a, the sums of the figures, and, where H has no inverse, how
	// far each column is without one, from 0 to 1.
	Variances []float64
	Figures   []float64
	Without   []float64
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
	return Moments(q.closed().Moments(q.usable(q.contributed(rows)), scale))
}

// Patients returns the rows that this hospital contributes to the fit.
func (q *Question) Patients(rows *table.Table) Patients {
	return Patients(q.closed().Patients(q.usable(q.contributed(rows))))
}

// Patients are one hospital's rows for a logistic regression on shares.
type Patients struct {
	Columns  int         // the first is 1 in all patients
	Values   []float64   // of the columns, patient by patient, within ±1
	Outcomes []float64   // 0 or 1
	Offsets  []float64   // known parts of the scores, within ±20; nil: none
	Strata   bool        // each hospital has an intercept of its own: see Within
	Combine  [][]float64 // turns the coefficients of these columns into those of the formula; nil: they are the same
}

// Within adds an indicator column for each hospital but the first. A hospital without patients shares a dummy row with the outcome
// ½, which only fixes its coefficient at 0, so nobody learns that it has none. A hospital whose outcomes are all the same turns its
// rows into such dummies, since they carry no information about the other coefficients.
func (p Patients) Within(hospital, hospitals int) Patients {
	own := p
	own.Columns = p.Columns + hospitals - 1
	own.Values = nil
	own.Outcomes = slices.Clone(p.Outcomes)
	dummies := make([]float64, hospitals-1)
	if hospital > 0 {
		dummies[hospital-1] = 1
	}

	same := !slices.ContainsFunc(p.Outcomes, func(y float64) bool { return y != p.Outcomes[0] })
	for i := range p.Outcomes {
		x := slices.Clone(p.Values[i*p.Columns : (i+1)*p.Columns])
		if same {
			clear(x[1:])
			own.Outcomes[i] = 0.5
		}
		own.Values = append(append(own.Values, x...), dummies...)
	}

	if len(p.Outcomes) > 0 {
		return own
	}
	if hospital == 0 { // it has no indicator, and without its rows the others' would add up to the intercept
		for i := range dummies {
			dummies[i] = 1
		}
	}

	own.Values = append(make([]float64, p.Columns), dummies...)
	own.Outcomes = []float64{0.5}
	if p.Offsets != nil {
		own.Offsets = []float64{0}
	}
	return own
}

// Moments are this hospital's part of a linear model.
type Moments struct {
	Size    int         // columns: the first is 1 in all patients, and the last the outcome
	Factor  []float64   // L of the products L·Lᵀ of these columns, the lower triangle row by row
	Sums    []int64     // of the products of the first column and each but the last; as integers with MomentBits fractional bits
	Squares []int64     // and of the squares of these
	Strata  bool        // all columns but the first have a mean of 0 in each hospital, which has an intercept of its own
	Combine [][]float64 // as in Patients
}

// Fitted is what a fit on shares reveals: the coefficient and its variance for each column that is not constant. In a linear model
// the variances are in units of the residual variance, and Residuals is the residual sum of squares.
type Fitted struct {
	Varying   []int
	Estimates []float64
	Variances []float64
	Residuals float64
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
	if !q.Only() || q.together {
		return nil
	}
	if q.exact {
		return slices.Repeat([]Sparse{{Needed: 1}}, len(q.spec.Groups))
	}

	usable := q.usable(q.contributed(rows))
	var list []Sparse
	for _, g := range q.spec.Groups {
		n := g.Count(usable)
		list = append(list, Sparse{int64(num.Indicator(n > 0)), int64(n), int64(num.Indicator(n > 0 || !g.IsDerived()))})
	}
	return list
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
	return Known(q.closed().WithFit(engine.State(known), (*mpc.Fitted)(f)))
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
