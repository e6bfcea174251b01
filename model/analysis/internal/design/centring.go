package design

import (
	"math"
	"slices"
)

// A calendar year is nearly collinear with the intercept, and year:arm with arm. Floating point copes with that, but the fixed
// point of secret shares does not. Fits on shares therefore centre such a variable at the middle of its range before they multiply
// it, and transform the coefficients back. The range is public, so this reveals nothing.

// FarFromZero reports whether a range is at least half its own width away from 0.
func FarFromZero(s Span) bool { return math.Abs(s.Middle) > 2*s.Half }

// Centred returns a design that spans the same model, in which numbers that are far from 0 have their origin in their range. With
// inProducts, only numbers that interact are centred.
func (d *Design) Centred(inProducts bool) *Design {
	own := *d
	own.Factors = slices.Clone(d.Factors)

	for i, f := range d.Factors {
		s := SpanOf(f.Low, f.High)
		if f.Variable.Levels != nil || !FarFromZero(s) {
			continue
		}

		// closed says that each product with this factor also appears without it. Only then does a shift span the same model.
		interacts := false
		closed := true
		for _, c := range d.Columns {
			if slices.Contains(c.Factors, i) && len(c.Factors) > 1 {
				interacts = true
				closed = closed && d.coefficientIndex(c.without(i)) >= 0
			}
		}
		if closed && (interacts || !inProducts) { // else the origin is part of the model
			own.Factors[i].Origin = s.Middle
			own.Factors[i].Low = -s.Half
			own.Factors[i].High = s.Half
		}
	}

	return &own
}

// without returns the product of a column's other factors.
func (c Column) without(f int) Column {
	at := slices.Index(c.Factors, f)
	return Column{Factors: slices.Delete(slices.Clone(c.Factors), at, at+1), levels: slices.Delete(slices.Clone(c.levels), at, at+1)}
}

// coefficientIndex returns the index of a column's coefficient: 0 for the intercept, and -1 if the design lacks the column.
func (d *Design) coefficientIndex(c Column) int {
	if len(c.Factors) == 0 {
		return 0
	}

	at := slices.IndexFunc(d.Columns, func(other Column) bool {
		return slices.Equal(other.Factors, c.Factors) && slices.Equal(other.levels, c.levels)
	})
	if at < 0 {
		return -1
	}

	return 1 + at
}

// Uncentre turns the coefficients of the centred columns, the intercept first, into those of the formula. Each coefficient is
// given as a linear combination of other numbers, and is changed in place. It reports whether any column was centred.
func (d *Design) Uncentre(coefficients [][]float64) (changed bool) {
	for i, f := range d.Factors {
		for j, c := range d.Columns {
			if f.Origin == 0 || !slices.Contains(c.Factors, i) {
				continue
			}

			lower := coefficients[d.coefficientIndex(c.without(i))] // β·(x − origin)·z adds −origin·β to the coefficient of z
			for at, weight := range coefficients[1+j] {
				lower[at] -= float64(f.Origin * weight)
			}
			changed = true
		}
	}

	return changed
}
