package paillier_test

import (
	"math/big"
	"math/rand/v2"
	"slices"
	"testing"

	"consilium/paillier"
)

func TestDecrypt(t *testing.T) {
	random := rand.NewChaCha8([32]byte{1})
	key := must(paillier.GenerateKey(random, 512, paillier.InsecureTestBits))
	other := must(paillier.GenerateKey(random, 512, paillier.InsecureTestBits))

	p, q := key.Factors()
	messages := []*big.Int{big.NewInt(0), big.NewInt(1), p, q, new(big.Int).Sub(key.Public().N(), big.NewInt(1))}
	fresh := must(key.Public().Encrypt(random, messages))
	constant := must(key.Public().Constants(messages))
	for _, c := range []*paillier.Ciphertexts{fresh, constant} {
		if got := must(key.Decrypt(c)); !slices.EqualFunc(got, messages, func(a, b *big.Int) bool { return a.Cmp(b) == 0 }) {
			t.Errorf("got %v, want %v", got, messages)
		}
	}

	if _, err := other.Decrypt(fresh); err == nil {
		t.Error("another key decrypts")
	}
}
