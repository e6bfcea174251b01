package spdz

import (
	"errors"
	"fmt"
	"math"
	"math/bits"
	"slices"

	"consilium/sharing/wide"
)

// Rows are patients on shares, of whom only the result of a fit opens. Empty rows hide how many patients a hospital has. They are
// zero in all columns.
type Rows struct {
	X        *Secret // 1 in the first column, and all within ±1
	Y        *Secret // outcomes
	Offsets  *Secret // known parts of the scores of a logistic regression, divided by OffsetUnit; nil: none
	Patients int     // rows that are not empty, of all hospitals: public
	Told     []int   // columns whose coefficients open; nil: all

	// Combine is a public square matrix. What opens is its product with the coefficients, and the variances of that product. Nil is
	// the identity.
	Combine [][]float64
}

// OffsetUnit is 2⁵.
const OffsetUnit = 1 << offsetReach

const offsetReach = 5

// rowScale returns the shift for an average over that many patients. It divides by more than there are. So the average square of
// a column stays in the range in which a promise always holds.
func (e *Engine) rowScale(patients int) int {
	return bits.Len(uint(math.Ceil(float64(patients)/e.Room())) - 1)
}

// longestRow returns the largest sum of squares of that many columns that PromiseRows accepts, beside an outcome and an offset.
func longestRow(columns int) float64 { return 8 * float64(columns+2) }

// RowFraction returns the number of fraction bits for rows, so that sums of squares fit.
func (e *Engine) RowFraction(patients, columns int) int {
	return min(24, (e.magnitude-e.rowScale(patients)-math.Ilogb(longestRow(columns))-1)/2)
}

// meanBits are the fraction bits of averages over the patients, and scaleBits those of scales.
const (
	meanBits  = 24
	scaleBits = 8
)

// over divides by a power of two. It only moves the point.
func (p *Product) over(bits int) *Product {
	p.bits += bits
	p.reach = math.Ldexp(p.reach, -bits)
	return p
}

func (s *Secret) over(bits int) *Secret {
	c := *s
	c.Bits += bits
	c.Reach = math.Ldexp(c.Reach, -bits)
	return &c
}

// bounded sets how large a result can be, if that does not follow from the size of its factors.
func (p *Product) bounded(reach float64) *Product {
	p.reach = reach
	return p
}

// whole returns a secret as integers, which no operation truncates.
func (s *Secret) whole() *Secret {
	c := *s
	c.Bits, c.Reach = 0, 0
	return &c
}

// entries returns some entries of a matrix, as a column.
func (e *Engine) entries(a *Secret, at ...int) *Secret {
	r := e.secret(len(at), 1, a.Bits, a.Reach)
	for i, from := range at {
		r.copyFrom(a, i, from, 1)
	}
	return r
}

// FirstColumns returns the first count columns of a matrix.
func (e *Engine) FirstColumns(a *Secret, count int) *Secret { return e.Columns(a, upTo(count)) }

// upTo returns the places before k.
func upTo(k int) []int { return spaced(k, 1) }

// diagonalOf returns the places of a square matrix's diagonal.
func diagonalOf(size int) []int { return spaced(size, size+1) }

func spaced(count, apart int) []int {
	list := make([]int, count)
	for j := range list {
		list[j] = j * apart
	}
	return list
}

// Columns returns some columns of a matrix.
func (e *Engine) Columns(a *Secret, list []int) *Secret {
	return e.Transpose(e.Select(e.Transpose(a), list))
}

// ErrOtherRows says that a hospital has shared other patients than were counted.
var ErrOtherRows = errors.New("a hospital shared other patients than it had counted, and nothing was opened")

// Varying returns the columns that differ between patients, and always the first. Only whether a column varies opens. The squares
// of the first column have to add up to the number of patients. Otherwise a hospital lies, and nothing that follows would be in
// range.
func (e *Engine) Varying(r Rows) (columns []int, err error) {
	e.Name("columns")
	squares := e.MatMul(e.Transpose(r.X), r.X).bounded(math.Ldexp(longestRow(r.X.Cols), e.rowScale(r.Patients)))
	exact, err := e.one(squares.Keep(2 * r.X.Bits))
	if err != nil {
		return nil, err
	}
	all := exact.whole()
	return e.VaryingSums(e.entries(all, upTo(r.X.Cols)...), e.entries(all, diagonalOf(r.X.Cols)...), r.Patients, r.X.Bits)
}

