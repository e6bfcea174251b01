package paillier

import (
	"errors"
	"fmt"
	"math/big"
	"slices"
)

// DecryptionProof is a proof of equal discrete logarithms: all of a holder's partial decryptions use the exponent of its
// verification value (Chaum, Pedersen 1992, in a group of unknown order; without safe primes as in Tiresias, ePrint 2023/998).
//
// The ciphertexts are batched with 128-bit weights ρ_m that are hashed from the statement. With A = ∏ c_m^ρ_m, B = ∏ (partial
// m)^ρ_m and x = n!·f(i), the proof shows that B² = (A⁴)^x and v_i = V^x for the same x:
//
//	a = (A⁴)^w, b = V^w    w < 2^(|x|+256)
//	e = hash(statement, a, b), 128 bits
//	z = w + e·x over the integers
//
// The verifier accepts (e, z) if e is the hash of a = (A⁴)^z·(B²)^−e and b = V^z·v_i^−e. All these values are squares, so a partial
// decryption times −1 also passes. That is harmless, because Combine squares it too.
//
// The nonce w is 128 bits longer than e·x, which it hides statistically. Its length must follow from that of x: with a short w,
// ⌊z/e⌋ would reveal x (the division attack in the tests).
//
// Soundness assumes that the holder knows neither the factors of N nor an element of low order mod N² other than ±1. A holder who
// knows the factors can prove a wrong partial decryption, for example with an element of order 3.
type DecryptionProof struct {
	challenge []byte   // e
	response  *big.Int // z
}

// prove returns the proof. Its nonce w is derived from the seed, the share and the statement.
func (k *ThresholdKey) prove(seed []byte, s *KeyShare, c *Ciphertexts, p *Partials, round, set []byte) *DecryptionProof {
	statement := k.statement(c, p, round, set)
	nonce := newTranscript("decryption proof nonce", seed, statement, s.value).expand(k.proofNonceBits() / 8)
	return k.proveWith(nonce, statement, s, c)
}

// proveWith computes the proof (e, z) for the nonce w. The response is computed over the integers, since nobody knows the group's order.
func (k *ThresholdKey) proveWith(nonce, statement []byte, s *KeyShare, c *Ciphertexts) *DecryptionProof {
	ab := k.commit(k.batchedBase(statement, c), nonce)
	challenge := k.challenge(statement, ab)

	z := newIntegers(k.proofNonceBits() + 1)
	exponent := z.from(mulSmall(s.value, factorial(k.holders)))
	response := z.mulAdd(z.from(challenge), exponent, z.from(nonce))
	return &DecryptionProof{challenge, new(big.Int).SetBytes(z.bytes(response))}
}

// VerifyPartials returns an error unless proof shows that p holds the holder's partial decryptions of c, for this round and set.
func (k *ThresholdKey) VerifyPartials(c *Ciphertexts, p *Partials, proof *DecryptionProof, round, set []byte) error {
	return k.VerifyAllPartials(c, []*Partials{p}, []*DecryptionProof{proof}, round, set)[0]
}

// VerifyAllPartials is VerifyPartials for several holders. Error i belongs to partials[i] and proofs[i]. With few ciphertexts it is
// faster than separate calls, because the proofs share the lanes of a vector kernel.
func (k *ThresholdKey) VerifyAllPartials(c *Ciphertexts, partials []*Partials, proofs []*DecryptionProof, round, set []byte) []error {
	errs := make([]error, len(partials))
	statements := make([][]byte, len(partials))
	m := k.modulus
	var bases, images, verification batch // A⁴, B² and v_i of each holder whose proof is checked
	var responses, challenges []*big.Int

	for i, p := range partials {
		if errs[i] = k.checkCompatible(c, p); errs[i] != nil {
			continue
		}
		if i >= len(proofs) || proofs[i].isEmpty() {
			errs[i] = fmt.Errorf("verify partial decryptions: %w", errEmptyDecryptionProof)
			continue
		}

		statements[i] = k.statement(c, p, round, set)
		bases = m.join(bases, k.batchedBase(statements[i], c))
		images = m.join(images, m.expVarTime(k.combination(statements[i], p.values), two))
		verification = m.join(verification, m.at(k.verification, p.holder-1))
		responses = append(responses, proofs[i].response)
		challenges = append(challenges, new(big.Int).SetBytes(proofs[i].challenge))
	}

	if bases.len() == 0 {
		return errs
	}

	// Recompute the two commitments of every proof as base^response / image^challenge. A proof is valid if they hash to its challenge.
	inverses := m.expVarTime(m.inverseVarTime(m.join(images, verification)), slices.Repeat(challenges, 2)...)
	commitments := m.mulVarTime(k.raiseBasesVarTime(bases, responses), inverses) // every a, and then every b
	checked := 0
	for i, p := range partials {
		if errs[i] != nil {
			continue
		}
		ab := m.join(m.at(commitments, checked), m.at(commitments, bases.len()+checked))
		if string(k.challenge(statements[i], ab)) != string(proofs[i].challenge) {
			errs[i] = fmt.Errorf("verify partial decryptions: holder %d's proof is wrong for this round and set", p.holder)
		}
		checked++
	}
	return errs
}

