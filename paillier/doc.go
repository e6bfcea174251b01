// Package paillier implements the additively homomorphic Paillier cryptosystem and its threshold variant, in which k of n key
// holders decrypt together and prove their partial decryptions. It contains the arithmetic only; the secure aggregation that
// uses it is in package protocol. docs/design/paillier.md says what is proved, with which sizes and under which assumptions.
//
// Start with [GenerateKey], [PublicKey.Encrypt] and [PrivateKey.Decrypt]:
//
//	key, err := paillier.GenerateKey(rand.Reader, paillier.DefaultBits, paillier.MinBits)
//	a, err := key.Public().Encrypt(rand.Reader, []*big.Int{big.NewInt(1200)})
//	b, err := key.Public().Encrypt(rand.Reader, []*big.Int{big.NewInt(800)})
//	sum, err := a.Add(b)
//	messages, err := key.Decrypt(sum) // [2000]
//
// Messages are integers from 0 to N−1. For negative numbers and floats, use a [Packing], which also puts many values into one
// plaintext; the package's example does so. [Deal] turns a private key into a [ThresholdKey] and its shares, and an [Encryptor]
// encrypts faster and proves knowledge of its plaintexts. The names that begin with Join, and [PowersModulo], serve package
// protocol/keygen, which makes a key without a dealer.
//
// # Saving
//
// Public keys and [Ciphertexts] work with encoding/json. Ciphertexts, [Partials] and proofs are decoded only by methods of their key,
// such as [PublicKey.DecodeCiphertexts]. Secrets marshal as {}, so that no logger can print them. Save them explicitly, by
// [KeyShare.Encode] and [ThresholdKey.DecodeKeyShare], or by [PrivateKey.Factors] and [NewPrivateKey].
//
// [Partials], proofs and a [Packing] also marshal as {}, and using one that was read from JSON returns an error. Send the bytes of
// [Partials.Encode], [ThresholdKey.EncodeDecryptionProof] and [Encryptor.EncodePlaintextProof], and the arguments of [NewPacking].
//
// A struct that embeds a key or Ciphertexts inherits their marshalling, which leaves out the struct's other fields. Give the field a
// name instead.
//
// # The caller's duties
//
// Ciphertexts are malleable by design, so authenticate them, and demand a [PlaintextProof] from a sender who might copy
// another's. A key holder decrypts the agreed sum and nothing else, because any ciphertext that k holders decrypt is revealed.
// Never use the same random bytes for two encryptions. All addends of a sum need the same Packing, and negative weights defeat
// its check for overflow.
//
// # Conventions
//
// N = p·q with p ≡ q ≡ 3 mod 4. A ciphertext of m ∈ [0, N) is (1+m·N)·(N-th power) mod N². All lists of numbers mod N² are
// batches, and all arithmetic on them is in arithmetic.go and powers.go.
//
// The caller provides randomness as an io.Reader. Except in key generation, functions read it in a documented order and without
// retries, so a party that restarts from its seed produces the same bytes again. A proof's nonce is derived from the random bytes,
// the secret and the statement together, so not even a repeating reader can make two different proofs share a nonce.
//
// Operations on a key share, a factor or a plaintext are constant-time, unless the function's name contains VarTime. Memory is not
// erased after use.
//
// Papers: Paillier (Eurocrypt 1999); Damgård, Jurik (PKC 2001); Damgård, Jurik, Nielsen (International Journal of Information
// Security, 2010) for the short randomness; Friedman et al., Tiresias (ePrint 2023/998) for the proof without safe primes.
package paillier
