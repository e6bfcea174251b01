package spdz

import (
	"errors"
	"fmt"
	"math"
	"math/bits"
	"slices"

	"consilium/sharing/wide"
)

// Rows is a shared design matrix with its outcomes, of which only a fitted regression is revealed. Padding rows, which are zero in
// all columns, hide how many patients a hospital has.
type Rows struct {
	X        *Secret // the first column is the intercept, and all entries lie in [−1, 1]
	Y        *Secret // outcomes
	Offsets  *Secret // offsets of a logistic regression, divided by OffsetUnit; nil if there are none
	Patients int     // public number of rows that are not padding, over all hospitals
	Told     []int   // columns whose coefficients are revealed; nil for all

	// Combine is a public square matrix. Its product with the coefficients is revealed instead of them, with the variances of that
	// product. Nil stands for the identity.
	Combine [][]float64
}

// OffsetUnit is the factor by which Rows.Offsets are scaled down.
const OffsetUnit = 1 << offsetExp

const offsetExp = 5

// rowScale returns the exponent of the power of two by which sums over the patients are divided. It exceeds their number by enough
// that the mean square of a column always passes its range check.
func (e *Engine) rowScale(patients int) int {
	return bits.Len(uint(math.Ceil(float64(patients)/e.Room())) - 1)
}

// maxRowSquares returns the largest sum of squares that PromiseRows accepts for a row of that many columns, an outcome and an
// offset. The factor 8 is the slack of that check, which rounds the bound up to a power of two and allows four times that.
func maxRowSquares(columns int) float64 { return 8 * float64(columns+2) }

// RowFraction returns the number of fractional bits with which rows can be shared, so that their sums of squares fit.
func (e *Engine) RowFraction(patients, columns int) int {
	return min(24, (e.magnitude-e.rowScale(patients)-math.Ilogb(maxRowSquares(columns))-1)/2)
}

// Fractional bits of means over the patients, and of the standardising matrix.
const (
	meanBits  = 24
	scaleBits = 8
)

// divPow2 divides by 2^bits. It only moves the binary point.
func (p *Product) divPow2(bits int) *Product {
	p.bits += bits
	p.reach = math.Ldexp(p.reach, -bits)
	return p
}

func (s *Secret) divPow2(bits int) *Secret {
	c := s.view()
	c.Bits += bits
	c.Reach = math.Ldexp(c.Reach, -bits)
	return &c
}

// bounded sets the bound of p, where the caller knows a better one than follows from the factors.
func (p *Product) bounded(reach float64) *Product {
	p.reach = reach
	return p
}

// asIntegers returns a view of the fixed-point representations as integers, whose products are not truncated.
func (s *Secret) asIntegers() *Secret {
	c := s.view()
	c.Bits = 0
	c.Reach = 0
	return &c
}

// entries returns the entries at the given row-major indexes, as a column.
func (e *Engine) entries(a *Secret, at ...int) *Secret {
	r := e.newSecret(len(at), 1, a.Bits, a.Reach)
	for i, from := range at {
		r.copyFrom(a, i, from, 1)
	}
	return r
}

// FirstColumns returns the first count columns of a matrix.
func (e *Engine) FirstColumns(a *Secret, count int) *Secret { return e.Columns(a, upTo(count)) }

// upTo returns 0, 1, …, k−1.
func upTo(k int) []int { return strided(k, 1) }

// diagonalOf returns the row-major indexes of the diagonal of a square matrix.
func diagonalOf(size int) []int { return strided(size, size+1) }

func strided(count, apart int) []int {
	list := make([]int, count)
	for j := range list {
		list[j] = j * apart
	}
	return list
}

// Columns returns the listed columns of a matrix.
func (e *Engine) Columns(a *Secret, list []int) *Secret {
	return e.Transpose(e.Select(e.Transpose(a), list))
}

// ErrOtherRows reports that the shared rows do not match the announced number of patients.
var ErrOtherRows = errors.New("a hospital shared other patients than it had counted, and nothing was opened")

// Varying returns the indexes of the intercept and of all columns that are not constant, and reveals nothing else. The squares of
// the intercept must sum to the number of patients. Otherwise a hospital is malicious, later bounds would not hold, and Varying
// returns ErrOtherRows.
func (e *Engine) Varying(r Rows) (columns []int, err error) {
	e.Name("columns")
	squares := e.MatMul(e.Transpose(r.X), r.X).bounded(math.Ldexp(maxRowSquares(r.X.Cols), e.rowScale(r.Patients)))
	exact, err := e.reduceOne(squares.Keep(2 * r.X.Bits))
	if err != nil {
		return nil, err
	}

	all := exact.asIntegers()
	return e.VaryingSums(e.entries(all, upTo(r.X.Cols)...), e.entries(all, diagonalOf(r.X.Cols)...), r.Patients, r.X.Bits)
}

