// Package keygen generates a threshold Paillier key among n parties without a trusted dealer. No coalition of up to t' = ⌊(n−1)/2⌋
// semi-honest parties learns the factors of N. [Program] returns one party's side of the ceremony (Boneh, Franklin 1997/2001;
// Nishide, Sakurai 2010, with shares over the integers as in paillier/joint.go).
//
// The parties test candidates for N in batches. The steps of a batch are:
//
//   - commit: every party commits to one seed for each random value that it will draw.
//   - sieve: distributed sieving makes p = Σpᵢ and q = Σqᵢ coprime to the small primes. Modulo a product of such primes the parties
//     open the product of a shared residue and a random mask. If that is a unit, so is the residue.
//   - product: N = p·q is computed by one multiplication of sharings of degree t' (Ben-Or, Goldwasser, Wigderson 1988), opened, and
//     trial-divided by all primes below 2¹⁶.
//   - test: the biprimality test g^((N+1−p−q)/4) = ±1 mod N (Boneh, Franklin, section 4) runs once for each remaining candidate,
//     and 80 times for one that passes.
//   - open: the seeds of all candidates but the chosen one are opened and audited. If a result does not match them, the parties
//     recompute every message and identify the party that deviated.
//
// The shares of N and the powers of the test are committed to before any is revealed, so no party can choose its own after seeing
// the others'.
//
// # Security
//
// Up to t' semi-honest parties learn nothing about the factors. t'+1 can compute them (two of four, five of ten). Except with
// probability 2⁻⁸⁰, a malicious party cannot make the others accept an N that is not a biprime, or a key that does not decrypt.
//
// Any party can abort the ceremony. It is identified if it stops or if it deviates in a broadcast ([CheatError]). A private message
// has no witness, so a wrong one leaves two suspects ([DisputeError]). After a deviation in the last steps the candidate is
// discarded.
//
// A selective-failure attack is possible: a party may deal shares that leave N unchanged only for some values of the others'
// secrets. It learns at most one bit if its guess is right, and its opened seeds convict it if the guess is wrong.
package keygen
