// Package spline is the natural cubic spline basis that regressions fit and that model files predict with.
package spline

import (
	"math"
	"slices"
)

// Basis is the basis of R's ns: cubic B-splines constrained to be linear beyond the boundary knots (de Boor 1978, A Practical
// Guide to Splines; Hastie 1992, in Chambers, Hastie, Statistical Models in S, chapter 7).
type Basis struct {
	places  []float64      // one end, the knots, the other end
	Columns [][]Polynomial // for each basis function, its polynomial in each interval between knots
}

// Polynomial is a + bx + cx² + dx³ for x counted from where its interval begins.
type Polynomial [4]float64

func (p Polynomial) at(x float64) float64 { return p[0] + x*(p[1]+x*(p[2]+x*p[3])) }

func (p Polynomial) slope(x float64) float64 { return p[1] + x*(2*p[2]+x*3*p[3]) }

func (p Polynomial) curvature(x float64) float64 { return 2*p[2] + 6*x*p[3] }

// New takes the knots in ascending order, the boundary knots included.
func New(places ...float64) Basis {
	s := Basis{places: places}
	last := len(places) - 2 // the last interval
	low, high := places[0], places[len(places)-1]
	// Cubic B-splines have the order 4, and each boundary knot is repeated that often.
	knots := slices.Concat([]float64{low, low, low}, places, []float64{high, high, high})
	var free [][]Polynomial

	// Expand each B-spline into its Taylor polynomial on every interval. The first is left out, as the intercept takes its place.
	for i := 1; i < len(knots)-4; i++ {
		var b []Polynomial
		for _, from := range places[:len(places)-1] {
			b = append(b, Polynomial{
				bSpline(knots, i, 4, 0, from), bSpline(knots, i, 4, 1, from),
				bSpline(knots, i, 4, 2, from) / 2, bSpline(knots, i, 4, 3, from) / 6,
			})
		}
		free = append(free, b)
	}

	// A natural spline has no curvature at either boundary knot: two linear constraints on the coefficients.
	ends := [2][]float64{}
	for _, b := range free {
		ends[0] = append(ends[0], b[0].curvature(0))
		ends[1] = append(ends[1], b[last].curvature(high-places[last]))
	}

	// Rotate the basis by Qᵀ of the constraints' QR decomposition. All but the first two functions then satisfy them.
	householderVectors(ends[0], ends[1])
	for interval := range places[:len(places)-1] {
		for power := range 4 {
			values := make([]float64, len(free))
			for i := range free {
				values[i] = free[i][interval][power]
			}
			applyHouseholder(ends[0], 0, values)
			applyHouseholder(ends[1], 1, values)
			for i := range free {
				free[i][interval][power] = values[i]
			}
		}
	}
	s.Columns = free[2:]
	return s
}

// bSpline returns a derivative at x, from the right, of the B-spline of an order that begins at knot i. It uses the Cox–de Boor
// recursion.
func bSpline(knots []float64, i, order, derivative int, x float64) float64 {
	if order == 1 {
		if knots[i] <= x && x < knots[i+1] {
			return 1
		}
		return 0
	}

	sum := 0.0
	if width := knots[i+order-1] - knots[i]; width > 0 {
		if derivative > 0 {
			sum += float64(order-1) * bSpline(knots, i, order-1, derivative-1, x) / width
		} else {
			sum += (x - knots[i]) * bSpline(knots, i, order-1, 0, x) / width
		}
	}

	if width := knots[i+order] - knots[i+1]; width > 0 {
		if derivative > 0 {
			sum -= float64(order-1) * bSpline(knots, i+1, order-1, derivative-1, x) / width
		} else {
			sum += (knots[i+order] - x) * bSpline(knots, i+1, order-1, 0, x) / width
		}
	}
	return sum
}

// householderVectors computes the Householder reflections of the two boundary constraints, whose null space are the natural splines.
// Signs and scales follow R's qr, so that the coefficients equal R's.
func householderVectors(first, second []float64) {
	for from, column := range [][]float64{first, second} {
		length := 0.0
		for _, x := range column[from:] {
			length += x * x
		}
		if length = math.Sqrt(length); column[from] < -1e-12*length { // what rounding leaves of a zero has no sign
			length = -length
		}
		for i := range column[from:] {
			column[from+i] /= length
		}
		column[from]++
		if from == 0 {
			applyHouseholder(column, 0, second)
		}
	}
}

// applyHouseholder applies a Householder reflection to the values from an index on.
func applyHouseholder(column []float64, from int, values []float64) {
	along := 0.0
	for i, x := range column[from:] {
		along += x * values[from+i]
	}
	along /= column[from]
	for i, x := range column[from:] {
		values[from+i] -= along * x
	}
}

// Piece returns the polynomial of one basis function at x, and the value from which it counts. Beyond the ends it is linear.
func (s Basis) Piece(column int, x float64) (p Polynomial, origin float64) {
	pieces := s.Columns[column]
	last := len(s.places) - 2
	switch end := s.places[last+1]; {
	case x < s.places[0]:
		return Polynomial{pieces[0][0], pieces[0][1]}, s.places[0]
	case x >= end:
		width := end - s.places[last]
		return Polynomial{pieces[last].at(width), pieces[last].slope(width)}, end
	}

	i := 0
	for x >= s.places[i+1] {
		i++
	}
	return pieces[i], s.places[i]
}

// Value evaluates one basis function.
func (s Basis) Value(column int, x float64) float64 {
	p, origin := s.Piece(column, x)
	return p.at(x - origin)
}

// Bound returns a bound on the absolute value of every column from low to high. Between the boundary knots it is 1. Beyond them a
// column is linear, and changes by at most 6 over the width of the outermost interval. The bits are the same at all hospitals.
func (s Basis) Bound(low, high float64) float64 {
	last := len(s.places) - 1
	before := max(0, s.places[0]-low) / (s.places[1] - s.places[0])
	behind := max(0, high-s.places[last]) / (s.places[last] - s.places[last-1])
	// float64(…) keeps the product from being fused with the addition.
	return 1 + float64(6*max(before, behind))
}
