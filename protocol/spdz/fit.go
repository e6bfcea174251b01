package spdz

import (
	"errors"
	"fmt"
	"math"
)

// A regression of which only the end opens takes Newton's steps on shares. These are w ← w + H⁻¹g with g = Xᵀ(y−p) and H = XᵀDX,
// which is iteratively reweighted least squares (McCullagh, Nelder 1989, 2.5). From w = 0 the first step is that of Böhning and
// Lindsay (1988, "Monotonicity of quadratic-approximation algorithms"), because no D is above ¼. With their H in every step a fit
// would take about 20 steps. This one takes eight.
//
// The ranges of all numbers hold whatever rows a liar shares. Weights and scores are promised to be small before anything is
// computed with them. If a promise is broken, all that opens is random, and the fit ends without an answer.

const (
	fitSteps     = 8  // of a logistic regression; then one patient in 50 may have the event
	columnBits   = 18 // fraction bits of columns with an average square of 1
	weightBits   = 20 // of their weights
	weightReach  = 5  // these are below 2⁵
	scoreReach   = 4  // scores are below 2⁴: see sigmoidReach
	finalBits    = 12
	estimateBits = 25 // of a linear regression, whose standard errors can be tiny beside the range of the outcome
	leastBits    = 9  // of a score that is promised to be small
)

// ErrNoFit ends a fit that is not unique, or too far away. Nothing of it has opened.
var ErrNoFit = errors.New("there is no unique fit, or it predicts some patients' outcomes with near certainty")

// Fit has the coefficients of the columns of X, and their squared errors. In a linear regression the errors still have to be
// multiplied by the variance of the residuals, whose squares add up to Residuals.
type Fit struct {
	Estimates []float64
	Variances []float64
	Residuals float64
}

// fitting is the state of a fit.
type fitting struct {
	*Engine
	Rows
	scale   int     // bits that averages are shifted by
	shrink  int     // and the Hessian, so that its trace is below 1
	back    *Secret // from the weights to the coefficients
	columns *Secret // X·back
	turned  *Secret // the same, transposed
	second  *Secret // derivatives
	inverse *Secret
	weights *Secret
	rounded *Secret // the same with few bits
	reach   int     // they are promised to be below 2^reach
	moved   *Secret // the last step
}

// fitting begins a fit. largest bounds the Hessian of one patient's loss.
func (e *Engine) fitting(r Rows, largest float64) (*fitting, error) {
	back, err := e.standardRows(r)
	if err != nil {
		return nil, err
	}
	e.Name("columns of one size")
	f := &fitting{Engine: e, Rows: r, scale: e.rowScale(r.Patients), back: back}
	f.shrink = int(math.Ceil(math.Log2(1.1 * largest * float64(r.X.Cols))))
	f.columns, err = e.one(e.MatMul(r.X, back).bounded(1.1 * math.Ldexp(1, (f.scale+1)/2)).Keep(columnBits))
	if err != nil {
		return nil, err
	}
	f.turned, f.weights = e.Transpose(f.columns), e.secret(r.X.Cols, 1, weightBits, 0)
	f.rounded = e.secret(r.X.Cols, 1, 1, 0)
	return f, nil
}

// Logistic fits a logistic regression to rows whose columns vary. It takes about 220 rounds.
func (e *Engine) Logistic(r Rows) (*Fit, error) {
	f, err := e.fitting(r, 0.25)
	if err != nil {
		return nil, err
	}
	if err := f.begin(); err != nil {
		return nil, err
	}
	for step := range fitSteps - 1 {
		gradient, err := f.derivatives()
		if err == nil {
			err = f.invert(step+2 < fitSteps)
		}
		if err == nil {
			err = f.move(gradient, weightBits, weightReach)
		}
		if err != nil {
			return nil, fmt.Errorf("step %d: %w", step+2, err)
		}
	}
	return f.open(nil)
}