// VaryingSums is Varying for the first row (sums) and the diagonal (squares) of XᵀX. Both are integers, computed from columns with
// fraction fractional bits. A column is constant if and only if n·Σx² − (Σx)² is zero.
func (e *Engine) VaryingSums(sums, squares *Secret, patients, fraction int) (columns []int, err error) {
	// The first test is that the intercept sums to the number of patients. Below, entries with a list of zeros repeats that sum, n.
	tested := e.entries(sums, 0)
	e.addPublic(tested, 0, wide.Neg(wide.Mul(wide.FromInt(int64(patients)), wide.PowerOfTwo(2*fraction))))
	if size := sums.Rows; size > 1 {
		others := sums.Part(1, size)
		count := e.entries(sums, make([]int, size-1)...)
		p := e.Hadamard(squares.Part(1, size), count).Plus(e.Hadamard(others, e.Negate(others)))
		variances, err := e.reduceOne(p.Keep(0))
		if err != nil {
			return nil, err
		}
		tested = e.Stack(tested, variances)
	}

	zero, err := e.Zero([]*Secret{tested})
	if err != nil {
		return nil, err
	}
	if !zero[0] {
		return nil, ErrOtherRows
	}

	for j, constant := range zero {
		if j == 0 || !constant {
			columns = append(columns, j)
		}
	}
	return columns, nil
}

// standardiseRows returns the standardising matrix of the rows, after range-checking that the mean square of every column is at
// most 1.
func (e *Engine) standardiseRows(r Rows) (*Secret, error) {
	e.Name("means and spreads")
	size := r.X.Cols
	scale := e.rowScale(r.Patients)
	averages := func() *Product { return e.MatMul(e.Transpose(r.X), r.X).divPow2(scale).bounded(maxRowSquares(size)) }
	squares, err := e.Reduce(averages().Keep(meanBits), averages().Keep(e.squareBits(averages().reach)))
	if err != nil {
		return nil, err
	}

	if err := e.Promise(e.entries(squares[1], diagonalOf(size)...)); err != nil {
		return nil, err
	}
	return e.standardisingMatrix(squares[0].Within(1), r.Patients)
}

// standardisingMatrix returns a matrix T such that the columns of X·T have a mean square of about 1 and, except for the intercept,
// a mean of about 0. squares holds the scaled moments XᵀX, which are at most 1. T need not be accurate, because the same T converts
// the fit on X·T back. It therefore has few fractional bits, so that products with it lose little precision.
func (e *Engine) standardisingMatrix(squares *Secret, patients int) (*Secret, error) {
	e.Name("means and spreads")
	size := squares.Cols
	t := e.diagonal(size, scaleBits, 1)
	if size == 1 {
		return t, nil
	}

	// Beside the intercept, the diagonal holds Σx², the first row Σx, and entry 0 the count n, all divided by 2^rowScale. (n·Σx² −
	// (Σx)²)/n is then each column's centred sum of squares, on the same scale.
	own := e.entries(squares, diagonalOf(size)[1:]...)
	sums := e.entries(squares, upTo(size)[1:]...)
	count := e.entries(squares, make([]int, size-1)...)
	inverse := math.Ldexp(1, e.rowScale(patients)) / float64(patients) // the reciprocal of count
	p := e.Hadamard(own, count).Plus(e.Hadamard(sums, e.Negate(sums))).Times(inverse, 6)
	variances, err := e.reduceOne(p.bounded(1.1).Keep(meanBits))
	if err != nil {
		return nil, err
	}

	e.Name("scales")
	scales, err := e.inverseRoots(variances)
	if err != nil {
		return nil, err
	}

	// Column j of T has 1/sd on the diagonal, and −mean/sd in the row of the intercept.
	shifts := e.Hadamard(sums, scales).Times(-inverse, 10).bounded(scales.Reach)
	list, err := e.Reduce(e.asProduct(scales).Keep(scaleBits), shifts.Keep(scaleBits))
	if err != nil {
		return nil, err
	}

	t.Reach = list[0].Reach
	for j := 1; j < size; j++ {
		t.copyFrom(list[1], j, j-1, 1)
		t.copyFrom(list[0], j*size+j, j-1, 1)
	}
	return t, nil
}

// minRelativeSD is the smallest standard deviation, relative to a column's largest value, that is still scaled to 1.
const minRelativeSD = 1.0 / 256

// inverseRoots returns 1/√v within 20 % for every v in [minRelativeSD², 1], and an underestimate for smaller v. It uses Newton's
// iteration y ← y(3−vy²)/2, accelerated as in [accuracy.schedule] so that the smallest value grows fastest and none overshoots.
func (e *Engine) inverseRoots(v *Secret) (*Secret, error) {
	// fine is the number of fractional bits of a step's coefficients, and of the extra bits that y carries.
	const fine = 4
	y := e.Constant(v.Rows, 1, scaleBits+fine, slices.Repeat([]float64{1}, v.Rows))
	scaled := v // scaled is vy²
	for a := minRelativeSD; a < 0.8; {
		// u = y·√v lies in [a, 1], and a step maps it to u·(up − down·u²), with up = 3z/2 and down = z³/2. This z gives both ends the
		// same image. The rounding goes towards a smaller u, so that it stays below 1.
		z := math.Sqrt(3 / (1 + a + a*a))
		up := math.Floor(math.Ldexp(1.5*z, fine)) / (1 << fine)
		down := math.Ceil(math.Ldexp(z*z*z/2, fine)) / (1 << fine)
		a *= up - down*a*a

		s := e.AddConstant(e.Scale(scaled, -down, fine), up).Within(1.05 * up)
		list, err := e.Reduce(e.Hadamard(scaled, s).Keep(meanBits), e.Hadamard(y, s).Keep(scaleBits+fine))
		if err != nil {
			return nil, fmt.Errorf("scales: %w", err)
		}

		y = list[1]
		if scaled, err = e.reduceOne(e.Hadamard(list[0], s).bounded(1.05).Keep(meanBits)); err != nil {
			return nil, fmt.Errorf("scales: %w", err)
		}
	}
	return y, nil
}
