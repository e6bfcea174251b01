package paillier

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/big"

	"filippo.io/bigmod"

	"consilium/internal/base/cores"
)

// PrivateKey holds the factors of N, which decrypt every ciphertext. Deal turns it into shares of a threshold key. It is never
// printed.
type PrivateKey struct {
	public *PublicKey
	p      *big.Int
	q      *big.Int
	n      *bigmod.Modulus
}

// GenerateKey generates a key from two primes of bits/2 bits. Both are 3 mod 4 and have their two top bits set, so that N has
// exactly bits bits. bits must be a multiple of 128 and at least minBits, which should be MinBits or InsecureTestBits.
//
// It reads bits/16 bytes per candidate until it has found both primes, so the same random bytes give the same key.
func GenerateKey(random io.Reader, bits, minBits int) (*PrivateKey, error) {
	if err := checkBits(bits, minBits); err != nil {
		return nil, fmt.Errorf("generate key: %w", err)
	}
	if bits%128 != 0 {
		return nil, fmt.Errorf("generate key: N of %d bits is not a multiple of 128 bits", bits)
	}

	for {
		p, err := blumPrime(random, bits/2)
		if err != nil {
			return nil, fmt.Errorf("generate key: %w", err)
		}
		q, err := blumPrime(random, bits/2)
		if err != nil {
			return nil, fmt.Errorf("generate key: %w", err)
		}
		if checkFactors(p, q) == nil {
			return newPrivateKey(p, q), nil
		}
	}
}

// blumPrime finds a prime ≡ 3 mod 4 of the given length. A composite passes with probability below 4⁻³² (Rabin 1980; far less for
// random candidates), and ProbablyPrime adds a Lucas test.
func blumPrime(random io.Reader, bits int) (*big.Int, error) {
	for {
		candidate, err := read(random, bits/8)
		if err != nil {
			return nil, err
		}
		// The two top bits give the product its full length, and the two low bits make the candidate 3 mod 4.
		candidate[0] |= 0xc0
		candidate[len(candidate)-1] |= 3
		if p := new(big.Int).SetBytes(candidate); p.ProbablyPrime(32) {
			return p, nil
		}
	}
}

// NewPrivateKey returns the key for two distinct primes of equal length. Both must be 3 mod 4, and their product must have at least
// minBits bits.
func NewPrivateKey(p, q *big.Int, minBits int) (*PrivateKey, error) {
	if err := checkBits(new(big.Int).Mul(p, q).BitLen(), minBits); err != nil {
		return nil, fmt.Errorf("open private key: %w", err)
	}
	for _, f := range []*big.Int{p, q} {
		if f.Sign() <= 0 || f.Bit(0) != 1 || f.Bit(1) != 1 || !f.ProbablyPrime(32) {
			return nil, errors.New("open private key: a factor is not a prime that is 3 mod 4")
		}
	}
	if err := checkFactors(p, q); err != nil {
		return nil, fmt.Errorf("open private key: %w", err)
	}
	return newPrivateKey(p, q), nil
}

// checkFactors rejects factors so close that Fermat's method finds them (FIPS 186-5, A.1.1: |p−q| > 2^(|p|−100)). Equal lengths
// also ensure gcd(N, φ(N)) = 1, which decryption needs.
func checkFactors(p, q *big.Int) error {
	switch {
	case p.BitLen() != q.BitLen():
		return errors.New("the factors are of different lengths")
	case new(big.Int).Sub(p, q).BitLen() <= p.BitLen()-100:
		return errors.New("the factors are too close to each other")
	}
	return nil
}

// newPrivateKey checks nothing. It works for any two odd primes with gcd(N, φ(N)) = 1.
func newPrivateKey(p, q *big.Int) *PrivateKey {
	n := new(big.Int).Mul(p, q)
	return &PrivateKey{
		public: newPublicKey(n),
		p:      p,
		q:      q,
		n:      modulusOf(n),
	}
}

// Public returns a copy of the key's public part.
func (k *PrivateKey) Public() *PublicKey {
	if k.public == nil {
		return nil
	}
	return k.public.clone()
}

// Factors returns p and q, the only secrets of the key.
func (k *PrivateKey) Factors() (p, q *big.Int) {
	return new(big.Int).Set(k.p), new(big.Int).Set(k.q)
}

// Decrypt returns the plaintexts of c, each in [0, N): L(c^φ mod N²)·φ⁻¹ mod N, with L(u) = (u−1)/N (Paillier 1999, section 4).
//
// It is constant-time for keys and messages of one size, up to the conversion to big.Int. It is portable and slow; a federation
// decrypts with [ThresholdKey.PartialDecrypt], which uses the fast kernels.
func (k *PrivateKey) Decrypt(c *Ciphertexts) (messages []*big.Int, err error) {
	if !k.public.Equal(c.key) {
		return nil, errors.New("decrypt: the ciphertexts are under another key")
	}

	n := k.public.n
	unit := []byte{1}
	square := modulusOf(new(big.Int).Mul(n, n))

	// φ = (p−1)(q−1) is below N. By Euler's theorem its inverse is φ^(φ−1), which needs no variable-time gcd.
	minusOne := func(x *big.Int) *bigmod.Nat { return natOf(x.Bytes(), k.n).Sub(natOf(unit, k.n), k.n) }
	phi := minusOne(k.p).Mul(minusOne(k.q), k.n)
	exponent := phi.Bytes(k.n)
	inverse := bigmod.NewNat().Exp(phi, natOf(exponent, k.n).Sub(natOf(unit, k.n), k.n).Bytes(k.n), k.n)

	// The exact division by N is a multiplication modulo N+2, where N ≡ −2 has the inverse (N+1)/2.
	wider := modulusOf(new(big.Int).Add(n, big.NewInt(2)))
	overN := natOf(new(big.Int).Rsh(new(big.Int).Add(n, one), 1).Bytes(), wider)

	ciphertexts := c.key.modulus.ints(c.values)
	messages = make([]*big.Int, len(ciphertexts))
	cores.Each(len(ciphertexts), func(i int) {
		u := bigmod.NewNat().Exp(natOf(ciphertexts[i].Bytes(), square), exponent, square).Sub(natOf(unit, square), square)
		l := bigmod.NewNat().Mod(u, wider).Mul(overN, wider)
		m := bigmod.NewNat().Mod(l, k.n).Mul(inverse, k.n)
		messages[i] = new(big.Int).SetBytes(m.Bytes(k.n))
	})
	return messages, nil
}

const redacted = "paillier: a secret, not printed"

// Format hides the key from every verb of fmt.
func (PrivateKey) Format(f fmt.State, _ rune) { fmt.Fprint(f, redacted) }

// LogValue hides the key from slog.
func (PrivateKey) LogValue() slog.Value { return slog.StringValue(redacted) }