func (f *fitting) invert(rough bool) (err error) {
	f.inverse, err = f.Invert(&Normal{size: f.back.Cols, steps: f.second}, rough)
	return err
}

// average returns approximately the average over the patients.
func (f *fitting) average(p *Product) *Product { return p.over(f.scale).bounded(1.1) }

// curvature returns a sum of products of columns: the Hessian.
func (f *fitting) curvature(a, b *Secret) *Product {
	return f.average(f.MatMul(a, b)).over(f.shrink).Keep(f.stepBits())
}

// begin takes the first step, or the first three if there are offsets, with D = ¼ for all patients. Such a step never overshoots,
// however large the offsets are.
func (f *fitting) begin() error {
	f.Name("derivatives")
	list, err := f.Reduce(f.curvature(f.turned, f.columns).over(2), f.gradient(f.half()))
	if err != nil {
		return err
	}
	f.second = list[0]
	if err := f.invert(true); err != nil {
		return err
	}
	if f.Offsets == nil {
		return f.move(list[1], weightBits, weightReach)
	}
	for range 3 {
		p, err := f.probabilities()
		if err != nil {
			return err
		}
		gradient, err := f.one(f.gradient(p))
		if err != nil {
			return err
		}
		if err := f.move(gradient, weightBits, weightReach); err != nil {
			return err
		}
	}
	return nil
}

// half returns a probability of ½ for every patient.
func (f *fitting) half() *Secret { return f.AddConstant(f.secret(f.Y.Rows, 1, f.Y.Bits, 0), 0.5) }

func (f *fitting) gradient(p *Secret) *Product {
	return f.average(f.MatMul(f.turned, f.Sub(f.Y, p))).Keep(meanBits)
}

// derivatives returns the first derivatives at the present weights, and keeps the second.
func (f *fitting) derivatives() (gradient *Secret, err error) {
	p, err := f.probabilities()
	if err != nil {
		return nil, err
	}
	f.Name("derivatives")
	list, err := f.Reduce(f.scaleRows(f.columns, p).Keep(columnBits), f.gradient(p))
	if err != nil {
		return nil, err
	}
	f.second, err = f.one(f.curvature(f.Transpose(list[0]), f.Sub(f.columns, list[0]))) // D is p(1−p)
	return list[1], err
}

// probabilities returns the patients' probabilities of the event.
func (f *fitting) probabilities() (*Secret, error) {
	f.Name("scores")
	if few := f.scores(); f.squareBits(few.reach) < leastBits || few.bits+math.Ilogb(few.reach)+1 > f.magnitude {
		if err := f.promised(); err != nil { // there is no room for scores of weights that could be large
			return nil, err
		}
	}
	few := f.scores()
	list, err := f.Reduce(f.scores().Keep(f.sigmoidBits()), few.Keep(f.squareBits(few.reach)))
	if err != nil {
		return nil, err
	}
	if err := f.promised(list[1]); err != nil {
		return nil, err
	}
	return f.Sigmoid(list[0].Within(1))
}

// scores returns those of the patients, divided by sigmoidReach.
func (f *fitting) scores() *Product {
	p := f.MatMul(f.columns, f.weights)
	if f.Offsets != nil {
		p.PlusSecret(f.Engine, f.Offsets.over(-offsetReach))
	}
	return p.over(scoreReach)
}

// squareBits returns how many fraction bits a number of that size may have, so that a promise about its square is possible.
func (e *Engine) squareBits(reach float64) int {
	return min(16, (e.magnitude-e.promiseUnits().bits-2*(math.Ilogb(reach)+1))/2)
}

