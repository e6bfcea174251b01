package paillier

import (
	"fmt"
	"io"
	"math/big"
	"math/bits"

	"filippo.io/bigmod"
)

// Deal shares a private key among n holders as a trusted dealer, so that any k of them can decrypt. The dealer knows the factors
// and all shares, and can decrypt everything under the key; package protocol/keygen needs no such trust. The dealer should erase
// the private key and each delivered share, although Go cannot guarantee that no copy remains in memory.
//
// The shares are points of f(x) = n!·β·φ(N) + a_1·x + … + a_(k−1)·x^(k−1) over the integers. β is uniform in [1, N), so the public
// θ = f(0) mod N reveals nothing about φ(N). The secret is a multiple of n! because a share f(i) reveals f(0) mod i. The a_j are
// uniform below 2^(|f(0)|+128)·n!², so any k−1 shares are within statistical distance 2⁻¹²⁸ of those for another φ(N).
//
// Deal reads |N|/8+16 bytes from random for β, and then the a_j in order.
func Deal(random io.Reader, key *PrivateKey, n, k int) (*ThresholdKey, []*KeyShare, error) {
	if err := checkThreshold(n, k); err != nil {
		return nil, nil, fmt.Errorf("deal key: %w", err)
	}

	public := key.public
	z := newIntegers(dealtShareBits(public, n, k) + 1)
	coefficients := make([]*bigmod.Nat, k)
	var err error
	if coefficients[0], err = drawSecret(random, key, z, n); err != nil {
		return nil, nil, fmt.Errorf("deal key: %w", err)
	}
	for j := 1; j < k; j++ {
		a, err := read(random, coefficientBits(public, n)/8)
		if err != nil {
			return nil, nil, fmt.Errorf("deal key: %w", err)
		}
		coefficients[j] = z.from(a)
	}

	// θ = f(0) mod N is public. Combine divides by it.
	theta := new(big.Int).SetBytes(reduced(z.bytes(coefficients[0]), key.n).Bytes(key.n))
	t, shares := dealPolynomial(public, z, coefficients, theta, n, dealtShareBits(public, n, k))
	return t, shares, nil
}

// dealPolynomial returns the shares f(1), …, f(n), of shareBits bits each, and the threshold key with their verification values.
func dealPolynomial(key *PublicKey, z *integers, coefficients []*bigmod.Nat, theta *big.Int, n, shareBits int) (*ThresholdKey,
	[]*KeyShare) {
	k := len(coefficients)
	shares := make([]*KeyShare, n)
	exponents := make([][]byte, n)
	for i := range shares {
		x := z.fromBig(big.NewInt(int64(i + 1)))
		value := coefficients[k-1]
		for j := k - 2; j >= 0; j-- { // Horner
			value = z.mulAdd(value, x, coefficients[j])
		}
		encoded := z.bytes(value)
		shares[i] = &KeyShare{holder: i + 1, value: encoded[len(encoded)-shareBits/8:]}
		// Holder i's verification value is V^(n!·f(i)), against which its partial decryptions are proved.
		exponents[i] = mulSmall(shares[i].value, factorial(n))
	}

	m := key.modulus
	bases := m.fromInts()
	for range n {
		bases = m.join(bases, verificationBase(key))
	}
	verification := m.declassify(m.exp(m.asSecret(bases), exponents))

	t := newThresholdKey(key, n, k, shareBits, theta, verification)
	for _, s := range shares {
		s.key = t.digest
	}
	return t, shares
}

// drawSecret returns n!·β·φ(N).
func drawSecret(random io.Reader, key *PrivateKey, z *integers, n int) (*bigmod.Nat, error) {
	// The 16 extra bytes make the bias of the reduction modulo N negligible.
	wide, err := read(random, key.public.size+16)
	if err != nil {
		return nil, err
	}
	beta := reduced(wide, key.n)
	if beta.IsZero() == 1 { // has probability about 2^−|N|, so the bias is negligible
		beta = natOf([]byte{1}, key.n)
	}

	zero := z.from(nil)
	phi := z.mulAdd(z.fromBig(new(big.Int).Sub(key.p, one)), z.fromBig(new(big.Int).Sub(key.q, one)), zero)
	secret := z.mulAdd(z.from(beta.Bytes(key.n)), phi, zero)
	return z.mulAdd(secret, z.fromBig(new(big.Int).SetUint64(factorial(n))), zero), nil
}

// coefficientBits returns the bit length of the a_j: 128 bits more than n!²·f(0), rounded up to whole bytes.
func coefficientBits(key *PublicKey, n int) int {
	secret := 2*key.Bits() + bits.Len64(factorial(n))
	return 8 * bytesFor(secret+hidingBits+2*bits.Len64(factorial(n)))
}

// dealtShareBits bounds the bit length of f(i) ≤ 2^coefficientBits·(1+n+…+n^(k−1)), rounded up to whole bytes.
func dealtShareBits(key *PublicKey, n, k int) int {
	return 8 * bytesFor(coefficientBits(key, n)+1+(k-1)*bits.Len(uint(n)))
}
