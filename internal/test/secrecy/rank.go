package secrecy

import (
	"math/big"
	"slices"
	"testing"
)

// Independent fails the test if the coordinates of the samples satisfy an affine equation modulo the modulus. Each sample is, for
// example, the shares that a coalition holds of one secret. Without such an equation the shares span their whole space, so a linear
// sharing fits any secret. There must be several more samples than coordinates.
func Independent(t testing.TB, name string, modulus *big.Int, samples [][]*big.Int) {
	t.Helper()

	// The leading 1 turns an affine equation into a linear one.
	var rows [][]*big.Int
	for _, sample := range samples {
		row := []*big.Int{big.NewInt(1)}
		for _, x := range sample {
			row = append(row, new(big.Int).Mod(x, modulus))
		}
		rows = append(rows, row)
	}

	// Gaussian elimination. A pivot must be a unit, since the modulus need not be prime.
	inverse := new(big.Int)
	for column := range len(rows[0]) {
		at := slices.IndexFunc(rows, func(row []*big.Int) bool { return inverse.ModInverse(row[column], modulus) != nil })
		if at < 0 {
			t.Fatalf("%s: number %d of %d follows from those before it", name, column, len(samples[0]))
		}
		pivot := rows[at]
		rows = slices.Delete(rows, at, at+1)

		for _, row := range rows {
			factor := new(big.Int).Mul(row[column], inverse)
			for j, x := range row {
				x.Mod(x.Sub(x, new(big.Int).Mul(factor, pivot[j])), modulus)
			}
		}
	}
}
