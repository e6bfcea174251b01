package analysis

import (
	"cmp"
	"math"
)

// span is the range that the dictionary allows: middle ± half.
type span struct{ middle, half float64 }

func spanOf(low, high float64) span {
	return span{(low + high) / 2, cmp.Or((high-low)/2, 1)}
}

// scale is where values really are: around center, spread apart. A search works with these, because the dictionary's range can
// be a million times as wide.
type scale struct{ center, spread float64 }

func (s scale) standardise(x float64) float64 { return (x - s.center) / s.spread }

// moments returns the sums from which scales follow. For each column these are the values, and their distances from their mean
// in this hospital, both with the range as −1…1.
func moments(spans []span, x [][]float64) []float64 {
	sums := make([]float64, 2*len(spans))
	for j, s := range spans {
		for i := range x {
			sums[2*j] += (x[i][j] - s.middle) / s.half
		}
		mean := sums[2*j]/float64(len(x))*s.half + s.middle
		for i := range x {
			sums[2*j+1] += math.Abs(x[i][j]-mean) / s.half
		}
	}
	return sums
}

// scales takes the sums of so many patients. A column that is constant within each hospital keeps its range.
func scales(spans []span, sums []float64, n float64) []scale {
	found := make([]scale, len(spans))
	for j, s := range spans {
		found[j] = scale{s.middle + s.half*sums[2*j]/n, s.half}
		if spread := sums[2*j+1] / n; spread > 1e-13 {
			found[j].spread = s.half * spread
		}
	}
	return found
}
