package keygen

import (
	"math/big"
	"testing"
)

func TestFasterFormsMatchMathBig(t *testing.T) {
	s := newStream("public")
	for i := range 96 {
		length := []int{8, 64, 72, 128, 136, 256, 1024, 3072}[i%8]
		n := s.integer(length)
		n.SetBit(n, 0, 1)
		factor := new(big.Int).Set(n)
		if i%3 == 0 {
			n.Mul(n, big.NewInt(65537))
		}
		for _, x := range []*big.Int{new(big.Int), one, n, factor, new(big.Int).Sub(n, one), new(big.Int).Lsh(one, uint(7*i)),
			s.below(n), s.below(n), s.integer(1024 * i)} {
			if got, want := jacobi(x, n), big.Jacobi(x, n); got != want {
				t.Fatalf("(%x/%x) is %d, want %d", x, n, got, want)
			}
			if want := new(big.Int).Mod(x, n); longMod(x, n).Cmp(want) != 0 {
				t.Fatalf("%x mod %x is not %x", x, n, want)
			}
		}
	}
}

func TestAnyPrimePair(t *testing.T) {
	prime, composite, pseudoprime := big.NewInt(1<<61-1), big.NewInt(1<<61+1), big.NewInt(1<<32+1)
	others := [][2]*big.Int{{prime, composite}, {composite, prime}, {prime, pseudoprime}, {pseudoprime, prime}, {composite, composite}}
	for i := range len(others) + 1 {
		if anyPrimePair(others[:i]) || !anyPrimePair(append(others[:i:i], [2]*big.Int{prime, prime})) {
			t.Errorf("wrong after %d other pairs", i)
		}
	}
}
