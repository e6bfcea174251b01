package lowrank

import (
	"crypto/sha3"
	"fmt"
	"math"
)

// dependent is the fraction of a matrix's norm below which the remainder of a column is taken for rounding error.
const dependent = 1e-5

// Bases orthonormalises the sums of a step, which are zero before the first one. The last column of each basis is replaced by random
// signs: a direction that is orthogonal to both bases would otherwise never be sent, and its error memory would grow without bound.
// seed is public, and differs from step to step.
func (s Shape) Bases(sums Pair, seed string) Pair {
	bases := make(Pair, s.Length())
	p, q := s.split(bases)
	a, b := s.split(sums)

	orthonormalise(p, a, s.Rows, seed+" left")
	orthonormalise(q, b, s.Columns, seed+" right")
	return bases
}

// orthonormalise applies the Gram–Schmidt process to columns of a length. It draws the last one, and any that depends on those
// before it.
func orthonormalise(dst, columns []float32, length int, seed string) {
	basis := make([]float64, len(columns))
	norm := math.Sqrt(dot(columns, columns))
	for i, x := range columns {
		basis[i] = float64(x)
	}

	for at := 0; at < len(basis); at += length {
		earlier := basis[:at]
		column := basis[at : at+length]
		// The last column never counts as independent, so it is always drawn: see Bases.
		independent := at+length < len(basis) && normaliseAgainst(column, earlier, norm)
		for attempt := 0; !independent; attempt++ {
			drawSigns(column, fmt.Sprintf("%s %d %d %d", seed, length, at/length, attempt))
			independent = normaliseAgainst(column, earlier, math.Sqrt(float64(length)))
		}
	}

	for i, x := range basis {
		dst[i] = float32(x)
	}
}

// normaliseAgainst makes a column orthogonal to earlier ones and gives it length 1, unless its remainder is negligible beside norm. It
// subtracts twice, which suffices for orthogonality to working precision (Giraud et al., 2005).
func normaliseAgainst(column, earlier []float64, norm float64) bool {
	for range 2 {
		for at := 0; at < len(earlier); at += len(column) {
			other := earlier[at:][:len(column)]
			overlap := dot(column, other)
			for i, x := range other {
				column[i] -= float64(overlap * x) // the conversion forbids a fused multiply-add, as in dot
			}
		}
	}

	remainder := math.Sqrt(dot(column, column))
	if !(remainder > dependent*norm) {
		return false
	}
	for i := range column {
		column[i] /= remainder
	}
	return true
}

// drawSigns fills a column with ±1, pseudorandomly from the seed.
func drawSigns(column []float64, seed string) {
	bits := sha3.SumSHAKE256([]byte(seed), (len(column)+7)/8)
	for i := range column {
		column[i] = float64(1 - 2*int(bits[i/8]>>(i%8)&1))
	}
}
