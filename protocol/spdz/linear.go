package spdz

import (
	"fmt"
	"math"
)

// Least squares needs only the second moments of the columns, not the rows: w = (XᵀX)⁻¹Xᵀy. Each hospital shares a triangular factor
// of its own moment matrix, as for [Engine.Normal]. With the standardising matrix T, the system that is solved is H·w = g for H =
// TᵀXᵀXT and g = TᵀXᵀy, and the coefficients are T·w.

// linearWeightExp bounds the weights of standardised columns by 2², for an outcome in [−1, 1].
const linearWeightExp = 2

// Moments are the second moments of a design matrix, scaled by Engine.MomentScale. Its first column is the intercept, and its last
// column is the outcome.
type Moments struct {
	Size     int         // number of columns
	Factors  []*Secret   // by party from 1: L of its moments L·Lᵀ, as a packed lower triangle; nil if it has none
	Own      []float64   // this party's factor in the clear
	Patients int         // public total over all hospitals
	Told     []int       // as in Rows
	Combine  [][]float64 // as in Rows
}

// MomentScale returns the factor that turns sums over the patients into Moments. It is a power of two below 1/patients.
func (e *Engine) MomentScale(patients int) float64 { return math.Ldexp(1, -e.rowScale(patients)) }

// Linear fits a linear regression in about 65 rounds. columns holds the indexes of the intercept and of the predictors, which must
// not be constant.
func (e *Engine) Linear(m Moments, columns []int) (*Fit, error) {
	// The moments are multiplied by T, which has scaleBits fractional bits. They get the rest, but for three bits of integer part.
	fineBits := e.magnitude - scaleBits - 3
	squares, err := e.pooledMoments(m, append(columns[:len(columns):len(columns)], m.Size-1), fineBits)
	if err != nil {
		return nil, err
	}

	// Standardise the columns, which gives the normal equations H·w = g.
	k := len(columns)
	rows := Rows{Told: m.Told, Combine: m.Combine}
	// H has k diagonal entries of at most 1.1 each, so dividing it by 2^shrink brings its trace below 1, as Invert requires.
	f := &fitting{Engine: e, Rows: rows, scale: e.rowScale(m.Patients), shrink: int(math.Ceil(math.Log2(1.1 * float64(k))))}
	withOutcome := e.FirstColumns(squares[0], k)
	if f.transform, err = e.standardisingMatrix(e.FirstColumns(squares[1].Part(0, k), k).Within(1), m.Patients); err != nil {
		return nil, err
	}
	e.Name("columns of one size")
	half, err := e.reduceOne(e.MatMul(withOutcome, f.transform).bounded(1.1).Keep(fineBits))
	if err != nil {
		return nil, err
	}

	// The first k rows of half are XᵀX·T, and the last is yᵀX·T.
	gradient := e.Transpose(half.Part(k, k+1))
	gram := func() *Product { return e.MatMul(e.Transpose(f.transform), half.Part(0, k)).bounded(1.1) }
	// Two factors with this precision leave six bits for the integer part of their product.
	bits := e.magnitude/2 - 3
	list, err := e.Reduce(gram().divPow2(f.shrink).Keep(f.stepBits()), gram().Keep(bits), e.asProduct(gradient).Keep(bits))
	if err != nil {
		return nil, err
	}

	// Solve them, with one step of iterative refinement.
	f.hessian = list[0]
	f.weights = e.newSecret(k, 1, bits, 0)
	f.rounded = e.newSecret(k, 1, 1, 0)
	if f.inverse, err = e.Invert(&Normal{size: k, steps: f.hessian}, false); err != nil {
		return nil, err
	}

	residual := list[2]
	for range 2 { // the inverse has a relative error of 10⁻⁴, which the second step squares
		if err := f.step(residual, bits, linearWeightExp); err != nil {
			return nil, err
		}
		if err := f.checkRanges(); err != nil {
			return nil, err
		}
		e.Name("residuals")
		if residual, err = e.reduceOne(e.MatMul(list[1], e.Negate(f.weights)).PlusSecret(e, list[2]).bounded(1.1).Keep(bits)); err != nil {
			return nil, err
		}
	}

	// With g = Xᵀy, the residual sum of squares is yᵀy − wᵀ(g + g − XᵀXw).
	explained := e.MatMul(e.Transpose(f.weights), e.Negate(e.Add(list[2], residual)))
	last := e.entries(squares[0], squares[0].Len()-1)
	return f.revealFit(explained.PlusSecret(e, last).bounded(1.1).Keep(bits))
}

// pooledMoments sums the parties' moments of the given columns. It returns the sum twice, with fine and with meanBits fractional
// bits. A range check ensures that no diagonal entry exceeds 1 and that the moment of the intercept is close to the stated number
// of patients.
func (e *Engine) pooledMoments(m Moments, columns []int, fine int) ([]*Secret, error) {
	e.Name("averages")
	sum, err := e.sumOfSquares(m.Size, m.Factors, m.Own)
	if err != nil {
		return nil, err
	}

	list, err := e.Reduce(sum(fine), sum(meanBits))
	if err != nil {
		return nil, fmt.Errorf("averages: %w", err)
	}
	for i, s := range list {
		list[i] = e.Columns(e.Select(s, columns), columns)
	}

	e.Name("promise")
	reach := 4 * float64(e.n*m.Size) // the bound on the moments if parties are malicious
	// The intercept's moment is the scaled number of patients. Its deviation from the stated number is magnified and moved to the
	// middle of [0, 1], so that the same range check bounds it by about 1/128.
	count := e.AddConstant(e.entries(list[1], 0), -float64(m.Patients)*e.MomentScale(m.Patients))
	countCheck := e.AddConstant(e.Scale(count, 64, 0), e.Room()/2)
	checked := e.Stack(e.entries(list[1], diagonalOf(len(columns))...), countCheck)
	checked.Reach = 64 * reach
	return list, e.checkUnitInterval(checked)
}
