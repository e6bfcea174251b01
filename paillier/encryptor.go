package paillier

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/big"

	"filippo.io/bigmod"
)

// Encryptor encrypts with a short exponent and a fixed-base table (Damgård, Jurik, Nielsen 2010): c = (1+m·N)·hᴺ^r mod N², with
// hᴺ = h^N mod N² and h = −y² mod N. y is a hash, so no party can choose it.
//
// All encryptors of a round must have the same key, context and exponent length in order to verify each other's proofs. An
// Encryptor is safe for concurrent use.
type Encryptor struct {
	key          *PublicKey
	context      []byte
	exponentBits int
	base         batch      // h^N, one residue
	table        *fixedBase // sized for the exponents of the proofs, which are longer than r
}

// DefaultExponentBits returns half the length of N. Powers of hᴺ with such exponents are assumed to be indistinguishable from
// powers with uniform exponents. Goldreich and Rosen (Journal of Cryptology, 2003) derive that from the hardness of factoring for a
// random base modulo a biprime; the same is assumed for h = −y².
func DefaultExponentBits(key *PublicKey) int { return key.Bits() / 2 }

// minExponentBits returns four times the security level of N. With shorter exponents, square-root methods (Pollard's kangaroo)
// would cost hardly more than factoring N.
func minExponentBits(key *PublicKey) int {
	switch {
	case key.Bits() >= DefaultBits:
		return 512
	case key.Bits() >= MinBits:
		return 448
	default:
		return 256 // test keys
	}
}

// NewEncryptor precomputes the table for exponents r of exponentBits bits, a multiple of 8. If in doubt, use DefaultExponentBits.
// Shorter exponents are faster, down to 448 bits for an N of 2048 bits and 512 for 3072. They need the short exponent assumption
// for their length (van Oorschot, Wiener 1996, mod N).
//
// context identifies the purpose of the encryptions, for example by the hash of a round's description. h is derived from it and N,
// and generates a subgroup of the elements with Jacobi symbol 1. With the safe primes of the paper that is almost surely the whole
// group; with other Blum primes its index is small. Decisional composite residuosity is assumed in this subgroup.
//
// The table also serves the proofs, and holds (exponentBits+424)/5·32 residues. By default that is 6 MB at 2048 bits and 12 MB at
// 3072.
func NewEncryptor(key *PublicKey, context []byte, exponentBits int) (*Encryptor, error) {
	if exponentBits%8 != 0 || exponentBits < minExponentBits(key) || exponentBits > key.Bits()+128 {
		return nil, fmt.Errorf("new encryptor: an exponent of %d bits is not a multiple of 8 in %d…%d",
			exponentBits, minExponentBits(key), key.Bits()+128)
	}

	// The 16 extra bytes make the bias of the reduction modulo N negligible.
	wide := newTranscript("encryption base", key.nBytes(), context).expand(key.size + 16)
	y := new(big.Int).SetBytes(wide)
	h := y.Mul(y, y)
	h.Mod(h.Neg(h), key.n)
	if new(big.Int).GCD(nil, nil, h, key.n).Cmp(one) != 0 {
		return nil, errors.New("new encryptor: the hash has found a factor of N; make a new key")
	}

	e := newEncryptor(key, h, exponentBits)
	e.context = append([]byte(nil), context...)
	return e, nil
}

// newEncryptor computes hᴺ and its table for a given h, without any check.
func newEncryptor(key *PublicKey, h *big.Int, exponentBits int) *Encryptor {
	base := key.modulus.expVarTime(key.modulus.fromInts(h), key.n) // all public
	e := &Encryptor{key: key.clone(), exponentBits: exponentBits, base: base}
	e.table = key.modulus.newFixedBase(base, 8*e.exponentSize())
	return e
}

// Witness holds the plaintexts and the encryption exponents of a list of ciphertexts. It is secret, and never printed.
type Witness struct {
	messages  [][]byte // each of the length of N
	exponents [][]byte // each of exponentBits
}

// Len returns the number of ciphertexts.
func (w *Witness) Len() int { return len(w.messages) }

// Encrypt encrypts messages 0 ≤ m < N, and returns the witness for ProvePlaintexts.
//
// For each message in turn it reads r from random, as exponentBits/8 big-endian bytes. Two calls on one reader therefore equal one
// call with both lists, and equal arguments give equal ciphertexts. Never encrypt two lists with the same random bytes: the
// quotient of the ciphertexts would reveal the difference of the messages.
func (e *Encryptor) Encrypt(random io.Reader, messages []*big.Int) (*Ciphertexts, *Witness, error) {
	encoded, err := e.key.encodeMessages(messages)
	if err != nil {
		return nil, nil, fmt.Errorf("encrypt: %w", err)
	}
	exponents, err := e.drawExponents(random, len(messages))
	if err != nil {
		return nil, nil, fmt.Errorf("encrypt: %w", err)
	}

	m := e.key.modulus
	c := m.declassify(m.mul(m.onePlus(encoded), e.table.exp(exponents)))
	return &Ciphertexts{key: e.key, values: c}, &Witness{encoded, exponents}, nil
}

// drawExponents reads the secret exponent r of each of count encryptions.
func (e *Encryptor) drawExponents(random io.Reader, count int) ([][]byte, error) {
	out := make([][]byte, count)
	for i := range out {
		var err error
		if out[i], err = read(random, e.exponentBits/8); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// combine returns the witness of the batched statement: the weighted sum of the messages mod N, and that of the exponents over the
// integers. The weights are public and have weightSize bytes each.
func (w *Witness) combine(weights []byte, n *bigmod.Modulus, z *integers) (message, exponent *bigmod.Nat) {
	message = natOf(nil, n)
	exponent = z.from(nil)
	for i := range w.messages {
		weight := weights[i*weightSize : (i+1)*weightSize]
		message.Add(natOf(weight, n).Mul(natOf(w.messages[i], n), n), n)
		exponent = z.mulAdd(z.from(weight), z.from(w.exponents[i]), exponent)
	}
	return message, exponent
}

// Format hides the witness from every verb of fmt.
func (Witness) Format(f fmt.State, _ rune) { fmt.Fprint(f, redacted) }

// LogValue hides the witness from slog.
func (Witness) LogValue() slog.Value { return slog.StringValue(redacted) }
