package paillier

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/big"
	"math/bits"
)

// MaxHolders limits the number of holders, because the exponents of partial decryptions and of their combination grow with n!.
const MaxHolders = 16

// ThresholdKey is the public part of a key that is shared among n holders, numbered 1…n. It encrypts, verifies partial decryptions,
// and combines any k of them. It is safe for concurrent use.
type ThresholdKey struct {
	*PublicKey
	holders      int
	threshold    int
	shareBits    int // bit length of a share f(i)
	theta        *big.Int
	base         batch // V = H(N)², one residue
	baseTable    *baseTable
	verification batch // v_i = V^(n!·f(i)), at index i−1
	digest       [digestSize]byte
}

// newThresholdKey assembles a key, and derives V and the digest.
func newThresholdKey(key *PublicKey, n, k, shareBits int, theta *big.Int, verification batch) *ThresholdKey {
	key = key.clone()
	key.pinned = key

	t := &ThresholdKey{
		PublicKey:    key,
		holders:      n,
		threshold:    k,
		shareBits:    shareBits,
		theta:        theta,
		base:         verificationBase(key),
		baseTable:    new(baseTable),
		verification: verification,
	}
	digest := newTranscript("threshold key", t.Encode())
	copy(t.digest[:], digest.expand(digestSize))
	return t
}

// clone returns a key that stays as it is when another is unmarshalled into k.
func (k *ThresholdKey) clone() *ThresholdKey { return new(*k) }

// verificationBase returns V = H(N)² mod N², a square that no party can choose.
func verificationBase(key *PublicKey) batch {
	// The hash is 16 bytes longer than N², which makes the bias of the reduction negligible.
	wide := newTranscript("verification base", key.nBytes()).expand(2*key.size + 16)
	v := new(big.Int).SetBytes(wide)
	v.Mul(v, v)
	return key.modulus.fromInts(v.Mod(v, key.modulus.square))
}

// Holders returns n.
func (k *ThresholdKey) Holders() int { return k.holders }

// Threshold returns k, the number of holders needed to decrypt. Fewer learn nothing.
func (k *ThresholdKey) Threshold() int { return k.threshold }

// Digest returns a hash of the whole key, which identifies it in a round's description.
func (k *ThresholdKey) Digest() [digestSize]byte { return k.digest }

func checkThreshold(n, k int) error {
	if n > MaxHolders || k < 2 || k > n {
		return fmt.Errorf("a threshold of %d among %d holders does not satisfy 2 ≤ k ≤ n ≤ %d", k, n, MaxHolders)
	}
	return nil
}

// factorial returns n!, which fits: 16! < 2⁴⁵.
func factorial(n int) uint64 {
	f := uint64(1)
	for i := 2; i <= n; i++ {
		f *= uint64(i)
	}
	return f
}

// exponentBits and proofNonceBits return the bit lengths of the secret exponent n!·f(i) and of the nonce that hides it.
func (k *ThresholdKey) exponentBits() int { return k.shareBits + bits.Len64(factorial(k.holders)) }
func (k *ThresholdKey) proofNonceBits() int {
	// The nonce is read as bytes.
	return 8 * bytesFor(k.exponentBits()+challengeBits+hidingBits)
}

// maxShareBits limits the length of shares in a decoded key. Deal's shares have dealtShareBits, and those of a jointly generated
// key up to 384 bits more.
func maxShareBits(key *PublicKey, n, k int) int { return dealtShareBits(key, n, k) + 384 }

// Encode returns the canonical encoding, big-endian: the public key, n, k (one byte each), the length of a share in bits (two
// bytes), θ (as long as N), and v_1…v_n (twice as long as N each).
func (k *ThresholdKey) Encode() []byte {
	out := append(k.PublicKey.Encode(), byte(k.holders), byte(k.threshold))
	out = binary.BigEndian.AppendUint16(out, uint16(k.shareBits))
	out = append(out, k.theta.FillBytes(make([]byte, k.size))...)
	return k.modulus.appendTo(out, k.verification, 0, k.holders)
}

// DecodeThresholdKey decodes the output of Encode, and checks N as NewPublicKey does. It cannot check that the shares decrypt; the
// holders verify that by a trial decryption.
func DecodeThresholdKey(data []byte, minBits int) (*ThresholdKey, error) {
	// The longest encoding: the length of N, then N and θ, a verification value of twice that size for each holder, and the four bytes
	// of n, k and the length of a share.
	if len(data) > 2+MaxBits/8*(2+2*MaxHolders)+4 {
		return nil, fmt.Errorf("open threshold key: the encoding is too long, at %d bytes", len(data))
	}
	key, rest, err := decodePublicKey(data, minBits)
	if err != nil {
		return nil, err
	}

	if len(rest) < 4 {
		return nil, errors.New("open threshold key: it is cut short")
	}
	n := int(rest[0])
	k := int(rest[1])
	shareBits := int(binary.BigEndian.Uint16(rest[2:]))
	rest = rest[4:]
	if err := checkThreshold(n, k); err != nil {
		return nil, fmt.Errorf("open threshold key: %w", err)
	}
	switch {
	case shareBits%8 != 0 || shareBits < key.Bits() || shareBits > maxShareBits(key, n, k):
		return nil, fmt.Errorf("open threshold key: shares of %d bits do not fit the modulus", shareBits)
	case len(rest) != key.size*(1+2*n):
		return nil, fmt.Errorf("open threshold key: %d bytes is the wrong length for %d holders", len(rest), n)
	}

	theta := new(big.Int).SetBytes(rest[:key.size])
	if theta.Cmp(key.n) >= 0 || new(big.Int).GCD(nil, nil, theta, key.n).Cmp(one) != 0 {
		return nil, errors.New("open threshold key: θ is not a unit mod N")
	}

	verification, err := key.modulus.decode(rest[key.size:])
	if err != nil {
		return nil, fmt.Errorf("open threshold key: %w", err)
	}
	return newThresholdKey(key, n, k, shareBits, theta, verification), nil
}
