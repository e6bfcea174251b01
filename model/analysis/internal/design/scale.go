package design

import (
	"cmp"
	"math"
)

// Span is the range that the dictionary allows: middle ± half.
type Span struct{ Middle, Half float64 }

// SpanOf returns the span from low to high. An empty range gets the half-width 1.
func SpanOf(low, high float64) Span {
	return Span{(low + high) / 2, cmp.Or((high-low)/2, 1)}
}

// Scale is the observed centre and spread of a column. Fits standardise by it, because the range in the dictionary can be a million
// times as wide.
type Scale struct{ Center, Spread float64 }

// Standardise centres and scales a value.
func (s Scale) Standardise(x float64) float64 { return (x - s.Center) / s.Spread }

// Moments returns the sums from which scales follow. For each column these are the values, and their distances from their mean
// in this hospital, both with the range as −1…1.
func Moments(spans []Span, x [][]float64) []float64 {
	sums := make([]float64, 2*len(spans))
	for j, s := range spans {
		for i := range x {
			sums[2*j] += (x[i][j] - s.Middle) / s.Half
		}
		mean := sums[2*j]/float64(len(x))*s.Half + s.Middle
		for i := range x {
			sums[2*j+1] += math.Abs(x[i][j]-mean) / s.Half
		}
	}

	return sums
}

// Scales returns each column's mean and mean absolute deviation from the summed [Moments] of n patients. A column that is constant
// within each hospital takes half its range as its spread.
func Scales(spans []Span, sums []float64, n float64) []Scale {
	found := make([]Scale, len(spans))
	for j, s := range spans {
		found[j] = Scale{s.Middle + s.Half*sums[2*j]/n, s.Half}
		// Below 10⁻¹³ of the range, a deviation is rounding error.
		if spread := sums[2*j+1] / n; spread > 1e-13 {
			found[j].Spread = s.Half * spread
		}
	}
	return found
}

// Position returns where a value is in its range, from −1 to 1.
func (s Span) Position(x float64) float64 { return min(1, max(-1, (x-s.Middle)/s.Half)) }

// AsColumn returns values as a matrix of one column.
func AsColumn(values []float64) [][]float64 {
	rows := make([][]float64, len(values))
	for i := range values {
		rows[i] = values[i : i+1]
	}
	return rows
}
