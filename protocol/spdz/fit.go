package spdz

import (
	"errors"
	"fmt"
	"math"
)

// A logistic regression that reveals only its result runs Newton's method on shares: w ← w + H⁻¹g with g = Xᵀ(y−p) and H = XᵀDX, where
// p holds the fitted probabilities and the diagonal D holds p(1−p). That is iteratively reweighted least squares (McCullagh, Nelder
// 1989, 2.5). At w = 0 all entries of D have their maximum ¼, so the first step is that of Böhning and Lindsay (1988, "Monotonicity of
// quadratic-approximation algorithms"). Keeping their H throughout would take about 20 steps; Newton's method takes eight.
//
// All bounds hold whatever rows a malicious party shares, because weights and linear predictors (scores) are range-checked before
// anything is computed from them. If a check fails, all later openings are blinded and the fit ends without a result.
//
// Name only labels results for the table of ranges, Keep sets a product's fractional bits, and Promise is the range check.

const (
	fitSteps     = 8  // Newton steps of a logistic regression; enough for an event rate of 1 in 50
	columnBits   = 18 // fractional bits of the standardised columns
	weightBits   = 20 // fractional bits of their weights
	weightExp    = 5  // these weights are below 2⁵
	scoreExp     = 4  // scores are below 2⁴: see sigmoidReach
	finalBits    = 12 // fractional bits of the variances
	estimateBits = 25 // of a linear regression, whose standard errors can be tiny relative to the outcome's range
	minScoreBits = 9  // fractional bits that a score needs for its range check
)

// ErrNoFit reports a fit that is not unique or has not converged. No estimate has been revealed.
var ErrNoFit = errors.New("there is no unique fit, or it predicts some patients' outcomes with near certainty")

// Fit holds the estimated coefficients and their variances. For a linear regression the variances must still be multiplied by the
// residual variance, and Residuals is the residual sum of squares.
type Fit struct {
	Estimates []float64
	Variances []float64
	Residuals float64
}

// fitting is the state of a regression on shares.
type fitting struct {
	*Engine
	Rows
	scale      int     // sums over the patients are divided by 2^scale
	shrink     int     // the Hessian is further divided by 2^shrink, so that its trace is below 1
	transform  *Secret // T, which standardises the columns and maps weights to coefficients
	columns    *Secret // X·T
	transposed *Secret // (X·T)ᵀ
	hessian    *Secret
	inverse    *Secret
	weights    *Secret
	rounded    *Secret // the weights in low precision, for the range check
	boundExp   int     // the weights must be below 2^boundExp
	lastStep   *Secret
}

// newFitting standardises the columns and starts at zero weights. largest bounds the second derivative of one patient's loss.
func (e *Engine) newFitting(r Rows, largest float64) (*fitting, error) {
	transform, err := e.standardiseRows(r)
	if err != nil {
		return nil, err
	}

	e.Name("columns of one size")
	f := &fitting{Engine: e, Rows: r, scale: e.rowScale(r.Patients), transform: transform}

	// A standardised column has a mean square of about 1 at most. So the trace of the mean Hessian is at most largest times the number
	// of columns, and no single entry of a column exceeds √(2^scale).
	f.shrink = int(math.Ceil(math.Log2(1.1 * largest * float64(r.X.Cols))))
	f.columns, err = e.reduceOne(e.MatMul(r.X, transform).bounded(1.1 * math.Ldexp(1, (f.scale+1)/2)).Keep(columnBits))
	if err != nil {
		return nil, err
	}

	f.transposed = e.Transpose(f.columns)
	f.weights = e.newSecret(r.X.Cols, 1, weightBits, 0)
	f.rounded = e.newSecret(r.X.Cols, 1, 1, 0)
	return f, nil
}

// Logistic fits a logistic regression in about 220 rounds. No column but the intercept may be constant.
func (e *Engine) Logistic(r Rows) (*Fit, error) {
	// A patient's loss has the second derivative p(1−p) ≤ ¼.
	f, err := e.newFitting(r, 0.25)
	if err != nil {
		return nil, err
	}
	if err := f.firstSteps(); err != nil {
		return nil, err
	}

	for step := range fitSteps - 1 {
		gradient, err := f.derivatives()
		if err == nil {
			// firstSteps was step 1, so this is step number step+2. Only the last needs an accurate inverse, which gives the variances.
			err = f.invert(step+2 < fitSteps)
		}
		if err == nil {
			err = f.step(gradient, weightBits, weightExp)
		}
		if err != nil {
			return nil, fmt.Errorf("step %d: %w", step+2, err)
		}
	}
	return f.revealFit(nil)
}

