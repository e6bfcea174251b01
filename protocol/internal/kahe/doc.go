// Package kahe is the key-additive homomorphic encryption of Willow (CRYPTO 2025, eprint 2024/936), which hybrid rounds of scheme
// paillier use. Every party calls [Cipher.Encrypt], which draws a fresh key. Whoever learns the sum of some parties' keys gets the
// sum of their vectors from [Cipher.Decrypt]. docs/design/hybrid-format.md specifies the bytes.
//
// Polynomial j of a vector is encrypted as
//
//	cⱼ = aⱼ·s + t·eⱼ + mⱼ + padⱼ    in Z_Q[X]/(X^N + 1)
//
// aⱼ is public and uniform, the secret s and the noise eⱼ are discrete Gaussians, and mⱼ holds the values (see [Layout]). Decryption
// reveals the sums of the secrets and of the noise beside that of the values. If two parties are honest, the terms of these sums
// remain wide enough for ring-LWE (Hint-RLWE, eprint 2023/623).
//
// The pad is uniform modulo Q, and is expanded from a seed. A key has a place for the seed of every party and fills only its own, so
// a sum of keys shows the seeds of exactly those who are in it. A vector outside the sum is thus hidden even without ring-LWE, and
// a security argument can cope with a set that is chosen after the ciphertexts. A pad modulo t would carry into the noise.
//
// Encrypt neither branches on a secret nor uses one as an index, except to refuse a value that is out of range and to discard
// unused random bits. It uses no floating point, and gives the same bytes on every machine. The inputs of Decrypt are public.
//
// The cipher is malleable. The caller must make sure that a party knows the key that it contributes, and must reveal one sum only.
package kahe
