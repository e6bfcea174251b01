package paillier

import "context"

// The benchmarks use the test keys, and so are outside the package. They need these functions.

// Kernel returns the name of the kernel that computes.
func (k *PublicKey) Kernel() string { return k.modulus.kernel.Kernel() }

// PartialExponentBits returns the length of the exponent of a partial decryption.
func (k *ThresholdKey) PartialExponentBits() int { return k.exponentBits() + 1 }

// Partials returns partial decryptions without their proof.
func (k *ThresholdKey) Partials(s *KeyShare, c *Ciphertexts) *Partials {
	return k.partials(context.Background(), s, c)
}

// Prove returns only the proof.
func (k *ThresholdKey) Prove(s *KeyShare, c *Ciphertexts, p *Partials) *DecryptionProof {
	return k.prove(nil, s, c, p, nil, nil)
}
