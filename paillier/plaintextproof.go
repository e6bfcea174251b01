package paillier

import (
	"errors"
	"fmt"
	"io"
	"math/big"
)

// Parameters of the proofs.
const (
	challengeBits = 128
	hidingBits    = 128 // a response is within statistical distance 2⁻¹²⁸ of one that is independent of the secret
	countBits     = 32  // bounds the number of ciphertexts in one proof

	challengeSize = challengeBits / 8
	weightSize    = challengeSize
)

// PlaintextProof is a zero-knowledge proof of knowledge of the plaintexts of a list of ciphertexts.
//
// The ciphertexts are batched with 128-bit weights ρ_j that are hashed from the statement. For C = ∏ c_j^ρ_j, the proof shows
// knowledge of M and R with C = (1+N)^M·hᴺ^R (Schnorr's protocol with the Fiat–Shamir transform):
//
//	a = (1+N)^s·hᴺ^t    s uniform mod N, t < 2^(|r|+416)
//	e = hash(statement, a), 128 bits
//	z = s + e·M mod N, w = t + e·R over the integers
//
// The verifier accepts (e, z, w) if e is the hash of a = (1+N)^z·hᴺ^w·C^−e.
//
// Special soundness: two responses to one commitment a give C^(e−e') = (1+N)^(z−z')·(an N-th power), because every power of hᴺ is
// an N-th power. 1+N has the known order N, whose factors exceed 2¹²⁸, so e−e' is invertible and (z−z')/(e−e') mod N is the
// plaintext of C. Nothing is assumed about the unknown order of hᴺ. Factors of low order, such as −1, are N-th powers and do not
// change a plaintext. Hence w needs no range check, and nothing needs to be squared.
//
// Extracting M for as many independent weight vectors as there are ciphertexts gives every plaintext. A sender who does not know
// them all passes with probability 2⁻¹²⁸ per hash query.
//
// Zero knowledge: s hides M perfectly. e·R has at most |r| + 128 (weights) + 32 (their number) + 128 (e) bits, and t has 128 more.
type PlaintextProof struct {
	challenge []byte   // e
	message   *big.Int // z
	exponent  *big.Int // w
}

// nonceBits returns the bit length of t.
func (e *Encryptor) nonceBits() int {
	return e.exponentBits + 8*weightSize + countBits + challengeBits + hidingBits
}

// ProvePlaintexts proves knowledge of the plaintexts of c. context must identify the sender, the round, and whatever else prevents
// a replay of the proof. w must be the witness that Encrypt returned with c.
//
// It reads 32 bytes from random, and derives the nonces s and t from them, the witness and the statement.
func (e *Encryptor) ProvePlaintexts(random io.Reader, c *Ciphertexts, w *Witness, context []byte) (*PlaintextProof, error) {
	if !e.key.Equal(c.key) || c.Len() != w.Len() || c.Len() == 0 {
		return nil, errors.New("prove plaintexts: the witness does not belong to these ciphertexts, or there are none")
	}
	seed, err := read(random, 32)
	if err != nil {
		return nil, fmt.Errorf("prove plaintexts: %w", err)
	}

	n := modulusOf(e.key.n)
	z := newIntegers(e.nonceBits() + 1)
	statement := e.statement(c, context)
	message, exponent := w.combine(plaintextWeights(statement, c.Len()), n, z)

	// Commit to two masks. They are derived from the statement and the witness as well as the seed, so a repeated seed does not repeat
	// them in a different proof.
	nonce := newTranscript("plaintext proof nonce", seed, statement, message.Bytes(n), z.bytes(exponent))
	// The first mask takes 16 bytes more than N, which makes the bias of its reduction negligible.
	wide := nonce.expand(e.key.size + 16 + e.nonceBits()/8)
	maskMessage := reduced(wide[:e.key.size+16], n)
	maskExponent := wide[e.key.size+16:]
	a := e.commitment(maskMessage.Bytes(n), maskExponent)

	// Each response is challenge·secret + mask: modulo N for the message, over the integers for the exponent.
	challenge := e.challenge(statement, a)
	message = natOf(challenge, n).Mul(message, n).Add(maskMessage, n)
	exponent = z.mulAdd(z.from(challenge), exponent, z.from(maskExponent))
	return &PlaintextProof{
		challenge: challenge,
		message:   new(big.Int).SetBytes(message.Bytes(n)),
		exponent:  new(big.Int).SetBytes(z.bytes(exponent)),
	}, nil
}

