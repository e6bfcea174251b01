package model

import (
	"fmt"
	"math"
	"slices"

	"gonum.org/v1/gonum/blas/blas64"
)

// Standardiser holds the joint mean and population standard deviation of each feature over all hospitals of round 0, in the
// columns' own units.
//
// It comes from one secure sum: the rows, Σx' and Σx'² with x' = (x−min)/(max−min) by the declared ranges (0 or 1 for one-hot
// columns), and the sizes of groups. A group of few patients ends the study ([RareError]). So round 0 shows the total number of
// training rows, each feature's joint mean and standard deviation, and those sizes. It shows no hospital's own.
type Standardiser struct {
	Rows int64     // rows that it was computed over
	Mean []float64 // d joint means
	SD   []float64 // d joint standard deviations; exactly 0 marks a constant column
}

// Scale returns the divisor of feature j: its standard deviation, or 1 for a constant column, which thereby becomes zero.
func (s Standardiser) Scale(j int) float64 {
	if s.SD[j] == 0 {
		return 1
	}
	return s.SD[j]
}

// Constant lists the features, from 0, that do not vary over all hospitals. The model cannot learn from them, and their weights
// stay zero.
func (s Standardiser) Constant() []int {
	var constant []int
	for j, sd := range s.SD {
		if sd == 0 {
			constant = append(constant, j)
		}
	}
	return constant
}

// Design standardises the rows of a data set with the same d features: z = (x−Mean)/Scale, after a column of ones.
func (s Standardiser) Design(d *Dataset) Design {
	rows := d.Rows()
	columns := len(s.Mean) + 1
	x := make([]float64, rows*columns)
	for i := range rows {
		z := x[i*columns : (i+1)*columns]
		z[0] = 1
		for j, value := range d.Row(i) {
			z[j+1] = (value - s.Mean[j]) / s.Scale(j)
		}
	}
	design := Design{
		X: blas64.General{
			Rows:   rows,
			Cols:   columns,
			Stride: columns,
			Data:   x,
		},
	}
	if rows > 0 {
		design.Y = d.Y
	}
	return design
}

// interval is a feature's declared range.
type interval struct{ low, span float64 }

// Ranges returns the declared range of each feature. A one-hot column lies in [0, 1].
func (t *Task) Ranges() (list [][2]float64) {
	for _, f := range t.Features {
		if f.Kind == Number {
			list = append(list, [2]float64{f.Min, f.Max})
			continue
		}
		list = append(list, slices.Repeat([][2]float64{{0, 1}}, len(f.Levels)-1)...)
	}
	return list
}

// standardiseUpdate returns this hospital's part of round 0 without the groups: rows, Σx', Σx'².
func standardiseUpdate(features []interval, rows *Dataset) []float64 {
	vector := make([]float64, 1+2*len(features))
	vector[0] = float64(rows.Rows())
	sums := vector[1 : 1+len(features)]
	squares := vector[1+len(features):]
	for i := range rows.Rows() {
		for j, x := range rows.Row(i) {
			unit := (x - features[j].low) / features[j].span // x', in [0, 1]
			sums[j] += unit
			squares[j] += unit * unit
		}
	}
	return vector
}

// standardiseApply computes the standardiser from the sum of round 0. sumError bounds the error of each entry of the sum. A variance
// that this error could explain counts as 0.
func standardiseApply(features []interval, sum []float64, sumError float64) (Standardiser, error) {
	rows, err := countOf(sum[0])
	if err != nil {
		return Standardiser{}, fmt.Errorf("number of rows: %w", err)
	}
	if rows == 0 {
		return Standardiser{}, ErrNoRows
	}

	d := len(features)
	s := Standardiser{Rows: rows, Mean: make([]float64, d), SD: make([]float64, d)}
	rounding := smallestVariance(sumError, rows)
	for j, f := range features {
		// float64(…) forbids fused operations; see the package comment.
		mean := sum[1+j] / float64(rows)
		if !(mean >= -rounding && mean <= 1+rounding) {
			return Standardiser{}, fmt.Errorf("the mean of feature %d is outside the range that the task declares; %w", j+1, ErrFalseUpdate)
		}
		variance := sum[1+d+j]/float64(rows) - float64(mean*mean)
		s.Mean[j] = f.low + float64(mean*f.span)
		if variance > rounding {
			s.SD[j] = math.Sqrt(variance) * f.span
		}
	}
	return s, nil
}

// smallestVariance returns the largest variance that rounding alone can leave of zero, in units of the declared range squared. Σx'/rows
// and Σx'²/rows err by at most e = sumError/rows + rows·2⁻⁵³ (the second term is float64 summation). So the variance Σx'²/rows − mean²
// errs by 3e + e², since the mean is at most 1, and 4e covers that.
func smallestVariance(sumError float64, rows int64) float64 {
	return 4 * (sumError/float64(rows) + float64(float64(rows)*0x1p-53))
}

// countOf reads a number that must be a count of rows.
func countOf(x float64) (int64, error) {
	if !(x >= 0 && x <= 1<<53) || x != math.Trunc(x) {
		return 0, fmt.Errorf("%v is not a count; %w", x, ErrFalseUpdate)
	}
	return int64(x), nil
}