// checkCompatible checks that c and p are under this key and have the same non-zero length.
func (k *ThresholdKey) checkCompatible(c *Ciphertexts, p *Partials) error {
	switch {
	case p.isEmpty():
		return fmt.Errorf("verify partial decryptions: %w", errEmptyPartials)
	case !k.PublicKey.Equal(c.key) || p.key.digest != k.digest:
		return errors.New("verify partial decryptions: they are under another key")
	case c.Len() != p.Len() || c.Len() == 0:
		return fmt.Errorf("verify partial decryptions: there are %d for %d ciphertexts", p.Len(), c.Len())
	}
	return nil
}

// statement returns the digest of all public inputs: the key's digest (N, n, k, θ and all v), V, v_i, i, the round, the set, the
// ciphertexts and the partial decryptions.
func (k *ThresholdKey) statement(c *Ciphertexts, p *Partials, round, set []byte) []byte {
	t := newTranscript("decryption proof", k.nBytes(), k.digest[:], round, set)
	t.number(p.holder)
	t.batch(k.modulus, k.base)
	t.batch(k.modulus, k.modulus.at(k.verification, p.holder-1))
	t.batch(k.modulus, c.values)
	t.batch(k.modulus, p.values)
	return t.expand(digestSize)
}

// batchedBase returns A⁴.
func (k *ThresholdKey) batchedBase(statement []byte, c *Ciphertexts) batch {
	return k.modulus.expVarTime(k.combination(statement, c.values), four)
}

// combination returns ∏ b[m]^ρ_m with the statement's weights.
func (k *ThresholdKey) combination(statement []byte, b batch) batch {
	weights := newTranscript("decryption proof weights", statement).expand(b.len() * weightSize)
	return k.modulus.combinationVarTime(b, weights)
}

// challenge returns e, the hash of the statement and the commitments a and b.
func (k *ThresholdKey) challenge(statement []byte, ab batch) []byte {
	t := newTranscript("decryption proof challenge", statement)
	t.batch(k.modulus, ab)
	return t.expand(challengeSize)
}

// responseSize returns the length of z < 2^(proofNonceBits+1) in bytes.
func (k *ThresholdKey) responseSize() int { return bytesFor(k.proofNonceBits() + 1) }

// DecryptionProofSize returns the length of an encoded proof in bytes.
func (k *ThresholdKey) DecryptionProofSize() int { return challengeSize + k.responseSize() }

// EncodeDecryptionProof returns the canonical encoding: e in 16 bytes, and then z, big-endian, in a fixed length that depends on
// the key. An empty proof has no bytes.
func (k *ThresholdKey) EncodeDecryptionProof(p *DecryptionProof) []byte {
	if p.isEmpty() {
		return nil
	}
	return append(append([]byte(nil), p.challenge...), p.response.FillBytes(make([]byte, k.responseSize()))...)
}

// DecodeDecryptionProof decodes the output of EncodeDecryptionProof. It rejects a wrong length and a response that is out of range.
func (k *ThresholdKey) DecodeDecryptionProof(data []byte) (*DecryptionProof, error) {
	if len(data) != k.DecryptionProofSize() {
		return nil, fmt.Errorf("open decryption proof: got %d bytes, expected %d", len(data), k.DecryptionProofSize())
	}
	p := &DecryptionProof{append([]byte(nil), data[:challengeSize]...), new(big.Int).SetBytes(data[challengeSize:])}
	if p.response.BitLen() > k.proofNonceBits()+1 {
		return nil, errors.New("open decryption proof: the response is out of range")
	}
	return p, nil
}

var two, four = big.NewInt(2), big.NewInt(4)
