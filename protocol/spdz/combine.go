package spdz

import "math"

// combination is a public matrix that is applied to the coefficients of a fit before they are revealed. Each row is divided by its
// L1 norm, so that the results have the same bound as the coefficients.
type combination struct {
	values []float64 // row-major
	scales []float64 // the L1 norms of the rows
}

// combinationBits is the precision of the matrix, as far as the field allows.
const combinationBits = 24

// newCombination normalises the rows of a matrix, none of which may be zero.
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

// apply returns the product of the matrix and s. The matrix gets as many fractional bits as fit beside those of s.
func (c combination) apply(e *Engine, s *Secret) *Product {
	size := len(c.scales)
	// The rows have an L1 norm of 1, so the product is bounded like s, plus 1 % for their rounding. Its integer part takes Ilogb + 1
	// bits, and two more are spare.
	bits := min(combinationBits, e.magnitude-s.Bits-math.Ilogb(s.Reach)-3)

	return e.MatMul(e.Constant(size, size, bits, c.values), s).bounded(1.01 * s.Reach)
}

// applyCombination returns the combined coefficients C·T·w, the matrix C·T, and H⁻¹·(C·T)ᵀ, from which the variances follow. C is the
// combination, T the standardising matrix, w the fitted weights and H their Hessian. scaled is H⁻¹·Tᵀ.
func (f *fitting) applyCombination(c combination, coefficients, scaled *Secret) (estimates, transform, half *Secret, err error) {
	// C·T enters two later products: the variances, and H⁻¹·(C·T)ᵀ. It keeps up to six more fractional bits than T, as far as the
	// wider of the two leaves room.
	variance := scaleBits + finalBits + math.Ilogb(float64(f.transform.Cols)*f.transform.Reach*scaled.Reach)
	product := scaleBits + f.inverse.Bits + math.Ilogb(scaled.Reach)
	spare := max(0, min(6, f.magnitude-max(variance, product)-3))

	list, err := f.Reduce(c.apply(f.Engine, coefficients).Keep(coefficients.Bits), c.apply(f.Engine, f.transform).Keep(scaleBits+spare))
	if err != nil {
		return nil, nil, nil, err
	}

	half, err = f.reduceOne(f.MatMul(f.inverse, f.Transpose(list[1])).Keep(finalBits))
	return list[0], list[1], half, err
}

// rescale undoes the normalisation of the rows. revealed lists the rows that fit holds; nil means all.
func (c combination) rescale(fit *Fit, revealed []int) {
	if revealed == nil {
		revealed = upTo(len(c.scales))
	}

	for i, row := range revealed {
		fit.Estimates[i] *= c.scales[row]
		fit.Variances[i] *= c.scales[row] * c.scales[row]
	}
}
