package screening

import (
	"math"
	"slices"

	"gonum.org/v1/gonum/floats"
)

// basis is an orthonormal basis of centred columns, built by modified Gram–Schmidt.
type basis []residual

// residual is a column less a linear combination of earlier ones.
type residual struct {
	input  pooledInput
	values []float64
	total  float64   // the column's own sum of squares
	terms  []float64 // the signed length of each column's term in the combination, its own last
}

// project overwrites a centred column of an input with what the basis leaves of it.
func (b basis) project(in pooledInput, column []float64) residual {
	r := residual{input: in, values: column, total: floats.Dot(column, column), terms: make([]float64, len(b)+1)}
	r.terms[len(b)] = math.Sqrt(r.total)

	for _, v := range b {
		along := floats.Dot(column, v.values)
		floats.AddScaled(column, -along, v.values)
		floats.AddScaled(r.terms[:len(v.terms)], -along, v.terms)
	}
	return r
}

// isNegligible reports whether the residual is next to nothing beside a sum of squares.
func (r residual) isNegligible(total float64) bool {
	return floats.Dot(r.values, r.values) < (1-maxExplained)*total
}

// explains reports whether next to nothing remains of a column, or of a flag in its relation. A flag that stands for many small levels can
// be nearly determined by them although none of them is by the rest.
func (b basis) explains(r residual) bool {
	largest := r.total
	for i, v := range b {
		if v.input.isFlag() {
			largest = max(largest, r.terms[i]*r.terms[i])
		}
	}
	return r.isNegligible(largest)
}

// restsOnOneRow reports whether a number is explained only because one row has most of its variance, as two enzymes seem related after one
// patient's shock liver. It tests the relation again without that row. Clipping or ranks would also hide a true total.
func (b basis) restsOnOneRow(r residual) bool {
	values := centre(slices.Clone(r.input.values))
	row := floats.MaxIdx(values)
	if lowest := floats.MinIdx(values); -values[lowest] > values[row] {
		row = lowest
	}
	if 2*values[row]*values[row] < r.total {
		return false
	}

	others := slices.Clone(r.input.values)
	others[row] = math.NaN()
	centre(others)
	total := floats.Dot(others, others)

	// Deleting a row with the residual e and the leverage h lowers the residual sum of squares by e²/(1 − h).
	leverage := 1 / float64(len(values))
	for _, v := range b {
		leverage += v.values[row] * v.values[row]
	}
	remainder := floats.Dot(r.values, r.values)
	if 1-leverage > 1e-12 { // else the row is fitted exactly, and e is a rounding error
		remainder -= r.values[row] * r.values[row] / (1 - leverage)
	}

	const roundingError = 1e-24 // as a share of a sum of squares
	return remainder > (1-maxExplained)*total+roundingError*r.total
}

// explainers returns the other inputs that have a part in the relation of an explained column.
func (b basis) explainers(r residual) (names []string) {
	for i, v := range b {
		if v.input.Name != r.input.Name && r.terms[i]*r.terms[i] >= (1-maxExplained)*r.total {
			names = append(names, v.input.Name)
		}
	}
	return names
}

// add normalises the residual of a column that is not explained, and appends it. A constant column adds nothing.
func (b *basis) add(r residual) {
	if r.total == 0 {
		return
	}

	scale := 1 / math.Sqrt(floats.Dot(r.values, r.values))
	floats.Scale(scale, r.values)
	floats.Scale(scale, r.terms)
	*b = append(*b, r)
}