// move takes a step. A later promise makes sure that the weights are below a power of two.
func (f *fitting) move(gradient *Secret, bits, reach int) error {
	f.Name("step")
	step := func() *Product {
		largest := 1.1 * f.inverse.Reach * math.Sqrt(float64(gradient.Rows))
		return f.MatMul(f.inverse, gradient).bounded(largest).over(f.shrink)
	}
	few := f.squareBits(math.Ldexp(f.weights.Reach+step().reach, -reach)) - reach
	list, err := f.Reduce(step().Keep(bits), step().Keep(few))
	if err != nil {
		return err
	}
	f.moved, f.weights, f.rounded, f.reach = list[0], f.Add(f.weights, list[0]), f.Add(f.rounded, list[1]), reach
	return nil
}

// promised makes the pending promises, and one that further numbers are within ±1.
func (f *fitting) promised(others ...*Secret) error {
	if f.weights.Reach > math.Ldexp(1, f.reach) {
		others = append(others, f.rounded.over(f.reach))
		f.weights, f.rounded = f.weights.Within(math.Ldexp(1, f.reach)), f.rounded.Within(math.Ldexp(1, f.reach))
		f.moved = f.moved.Within(math.Ldexp(2, f.reach))
	}
	if len(others) == 0 {
		return nil
	}
	return f.Promise(others...)
}

// open opens the coefficients and their errors. Before that, the last step has to be smaller than a quarter of an error, and the
// inverse has to be valid.
func (f *fitting) open(residuals *Product) (*Fit, error) {
	if err := f.promised(); err != nil {
		return nil, err
	}
	f.Name("coefficients")
	k := f.back.Cols
	products := []*Product{
		f.MatMul(f.second, f.inverse).bounded(1.1).Keep(restBits),
		f.linear(f.Scale(f.moved, 2, 0).over(-f.scale / 2)).Keep(f.squareBits(2 * math.Ldexp(f.moved.Reach, f.scale/2))),
		f.MatMul(f.back, f.weights).Keep(max(weightBits, min(estimateBits, f.weights.Bits))),
		f.MatMul(f.inverse, f.Transpose(f.back)).Keep(finalBits),
	}
	if residuals != nil {
		products = append(products, residuals)
	}
	list, err := f.Reduce(products...)
	if err != nil {
		return nil, err
	}
	left := f.Scale(f.AddConstant(f.entries(list[0], diagonalOf(k)...), -1), 4*float64(k), 0)
	few, err := f.one(f.linear(left).Keep(f.squareBits(left.Reach)))
	if err != nil {
		return nil, err
	}
	if err := f.Promise(list[1], few); err != nil {
		return nil, err
	}
	f.Name("errors")
	open, back, half, combine := []*Secret{list[2], nil}, f.back, list[3], newCombination(f.Combine)
	if f.Combine != nil {
		if open[0], back, half, err = f.combined(combine, list[2], list[3]); err != nil {
			return nil, err
		}
	}

	open = append(open, list[4:]...)
	if open[1], err = f.one(f.groupDots(f.column(back), f.column(f.Transpose(half)), k).Keep(finalBits)); err != nil {
		return nil, err
	}
	if broken, err := f.Broken(); err != nil {
		return nil, err
	} else if broken {
		return nil, ErrNoFit
	}
	if f.Told != nil {
		k = len(f.Told)
		open[0], open[1] = f.Select(open[0], f.Told), f.Select(open[1], f.Told)
	}
	opened, err := f.Open(f.Stack(open...))
	if err != nil {
		return nil, err
	}
	fit := &Fit{Estimates: opened[:k], Variances: opened[k : 2*k]}
	for j := range fit.Variances {
		fit.Variances[j] = math.Ldexp(fit.Variances[j], -f.scale-f.shrink)
	}
	if f.Combine != nil {
		combine.rescale(fit, f.Told)
	}
	if residuals != nil {
		fit.Residuals = math.Ldexp(opened[2*k], f.scale)
	}
	return fit, nil
}

// column returns all entries as one column.
func (e *Engine) column(s *Secret) *Secret {
	c := *s
	c.Rows, c.Cols = s.Len(), 1
	return &c
}