// invert stores the inverse of the Hessian. A rough one, within 5 %, is enough for every step but the last.
func (f *fitting) invert(rough bool) (err error) {
	f.inverse, err = f.Invert(&Normal{size: f.transform.Cols, steps: f.hessian}, rough)
	return err
}

// average divides a sum over the patients by 2^scale, which is somewhat more than their number.
func (f *fitting) average(p *Product) *Product { return p.divPow2(f.scale).bounded(1.1) }

// hessianProduct returns a·b on the scale of the Hessian.
func (f *fitting) hessianProduct(a, b *Secret) *Product {
	return f.average(f.MatMul(a, b)).divPow2(f.shrink).Keep(f.stepBits())
}

// firstSteps takes one step with D = ¼ for all patients, or three if there are offsets. That D bounds the curvature, so the steps
// never overshoot, however large the offsets are.
func (f *fitting) firstSteps() error {
	f.Name("derivatives")
	// At zero weights p is ½, and the division by 2² is D = ¼.
	list, err := f.Reduce(f.hessianProduct(f.transposed, f.columns).divPow2(2), f.gradient(f.half()))
	if err != nil {
		return err
	}

	f.hessian = list[0]
	if err := f.invert(true); err != nil {
		return err
	}
	if f.Offsets == nil {
		return f.step(list[1], weightBits, weightExp)
	}

	for range 3 {
		p, err := f.probabilities()
		if err != nil {
			return err
		}
		gradient, err := f.reduceOne(f.gradient(p))
		if err != nil {
			return err
		}
		if err := f.step(gradient, weightBits, weightExp); err != nil {
			return err
		}
	}
	return nil
}

// half returns a probability of ½ for every patient.
func (f *fitting) half() *Secret { return f.AddConstant(f.newSecret(f.Y.Rows, 1, f.Y.Bits, 0), 0.5) }

// gradient returns the average of Xᵀ(y−p).
func (f *fitting) gradient(p *Secret) *Product {
	return f.average(f.MatMul(f.transposed, f.Sub(f.Y, p))).Keep(meanBits)
}

// derivatives returns the gradient at the current weights and stores the Hessian.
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
	f.hessian, err = f.reduceOne(f.hessianProduct(f.Transpose(list[0]), f.Sub(f.columns, list[0]))) // D is p(1−p)
	return list[1], err
}

// probabilities returns the fitted probabilities, after range-checking the weights and the scores.
func (f *fitting) probabilities() (*Secret, error) {
	f.Name("scores")
	if trial := f.scores(); f.squareBits(trial.reach) < minScoreBits || trial.bits+math.Ilogb(trial.reach)+1 > f.magnitude {
		if err := f.checkRanges(); err != nil { // the scores of unchecked weights would not fit
			return nil, err
		}
	}

	// The scores are reduced twice: precisely for the sigmoid, and coarsely for the range check, which squares them.
	coarse := f.scores()
	list, err := f.Reduce(f.scores().Keep(f.sigmoidBits()), coarse.Keep(f.squareBits(coarse.reach)))
	if err != nil {
		return nil, err
	}

	if err := f.checkRanges(list[1]); err != nil {
		return nil, err
	}
	return f.Sigmoid(list[0].Within(1))
}

// scores returns the linear predictors, divided by sigmoidReach.
func (f *fitting) scores() *Product {
	p := f.MatMul(f.columns, f.weights)
	if f.Offsets != nil {
		p.PlusSecret(f.Engine, f.Offsets.divPow2(-offsetExp))
	}
	return p.divPow2(scoreExp)
}

// squareBits returns the most fractional bits that a value of this bound may have, so that its square still fits in a range check.
func (e *Engine) squareBits(reach float64) int {
	return min(16, (e.magnitude-e.rangeUnits().bits-2*(math.Ilogb(reach)+1))/2)
}

// step adds H⁻¹·gradient to the weights, with bits fractional bits. The next checkRanges bounds them by 2^reach.
func (f *fitting) step(gradient *Secret, bits, reach int) error {
	f.Name("step")
	delta := func() *Product {
		// By Cauchy–Schwarz the step is bounded by the norm of the inverse times that of the gradient, whose entries are at most 1.1.
		largest := 1.1 * f.inverse.Reach * math.Sqrt(float64(gradient.Rows))
		return f.MatMul(f.inverse, gradient).bounded(largest).divPow2(f.shrink)
	}

	// A second, coarse copy of the step updates f.rounded, whose square must fit in the range check.
	coarseBits := f.squareBits(math.Ldexp(f.weights.Reach+delta().reach, -reach)) - reach
	list, err := f.Reduce(delta().Keep(bits), delta().Keep(coarseBits))
	if err != nil {
		return err
	}

	f.lastStep = list[0]
	f.weights = f.Add(f.weights, list[0])
	f.rounded = f.Add(f.rounded, list[1])
	f.boundExp = reach
	return nil
}

