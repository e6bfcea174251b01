package spdz

import "math"

// combination is a public matrix that is applied to the coefficients of a fit before they open. Each row is divided by the sum
// of its absolute values, so that the results need no more room than the coefficients do.
type combination struct {
	values []float64 // row by row
	scales []float64 // by which the rows were divided
}

// combinationBits is the precision of such a matrix where the field has room for it.
const combinationBits = 24

func newCombination(rows [][]float64) combination {
	var c combination
	for _, row := range rows {
		scale := 0.0
		for _, v := range row {
			scale += math.Abs(v)
		}

		c.scales = append(c.scales, scale)
		for _, v := range row {
			c.values = append(c.values, v/scale)
		}
	}

	return c
}

// times multiplies a secret by the matrix from the left.
func (c combination) times(e *Engine, s *Secret) *Product {
	size := len(c.scales)
	bits := min(combinationBits, e.magnitude-s.Bits-math.Ilogb(s.Reach)-3)

	return e.MatMul(e.Constant(size, size, bits, c.values), s).bounded(1.01 * s.Reach)
}

// combined returns the combinations of the coefficients, the matrix that leads from the weights to them, and the product of the
// inverse Hessian and that matrix's transpose. scaled is the last one for the plain coefficients, and shows how much room is left.
func (f *fitting) combined(c combination, coefficients, scaled *Secret) (estimates, back, half *Secret, err error) {
	variance := scaleBits + finalBits + math.Ilogb(float64(f.back.Cols)*f.back.Reach*scaled.Reach)
	product := scaleBits + f.inverse.Bits + math.Ilogb(scaled.Reach)
	spare := max(0, min(6, f.magnitude-max(variance, product)-3))

	list, err := f.Reduce(c.times(f.Engine, coefficients).Keep(coefficients.Bits), c.times(f.Engine, f.back).Keep(scaleBits+spare))
	if err != nil {
		return nil, nil, nil, err
	}

	half, err = f.one(f.MatMul(f.inverse, f.Transpose(list[1])).Keep(finalBits))
	return list[0], list[1], half, err
}

// rescale undoes the division of the rows. told lists those that opened; nil means all.
func (c combination) rescale(fit *Fit, told []int) {
	if told == nil {
		told = upTo(len(c.scales))
	}

	for i, row := range told {
		fit.Estimates[i] *= c.scales[row]
		fit.Variances[i] *= c.scales[row] * c.scales[row]
	}
}