// VerifyPlaintexts returns an error unless p proves knowledge of the plaintexts of c for this context.
func (e *Encryptor) VerifyPlaintexts(c *Ciphertexts, p *PlaintextProof, context []byte) error {
	if p.isEmpty() {
		return fmt.Errorf("verify plaintexts: %w", errEmptyPlaintextProof)
	}
	if !e.key.Equal(c.key) || c.Len() == 0 {
		return errors.New("verify plaintexts: the ciphertexts are under another key, or there are none")
	}

	m := e.key.modulus
	statement := e.statement(c, context)
	combination := m.combinationVarTime(c.values, plaintextWeights(statement, c.Len()))
	challenge := new(big.Int).SetBytes(p.challenge)

	a := e.commitment(p.message.Bytes(), p.exponent.Bytes())
	a = m.mulVarTime(a, m.expVarTime(m.inverseVarTime(combination), challenge))
	if string(e.challenge(statement, a)) != string(p.challenge) {
		return errors.New("verify plaintexts: the proof is not valid for these ciphertexts and this sender")
	}
	return nil
}

// commitment returns (1+N)^message·hᴺ^exponent, in constant time.
func (e *Encryptor) commitment(message, exponent []byte) batch {
	m := e.key.modulus
	return m.declassify(m.mul(m.onePlus([][]byte{message}), e.table.exp([][]byte{exponent})))
}

// statement returns the digest of all public inputs.
func (e *Encryptor) statement(c *Ciphertexts, context []byte) []byte {
	t := newTranscript("plaintext proof", e.key.nBytes(), e.context, context)
	t.number(e.exponentBits)
	t.batch(e.key.modulus, e.base)
	t.batch(e.key.modulus, c.values)
	return t.expand(digestSize)
}

func plaintextWeights(statement []byte, count int) []byte {
	return newTranscript("plaintext proof weights", statement).expand(count * weightSize)
}

func (e *Encryptor) challenge(statement []byte, a batch) []byte {
	t := newTranscript("plaintext proof challenge", statement)
	t.batch(e.key.modulus, a)
	return t.expand(challengeSize)
}

// PlaintextProofSize returns the length of an encoded proof in bytes.
func (e *Encryptor) PlaintextProofSize() int {
	return challengeSize + e.key.size + e.exponentSize()
}

// exponentSize returns the length of w < 2^(nonceBits+1) in bytes.
func (e *Encryptor) exponentSize() int { return bytesFor(e.nonceBits() + 1) }

// EncodePlaintextProof returns the canonical encoding: e in 16 bytes, z in as many as N, and w in exponentBits/8+53, all
// big-endian. An empty proof has no bytes.
func (e *Encryptor) EncodePlaintextProof(p *PlaintextProof) []byte {
	if p.isEmpty() {
		return nil
	}

	out := append([]byte(nil), p.challenge...)
	out = append(out, p.message.FillBytes(make([]byte, e.key.size))...)
	return append(out, p.exponent.FillBytes(make([]byte, e.exponentSize()))...)
}

// DecodePlaintextProof decodes the output of EncodePlaintextProof. It rejects a wrong length and numbers that are out of range.
func (e *Encryptor) DecodePlaintextProof(data []byte) (*PlaintextProof, error) {
	if len(data) != e.PlaintextProofSize() {
		return nil, fmt.Errorf("open plaintext proof: got %d bytes, expected %d", len(data), e.PlaintextProofSize())
	}

	p := &PlaintextProof{challenge: append([]byte(nil), data[:challengeSize]...)}
	p.message = new(big.Int).SetBytes(data[challengeSize : challengeSize+e.key.size])
	p.exponent = new(big.Int).SetBytes(data[challengeSize+e.key.size:])
	if p.message.Cmp(e.key.n) >= 0 || p.exponent.BitLen() > e.nonceBits()+1 {
		return nil, errors.New("open plaintext proof: a number is out of range")
	}
	return p, nil
}