// checkRanges range-checks the weights if they have changed, and checks that the other values lie in [−1, 1].
func (f *fitting) checkRanges(others ...*Secret) error {
	if f.weights.Reach > math.Ldexp(1, f.boundExp) {
		others = append(others, f.rounded.divPow2(f.boundExp))
		f.weights = f.weights.Within(math.Ldexp(1, f.boundExp))
		f.rounded = f.rounded.Within(math.Ldexp(1, f.boundExp))
		// The last step is the difference of two weights within the bound, hence at most twice the bound.
		f.lastStep = f.lastStep.Within(math.Ldexp(2, f.boundExp))
	}
	if len(others) == 0 {
		return nil
	}
	return f.Promise(others...)
}

// revealFit reveals the coefficients and their variances. It first range-checks that the last step was below a quarter of a
// standard error and that the inverse of the Hessian is accurate, and returns ErrNoFit if any range check has failed.
func (f *fitting) revealFit(residuals *Product) (*Fit, error) {
	if err := f.checkRanges(); err != nil {
		return nil, err
	}

	f.Name("coefficients")
	k := f.transform.Cols
	// The products are H·H⁻¹, to check the inverse; the last step times about 2·√patients, to check convergence; the coefficients T·w;
	// and H⁻¹·Tᵀ.
	products := []*Product{
		f.MatMul(f.hessian, f.inverse).bounded(1.1).Keep(residualBits),
		f.asProduct(f.Scale(f.lastStep, 2, 0).divPow2(-f.scale / 2)).Keep(f.squareBits(2 * math.Ldexp(f.lastStep.Reach, f.scale/2))),
		f.MatMul(f.transform, f.weights).Keep(max(weightBits, min(estimateBits, f.weights.Bits))),
		f.MatMul(f.inverse, f.Transpose(f.transform)).Keep(finalBits),
	}
	if residuals != nil {
		products = append(products, residuals)
	}
	list, err := f.Reduce(products...)
	if err != nil {
		return nil, err
	}

	// The diagonal of H·H⁻¹ − I must be small.
	// The factor 4k turns the range check on [−1, 1] into a bound of 1/(4k) on each of the k entries.
	residual := f.Scale(f.AddConstant(f.entries(list[0], diagonalOf(k)...), -1), 4*float64(k), 0)
	coarse, err := f.reduceOne(f.asProduct(residual).Keep(f.squareBits(residual.Reach)))
	if err != nil {
		return nil, err
	}
	if err := f.Promise(list[1], coarse); err != nil {
		return nil, err
	}

	f.Name("errors")
	outputs := []*Secret{list[2], nil}
	transform := f.transform
	half := list[3]
	combine := newCombination(f.Combine)
	if f.Combine != nil {
		if outputs[0], transform, half, err = f.applyCombination(combine, list[2], list[3]); err != nil {
			return nil, err
		}
	}

	outputs = append(outputs, list[4:]...)
	// The variances are the diagonal of T·H⁻¹·Tᵀ: the dot product of each row of transform with that column of half.
	if outputs[1], err = f.reduceOne(f.groupDots(f.column(transform), f.column(f.Transpose(half)), k).Keep(finalBits)); err != nil {
		return nil, err
	}

	if broken, err := f.Broken(); err != nil {
		return nil, err
	} else if broken {
		return nil, ErrNoFit
	}

	if f.Told != nil {
		k = len(f.Told)
		outputs[0], outputs[1] = f.Select(outputs[0], f.Told), f.Select(outputs[1], f.Told)
	}
	opened, err := f.Open(f.Stack(outputs...))
	if err != nil {
		return nil, err
	}

	fit := &Fit{Estimates: opened[:k], Variances: opened[k : 2*k]}
	for j := range fit.Variances {
		// The Hessian was divided by 2^(scale+shrink), so its inverse is too large by that factor.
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

// column returns a view of all entries as one column.
func (e *Engine) column(s *Secret) *Secret {
	c := s.view()
	c.Rows = s.Len()
	c.Cols = 1
	return &c
}
