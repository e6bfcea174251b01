package spdz

import (
	"fmt"
	"math"
)

// A linear regression needs no rows, but averages of products of columns: w = (XᵀX)⁻¹Xᵀy. Each hospital shares a triangular
// factor of its own part, as for [Engine.Normal].

// linearReach bounds weights by 2², for an outcome within ±1.
const linearReach = 2

// Moments are averages of products of columns. The first column is 1 for all patients, and the last is the outcome.
type Moments struct {
	Size     int         // columns
	Factors  []*Secret   // L of each party's part L·Lᵀ by party from 1, the lower triangle row by row in a column; nil: it has none
	Own      []float64   // this party's
	Patients int         // of all hospitals: public
	Told     []int       // as in Rows
	Combine  [][]float64 // as in Rows
}

// MomentScale returns the factor for sums over that many patients.
func (e *Engine) MomentScale(patients int) float64 { return math.Ldexp(1, -e.rowScale(patients)) }

// Linear fits a linear regression to columns that vary. columns has their places, the first among them. It takes about 65 rounds.
func (e *Engine) Linear(m Moments, columns []int) (*Fit, error) {
	fine := e.magnitude - scaleBits - 3
	squares, err := e.average(m, append(columns[:len(columns):len(columns)], m.Size-1), fine)
	if err != nil {
		return nil, err
	}
	k := len(columns)
	rows := Rows{Told: m.Told, Combine: m.Combine}
	f := &fitting{Engine: e, Rows: rows, scale: e.rowScale(m.Patients), shrink: int(math.Ceil(math.Log2(1.1 * float64(k))))}
	both := e.FirstColumns(squares[0], k)
	if f.back, err = e.standard(e.FirstColumns(squares[1].Part(0, k), k).Within(1), m.Patients); err != nil {
		return nil, err
	}
	e.Name("columns of one size")
	half, err := e.one(e.MatMul(both, f.back).bounded(1.1).Keep(fine))
	if err != nil {
		return nil, err
	}
	gradient := e.Transpose(half.Part(k, k+1))
	products := func() *Product { return e.MatMul(e.Transpose(f.back), half.Part(0, k)).bounded(1.1) }
	bits := e.magnitude/2 - 3
	list, err := e.Reduce(products().over(f.shrink).Keep(f.stepBits()), products().Keep(bits), e.linear(gradient).Keep(bits))
	if err != nil {
		return nil, err
	}
	f.second, f.weights, f.rounded = list[0], e.secret(k, 1, bits, 0), e.secret(k, 1, 1, 0)
	if f.inverse, err = e.Invert(&Normal{size: k, steps: f.second}, false); err != nil {
		return nil, err
	}
	left := list[2]
	for range 2 { // the inverse is off by 10⁻⁴ of itself, and the second step by the square of that
		if err := f.move(left, bits, linearReach); err != nil {
			return nil, err
		}
		if err := f.promised(); err != nil {
			return nil, err
		}
		e.Name("residuals")
		if left, err = e.one(e.MatMul(list[1], e.Negate(f.weights)).PlusSecret(e, list[2]).bounded(1.1).Keep(bits)); err != nil {
			return nil, err
		}
	}
	// With g = Xᵀy, the squares of y − Xw add up to yᵀy − wᵀ(g + g − XᵀXw).
	explained := e.MatMul(e.Transpose(f.weights), e.Negate(e.Add(list[2], left)))
	last := e.entries(squares[0], squares[0].Len()-1)
	return f.open(explained.PlusSecret(e, last).bounded(1.1).Keep(bits))
}

// average adds up the parts of all parties, for some columns. It returns the sum with fine fraction bits, and with meanBits. It
// promises that no average is above 1, and that the number of patients is as stated.
func (e *Engine) average(m Moments, columns []int, fine int) ([]*Secret, error) {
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
	reach := 4 * float64(e.n*m.Size) // of a liar's
	count := e.AddConstant(e.entries(list[1], 0), -float64(m.Patients)*e.MomentScale(m.Patients))
	near := e.AddConstant(e.Scale(count, 64, 0), e.Room()/2)
	shares := e.Stack(e.entries(list[1], diagonalOf(len(columns))...), near)
	shares.Reach = 64 * reach
	return list, e.promiseShares(shares)
}
