// Package keygen makes a threshold Paillier key among n parties that need not trust each other. No party ever has its factors,
// and neither have ⌊(n−1)/2⌋ of them together. It is an interactive.Program (Boneh, Franklin 1997/2001; Nishide, Sakurai 2010;
// the shares over the integers as in paillier/joint.go).
//
// Parties test batches of candidates. The steps of a batch are:
//
//   - commit: every party commits to a seed for each thing that it will draw.
//   - sieve: p = Σpᵢ and q = Σqᵢ are made coprime to all primes up to a bound. The parties
//     multiply the sum with a random mask, modulo products of small primes, and open the
//     product. If it is a unit, so is the sum.
//   - product: N = p·q is computed by one secure product of degree t' = ⌊(n−1)/2⌋
//     (Ben-Or, Goldwasser, Wigderson 1988). It is opened, and divided by all primes
//     below 2¹⁶.
//   - test: g^((N+1−p−q)/4) = ±1 mod N (Boneh, Franklin, section 4), once for each
//     candidate, and 80 times for one that passes.
//   - open: the seeds of every candidate but the chosen one are opened. All parties compute
//     what each should have sent, and name those that deviated.
//
// Parties commit to their broadcasts before any is revealed. So no party can choose its value after the others'.
//
// # What is promised
//
// Up to t' parties that follow the protocol and collude learn nothing about the factors. t'+1 can compute them (two of four, five
// of ten). A party that deviates cannot make the others accept a wrong key. That is an N that is no product of two primes, or a
// key that does not decrypt. The probability of an exception is below 2⁻⁸⁰.
//
// A party can make the ceremony fail. A party that stops is always known. One that deviates in a broadcast is known, too. A
// private message has no witness, so after a deviation there the party is one of two (CheatError, DisputeError). A deviation
// during the last steps makes the candidate useless.
//
// One guess is possible, at the risk of being named. A party may deal shares that leave N unchanged only for some values of the
// others' secrets. The result reveals at most one bit about them. With any other value its opened seeds convict it. So every
// wrong guess names the party.
package keygen
