package mpc

import (
	"math"
	"slices"

	"consilium/model/analysis/internal/design"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/num"
	"consilium/model/table"
)

// Secret shares hold fixed-point numbers, so every input of a [ClosedFit] is brought within ±1. Nothing has been revealed that could
// standardise it, and so the scales come from the ranges that the dictionary declares.

// bound returns the largest magnitude that a column can have, by which it is divided.
func bound(s design.Span) float64 {
	if largest := math.Abs(s.Middle) + s.Half; largest > 0 {
		return largest
	}
	return 1
}

func clampUnit(v float64) float64 { return max(-1, min(1, v)) }

// outcomeBound returns the largest magnitude of the outcome minus its centred offset.
func (r ClosedFit) outcomeBound() float64 {
	if !r.Linear {
		return 1
	}
	largest := bound(design.SpanOf(r.Outcome.Range[0], r.Outcome.Range[1]))
	if o := r.Design.Offset; o != nil {
		largest += (o.High - o.Low) / 2
	}
	return largest
}

// outcomeScale brings the outcome of a linear model, less its offset, within ±1.
func (r ClosedFit) outcomeScale() design.Scale {
	// Only an outcome that is far from 0, such as a year, is centred. Its bound then shrinks by the centre.
	s := design.SpanOf(r.Outcome.Range[0], r.Outcome.Range[1])
	if !r.Linear || !design.FarFromZero(s) {
		return design.Scale{Center: 0, Spread: r.outcomeBound()}
	}

	return design.Scale{Center: s.Middle, Spread: r.outcomeBound() - math.Abs(s.Middle)}
}

// uncentring returns the matrix that turns the coefficients of the centred inputs into those of the formula's columns, both divided by
// their bounds. It is nil if no input is centred.
func (r ClosedFit) uncentring() [][]float64 {
	// Undo the scaling of the inputs, then their centring, and apply the scaling of the formula's columns.
	intercept := design.Span{Half: 1}
	rows := make([][]float64, 1+len(r.Design.Columns))
	for j, s := range append([]design.Span{intercept}, r.inputs.Spans()...) {
		rows[j] = make([]float64, len(rows))
		rows[j][j] = 1 / bound(s)
	}

	if !r.inputs.Uncentre(rows) {
		return nil
	}

	for j, s := range r.Design.Spans() {
		for i := range rows {
			rows[1+j][i] *= bound(s)
		}
	}
	return rows
}

// scaledMatrix returns the model matrix with its intercept, row by row, within ±1.
func (r ClosedFit) scaledMatrix(rows *table.Table) (values []float64) {
	spans := r.inputs.Spans()
	for _, row := range r.inputs.Matrix(rows, len(spans)) {
		values = append(values, 1)
		for j, v := range row {
			values = append(values, clampUnit(v/bound(spans[j])))
		}
	}
	return values
}

// Patients returns this hospital's input to a logistic regression.
func (r ClosedFit) Patients(rows *table.Table) Patients {
	p := Patients{
		Columns:  1 + len(r.Design.Columns),
		Values:   r.scaledMatrix(rows),
		Outcomes: rows.Columns[r.Outcome.Name],
		Strata:   r.Design.ByHospital,
		Combine:  r.uncentring(),
	}

	if r.Design.Offset != nil {
		p.Offsets = r.Design.Offsets(rows)
	}
	return p
}

// eachPatient calls do with each patient's row of scaledMatrix, followed by the scaled outcome.
func (r ClosedFit) eachPatient(rows *table.Table, do func(x []float64)) {
	k := 1 + len(r.Design.Columns)
	matrix := r.scaledMatrix(rows)
	offsets := r.Design.Offsets(rows)
	scale := r.outcomeScale()

	for i, y := range rows.Columns[r.Outcome.Name] {
		row := slices.Clip(matrix[i*k : (i+1)*k])
		do(append(row, clampUnit(scale.Standardise(y-offsets[i]))))
	}
}

// localMeans returns what is subtracted from the values of eachPatient. An intercept for each hospital is the same as centring the other
// columns and the outcome within it. Without strata nothing is subtracted.
func (r ClosedFit) localMeans(rows *table.Table) []float64 {
	size := len(r.Design.Columns) + 2
	if !r.Design.ByHospital || rows.Rows == 0 {
		return make([]float64, size)
	}

	return num.InBlocks(rows.Rows, func(from, to int) []float64 {
		means := make([]float64, size)
		r.eachPatient(engine.RowRange(rows, from, to), func(x []float64) {
			for j := interceptColumn + 1; j < size; j++ {
				means[j] += x[j] / float64(rows.Rows)
			}
		})
		return means
	})
}

// MomentBits is the number of fractional bits with which a column's sum of squares is exact over 2²⁵ patients.
const MomentBits = 14

const momentUnit = 1 << MomentBits

// Moments returns this hospital's input to a linear model, with the cross-products multiplied by scale. Beside them each column's sum
// and sum of squares are taken as integers, in units of 2^(−2·MomentBits), so that a constant column is recognised exactly.
func (r ClosedFit) Moments(rows *table.Table, scale float64) Moments {
	k := 1 + len(r.Design.Columns)
	size := k + 1 // with the outcome
	means := r.localMeans(rows)

	// num.InBlocks adds up one vector, which has these three parts.
	parts := func(vector []float64) (products, sums, squares []float64) {
		return vector[:size*size], vector[size*size:][:k], vector[size*size+k:]
	}

	products, sums, squares := parts(num.InBlocks(rows.Rows, func(from, to int) []float64 {
		vector := make([]float64, size*size+2*k)
		products, sums, squares := parts(vector)
		r.eachPatient(engine.RowRange(rows, from, to), func(x []float64) {
			for a := range x {
				x[a] -= means[a]
			}
			for a, v := range x {
				for b, w := range x {
					products[a*size+b] += v * w
				}
			}
			for j, v := range x[:k] {
				v = math.Round(v * momentUnit)
				sums[j] += v * momentUnit
				squares[j] += v * v
			}
		})
		return vector
	}))

	m := Moments{
		Size:    size,
		Factor:  choleskyFactor(num.Multiple(scale, products), size),
		Strata:  r.Design.ByHospital,
		Combine: r.uncentring(),
	}
	for j := range k {
		m.Sums = append(m.Sums, int64(sums[j]))
		m.Squares = append(m.Squares, int64(squares[j]))
	}
	return m
}