// VaryingSums does the same for sums over the patients: of the products of columns with the first one, and of their squares. Both
// are integers, from columns with fraction fraction bits.
func (e *Engine) VaryingSums(sums, squares *Secret, patients, fraction int) (columns []int, err error) {
	tested := e.entries(sums, 0)
	e.addKnown(tested, 0, wide.Neg(wide.Mul(wide.FromInt(int64(patients)), wide.PowerOfTwo(2*fraction))))
	if size := sums.Rows; size > 1 {
		others, count := sums.Part(1, size), e.entries(sums, make([]int, size-1)...)
		p := e.Hadamard(squares.Part(1, size), count).Plus(e.Hadamard(others, e.Negate(others)))
		spreads, err := e.one(p.Keep(0))
		if err != nil {
			return nil, err
		}
		tested = e.Stack(tested, spreads)
	}
	zero, err := e.Zero([]*Secret{tested})
	if err != nil {
		return nil, err
	}
	if !zero[0] {
		return nil, ErrOtherRows
	}
	for j, same := range zero {
		if j == 0 || !same {
			columns = append(columns, j)
		}
	}
	return columns, nil
}

// standardRows does the work of standard for rows. It promises that their averages are at most 1.
func (e *Engine) standardRows(r Rows) (*Secret, error) {
	e.Name("means and spreads")
	size, scale := r.X.Cols, e.rowScale(r.Patients)
	averages := func() *Product { return e.MatMul(e.Transpose(r.X), r.X).over(scale).bounded(longestRow(size)) }
	squares, err := e.Reduce(averages().Keep(meanBits), averages().Keep(e.squareBits(averages().reach)))
	if err != nil {
		return nil, err
	}
	if err := e.Promise(e.entries(squares[1], diagonalOf(size)...)); err != nil {
		return nil, err
	}
	return e.standard(squares[0].Within(1), r.Patients)
}

// standard computes a matrix T. The columns of X·T have an average square of about 1 and, except for the first, a mean of about
// 0. squares has the averages XᵀX, which are at most 1. Any T would do, because the same T converts the result for X·T back. So T
// has few bits, and products with it lose none.
func (e *Engine) standard(squares *Secret, patients int) (*Secret, error) {
	e.Name("means and spreads")
	size := squares.Cols
	t := e.diagonal(size, scaleBits, 1)
	if size == 1 {
		return t, nil
	}
	own, sums := e.entries(squares, diagonalOf(size)[1:]...), e.entries(squares, upTo(size)[1:]...)
	count := e.entries(squares, make([]int, size-1)...)
	inverse := math.Ldexp(1, e.rowScale(patients)) / float64(patients) // of count
	p := e.Hadamard(own, count).Plus(e.Hadamard(sums, e.Negate(sums))).Times(inverse, 6)
	variances, err := e.one(p.bounded(1.1).Keep(meanBits))
	if err != nil {
		return nil, err
	}
	e.Name("scales")
	scales, err := e.inverseRoots(variances)
	if err != nil {
		return nil, err
	}
	moves := e.Hadamard(sums, scales).Times(-inverse, 10).bounded(scales.Reach)
	list, err := e.Reduce(e.linear(scales).Keep(scaleBits), moves.Keep(scaleBits))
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

// narrowest is the smallest spread, relative to a column's largest value, for which a column is stretched.
const narrowest = 1.0 / 256

// inverseRoots returns 1/√v to a fifth for each v from narrowest² to 1, and less for others. It uses Newton's iteration y ←
// y(3−vy²)/2. As in [goal.pace], factors make the weakest grow fastest, and none too large.
func (e *Engine) inverseRoots(v *Secret) (*Secret, error) {
	const fine = 4
	y, left := e.Constant(v.Rows, 1, scaleBits+fine, slices.Repeat([]float64{1}, v.Rows)), v // left is vy²
	for a := narrowest; a < 0.8; {
		z := math.Sqrt(3 / (1 + a + a*a))
		up, down := math.Floor(math.Ldexp(1.5*z, fine))/(1<<fine), math.Ceil(math.Ldexp(z*z*z/2, fine))/(1<<fine)
		a *= up - down*a*a
		s := e.AddConstant(e.Scale(left, -down, fine), up).Within(1.05 * up)
		list, err := e.Reduce(e.Hadamard(left, s).Keep(meanBits), e.Hadamard(y, s).Keep(scaleBits+fine))
		if err != nil {
			return nil, fmt.Errorf("scales: %w", err)
		}
		y = list[1]
		if left, err = e.one(e.Hadamard(list[0], s).bounded(1.05).Keep(meanBits)); err != nil {
			return nil, fmt.Errorf("scales: %w", err)
		}
	}
	return y, nil
}
