package kernel

import (
	"math/big"
	"slices"
	"testing"

	"consilium/internal/test/require"
)

func TestPowersModN(t *testing.T) {
	onEveryKernel(t, func(t *testing.T, kernel string) {
		t.Setenv("CONSILIUM_KERNEL", kernel)
		s := &stream{seed: "powers modulo N"}

		for _, n := range slices.Concat(moduli(16), moduli(514), moduli(2048), moduli(3072)) {
			check := func(exponent []byte, bases ...*big.Int) {
				powers, err := PowersModN(n, bases, exponent)
				require.NoError(t, err)
				for i, base := range bases {
					if want := new(big.Int).Exp(base, new(big.Int).SetBytes(exponent), n); powers[i].Cmp(want) != 0 {
						t.Fatalf("%x^%x mod %x is %x, want %x", base, exponent, n, powers[i], want)
					}
				}
			}

			for _, exponent := range [][]byte{nil, {0, 0}, {1}, s.bytes(3)} {
				check(exponent, edges(n)...)
			}
			check(s.bytes(129), s.below(n))
			check(s.bytes(256), s.below(n), s.below(n))
		}
	})
}
