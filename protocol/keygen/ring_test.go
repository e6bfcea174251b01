package keygen

import (
	"math/big"
	"testing"
)

func TestIntegerLagrangeCoefficientsMatchModularOnes(t *testing.T) {
	const maxPoint = 16
	m := newBigRing(128).m
	for count := 1; count <= maxPoint; count++ {
		for x := range maxPoint + 1 {
			for i, want := range lagrangeModulo(m, x, firstPoints(count)) {
				if got := big.NewInt(integerLagrange(i+1, count, x)); got.Mod(got, m).Cmp(want) != 0 {
					t.Fatalf("point %d of %d at %d: got %v, want %v", i+1, count, x, got, want)
				}
			}
		}
	}
}
