package analysis

import (
	"math"
	"slices"
)

// A calendar year is nearly collinear with the intercept, and year:arm with arm. Floating point copes with that, but the fixed
// point of secret shares does not. Fits on shares therefore centre such a variable at the middle of its range before they multiply
// it, and transform the coefficients back. The range is public, so this reveals nothing.

// farFromZero reports whether a range is at least half its own width away from 0.
func farFromZero(s span) bool { return math.Abs(s.middle) > 2*s.half }

// centred returns a design that spans the same model, in which numbers that are far from 0 have their origin in their range. With
// inProducts, only numbers that interact are centred.
func (d *design) centred(inProducts bool) *design {
	own := *d
	own.factors = slices.Clone(d.factors)

	for i, f := range d.factors {
		s := spanOf(f.low, f.high)
		if f.variable.Levels != nil || !farFromZero(s) {
			continue
		}

		interacts, closed := false, true
		for _, c := range d.columns {
			if slices.Contains(c.factors, i) && len(c.factors) > 1 {
				interacts, closed = true, closed && d.place(c.without(i)) >= 0
			}
		}
		if closed && (interacts || !inProducts) { // else the origin is part of the model
			own.factors[i].origin, own.factors[i].low, own.factors[i].high = s.middle, -s.half, s.half
		}
	}

	return &own
}

// without returns the product of a column's other factors.
func (c column) without(f int) column {
	at := slices.Index(c.factors, f)
	return column{factors: slices.Delete(slices.Clone(c.factors), at, at+1), levels: slices.Delete(slices.Clone(c.levels), at, at+1)}
}

// place returns the index of a column's coefficient: 0 for the intercept, and -1 if the design lacks the column.
func (d *design) place(c column) int {
	if len(c.factors) == 0 {
		return 0
	}

	at := slices.IndexFunc(d.columns, func(other column) bool {
		return slices.Equal(other.factors, c.factors) && slices.Equal(other.levels, c.levels)
	})
	if at < 0 {
		return -1
	}

	return 1 + at
}

// uncentre turns the coefficients of the centred columns, the intercept first, into those of the formula. Each coefficient is
// given as a linear combination of other numbers, and is changed in place. It reports whether any column was centred.
func (d *design) uncentre(coefficients [][]float64) (changed bool) {
	for i, f := range d.factors {
		for j, c := range d.columns {
			if f.origin == 0 || !slices.Contains(c.factors, i) {
				continue
			}

			lower := coefficients[d.place(c.without(i))] // β·(x − origin)·z adds −origin·β to the coefficient of z
			for at, times := range coefficients[1+j] {
				lower[at] -= float64(f.origin * times)
			}
			changed = true
		}
	}

	return changed
}
