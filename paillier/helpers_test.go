package paillier

import (
	"bytes"
	"crypto/rand"
	"crypto/sha3"
	"io"
	"math/big"
	"testing"

	"consilium/internal/test/require"
)

// zeros is the worst random source.
type zeros struct{}

func (zeros) Read(p []byte) (int, error) { clear(p); return len(p), nil }

func byteReader(b []byte) io.Reader { return bytes.NewReader(b) }

// seeded returns a stream of bytes that is the same in every run.
func seeded(what string) io.Reader {
	shake := sha3.NewSHAKE256()
	_, _ = shake.Write([]byte(what))
	return shake
}

// testPrivateKey makes a key of 512 bits, the same one in every run.
func testPrivateKey(t testing.TB) *PrivateKey {
	t.Helper()
	key, err := GenerateKey(seeded("test key"), InsecureTestBits, InsecureTestBits)
	require.NoError(t, err)
	return key
}

func testDeal(t testing.TB, n, k int) (*ThresholdKey, []*KeyShare) {
	t.Helper()
	key, shares, err := Deal(seeded("deal"), testPrivateKey(t), n, k)
	require.NoError(t, err)
	return key, shares
}

func testEncryptor(t testing.TB, key *PublicKey) *Encryptor {
	t.Helper()
	e, err := NewEncryptor(key, []byte("round 1"), DefaultExponentBits(key))
	require.NoError(t, err)
	return e
}

func encrypt(t testing.TB, e *Encryptor, messages ...int64) (*Ciphertexts, *Witness) {
	t.Helper()
	c, w, err := e.Encrypt(rand.Reader, bigs(messages...))
	require.NoError(t, err)
	return c, w
}

func bigs(values ...int64) []*big.Int {
	out := make([]*big.Int, len(values))
	for i, v := range values {
		out[i] = big.NewInt(v)
	}
	return out
}

func sameInts(a, b []*big.Int) bool {
	for i := range a {
		if len(a) != len(b) || a[i].Cmp(b[i]) != 0 {
			return false
		}
	}
	return len(a) == len(b)
}

// subsets returns all sets of k of 0…n−1.
func subsets(n, k int) [][]int {
	var out [][]int
	for mask := range 1 << n {
		var members []int
		for i := range n {
			if mask>>i&1 == 1 {
				members = append(members, i)
			}
		}
		if len(members) == k {
			out = append(out, members)
		}
	}
	return out
}

func choose[T any](all []T, members []int) []T {
	out := make([]T, len(members))
	for i, m := range members {
		out[i] = all[m]
	}
	return out
}

func (c *Ciphertexts) ints() []*big.Int { return c.key.modulus.ints(c.values) }

func (p *Partials) ints() []*big.Int { return p.key.modulus.ints(p.values) }

// ciphertextsOf makes ciphertexts of any numbers.
func ciphertextsOf(key *PublicKey, values ...*big.Int) *Ciphertexts {
	return &Ciphertexts{key: key, values: key.modulus.fromInts(values...)}
}

func (k *PublicKey) times(a, b *big.Int) *big.Int {
	product := new(big.Int).Mul(a, b)
	return product.Mod(product, k.modulus.square)
}

// MulSmallVarTime returns encryptions of w times what c encrypts, as an attacker would.
func (c *Ciphertexts) MulSmallVarTime(w uint64) (*Ciphertexts, error) {
	return &Ciphertexts{key: c.key, values: c.key.modulus.expVarTime(c.values, new(big.Int).SetUint64(w))}, nil
}

// Rerandomise returns other, fresh-looking encryptions of the same messages.
func (e *Encryptor) Rerandomise(random io.Reader, c *Ciphertexts) (*Ciphertexts, error) {
	exponents, err := e.drawExponents(random, c.Len())
	if err != nil {
		return nil, err
	}
	m := e.key.modulus
	return &Ciphertexts{key: c.key, values: m.declassify(m.mul(m.asSecret(c.values), e.table.exp(exponents)))}, nil
}
