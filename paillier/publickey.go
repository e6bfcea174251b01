package paillier

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/big"
)

// Lengths of N in bits.
const (
	DefaultBits = 3072 // about 128-bit security
	MinBits     = 2048 // about 112-bit security; the shortest outside tests
	MaxBits     = 8192

	// InsecureTestBits replaces MinBits in tests and simulations that need speed and protect nothing. With a shorter N the factors
	// would no longer be much longer than the 128-bit challenges.
	InsecureTestBits = 512

	// InsecureCeremonyBits replaces MinBits in tests that generate thousands of keys. Their factors are no longer than the
	// challenges.
	InsecureCeremonyBits = 256
)

// PublicKey is the modulus N. It is safe for concurrent use.
type PublicKey struct {
	n       *big.Int
	size    int // bytes of N
	modulus *modulus
	pinned  *PublicKey // the key's own address, if it is the field of a ThresholdKey; a copy is thus not pinned
}

// clone returns a key that stays as it is when another is unmarshalled into k. No value of this package shares a key's pointer with
// its caller.
func (k *PublicKey) clone() *PublicKey { return new(*k) }

// NewPublicKey returns the key for a modulus received from elsewhere, after sanity checks. The length of N must be a multiple of 64
// between minBits (MinBits, InsecureTestBits or InsecureCeremonyBits) and MaxBits. N must be 1 mod 4, and must not be prime, a
// square, or divisible by a number below 1000.
//
// These checks cannot show that N is a biprime (CVE-2023-33241). Accept only an N from the group's own ceremony or from a dealer
// whom it trusts.
func NewPublicKey(n *big.Int, minBits int) (*PublicKey, error) {
	if err := checkBits(n.BitLen(), minBits); err != nil {
		return nil, fmt.Errorf("open public key: %w", err)
	}

	switch {
	case n.Sign() <= 0 || n.Bit(0) != 1 || n.Bit(1) != 0:
		return nil, errors.New("open public key: N is not a product of two primes that are 3 mod 4")
	case n.ProbablyPrime(0):
		return nil, errors.New("open public key: N is prime")
	}

	if root := new(big.Int).Sqrt(n); root.Mul(root, root).Cmp(n) == 0 {
		return nil, errors.New("open public key: N is a square")
	}
	for f := int64(3); f < 1000; f += 2 {
		if new(big.Int).Mod(n, big.NewInt(f)).Sign() == 0 {
			return nil, fmt.Errorf("open public key: N is divisible by %d", f)
		}
	}
	return newPublicKey(n), nil
}

// newPublicKey checks nothing. It works for any odd N, including textbook examples.
func newPublicKey(n *big.Int) *PublicKey {
	n = new(big.Int).Set(n)
	return &PublicKey{n: n, size: bytesFor(n.BitLen()), modulus: newModulus(n)}
}

func checkBits(bits, minBits int) error {
	switch {
	case minBits < InsecureCeremonyBits:
		return fmt.Errorf("a minimum key length of %d bits is too low: pass paillier.MinBits (%d) as minBits", minBits, MinBits)
	case bits < minBits || bits > MaxBits:
		return fmt.Errorf("N of %d bits is out of range: it must have from %d to %d bits", bits, minBits, MaxBits)
	case bits%64 != 0:
		return fmt.Errorf("N of %d bits is not a multiple of 64 bits", bits)
	}
	return nil
}

// N returns a copy of the modulus.
func (k *PublicKey) N() *big.Int { return new(big.Int).Set(k.n) }

// Bits returns the length of N in bits.
func (k *PublicKey) Bits() int { return k.n.BitLen() }

// CiphertextSize returns the length of a ciphertext, and of a partial decryption, in bytes: twice that of N.
func (k *PublicKey) CiphertextSize() int { return 2 * k.size }

// Equal reports whether both keys have the same N. A nil or empty key equals none.
func (k *PublicKey) Equal(other *PublicKey) bool {
	return !k.isEmpty() && !other.isEmpty() && k.n.Cmp(other.n) == 0
}

func (k *PublicKey) isEmpty() bool { return k == nil || k.n == nil }

// Encode returns the canonical encoding: the length of N in bytes as two bytes, then N, all big-endian. [PublicKey.UnmarshalBinary]
// decodes it.
func (k *PublicKey) Encode() []byte {
	out := binary.BigEndian.AppendUint16(nil, uint16(k.size))
	return append(out, k.nBytes()...)
}

// decodePublicKey reads the output of Encode from the front of data, and checks N as NewPublicKey does.
func decodePublicKey(data []byte, minBits int) (*PublicKey, []byte, error) {
	if len(data) < 2 {
		return nil, nil, errors.New("open public key: it is cut short")
	}
	size := int(binary.BigEndian.Uint16(data))
	if size > MaxBits/8 || len(data) < 2+size {
		return nil, nil, fmt.Errorf("open public key: N claims %d bytes, which exceeds the limit or the %d bytes of the encoding", size,
			len(data))
	}

	n := new(big.Int).SetBytes(data[2 : 2+size])
	if n.BitLen() != 8*size { // keeps the encoding canonical
		return nil, nil, errors.New("open public key: N begins with zeros")
	}
	k, err := NewPublicKey(n, minBits)
	return k, data[2+size:], err
}

// Encrypt is textbook Paillier encryption, (1+m·N)·r^N with r uniform modulo N, of messages 0 ≤ m < N. It needs only Paillier's
// assumption. An Encryptor is seven times as fast, and can prove knowledge of the plaintexts.
//
// For each message in turn it reads ⌈|N|/8⌉+16 bytes from random. r is their value mod N, which is within 2⁻¹²⁸ of uniform.
func (k *PublicKey) Encrypt(random io.Reader, messages []*big.Int) (*Ciphertexts, error) {
	encoded, err := k.encodeMessages(messages)
	if err != nil {
		return nil, fmt.Errorf("encrypt: %w", err)
	}

	randomness := make([][]byte, len(messages))
	for i := range randomness {
		if randomness[i], err = read(random, k.size+16); err != nil {
			return nil, fmt.Errorf("encrypt: %w", err)
		}
	}
	return k.encryptWith(encoded, randomness), nil
}

// encryptWith returns (1+m·N)·r^N for encoded m and r < N². r^N mod N² depends only on r mod N.
func (k *PublicKey) encryptWith(messages, randomness [][]byte) *Ciphertexts {
	m := k.modulus
	powers := m.expPublicVarTime(m.secretFromBytes(randomness), k.n)
	return &Ciphertexts{key: k.clone(), values: m.declassify(m.mul(m.onePlus(messages), powers))}
}

// encodeMessages checks the range of messages, and encodes each in k.size bytes. Its time depends on how many of a message's
// highest words are zero or equal to those of N.
func (k *PublicKey) encodeMessages(messages []*big.Int) ([][]byte, error) {
	if k.isEmpty() {
		return nil, errEmptyKey
	}

	out := make([][]byte, len(messages))
	for i, m := range messages {
		if m.Sign() < 0 || m.Cmp(k.n) >= 0 {
			return nil, fmt.Errorf("message %d is not in [0, N); a Packing encodes negative numbers and floats", i)
		}
		out[i] = m.FillBytes(make([]byte, k.size))
	}
	return out, nil
}

func (k *PublicKey) nBytes() []byte { return k.n.FillBytes(make([]byte, k.size)) }
