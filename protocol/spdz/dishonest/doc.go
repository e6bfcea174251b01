// Package dishonest implements SPDZ for a dishonest majority, as a spdz.Backend: up to n−1 malicious parties learn nothing from
// their shares. Trainings and regressions run on it as on Shamir shares, and also between two parties. It is secure with abort: a
// deviation is detected before a result is revealed, but any party can make the computation fail.
//
// A value x is shared additively in the field of package sharing/wide, together with its MAC Δ·x. The global key Δ is itself shared
// additively (Damgård, Pastro, Smart, Zakarias, "Multiparty computation from somewhat homomorphic encryption", Crypto 2012; with
// the MACs of "Practical covertly secure MPC for dishonest majority", ESORICS 2013). There is no dealer: the preprocessing
// multiplies the secrets of two parties by oblivious transfer (OT, package protocol/transfer), as in MASCOT (Keller, Orsini,
// Scholl, CCS 2016).
//
//   - authenticate.go: MACs on inputs, and their consistency check (MASCOT, Π_COPEe and Π_⟦·⟧);
//   - triples.go: matrix multiplication triples (Π_Triple);
//   - bounded.go: inputs and masks with a range proof;
//   - check.go: openings and the MAC check;
//   - rehearse.go: the preprocessing of a whole program in one batch.
//
// A factor is processed four bits at a time, as in Roy's vector products. It costs 5 kB and serves a whole column, at 512 bytes a
// product. [spdz.Engine.Rehearse] runs a program on zeros and prepares all its triples and masks in 15 rounds.
//
// A selective-failure attack learns b bits of a factor with probability 2⁻ᵇ; mixing in an extra column at random leaves the result
// within 2⁻⁶⁰ of uniform. Only uniform values are opened before earlier openings have been checked, and a triple's challenges are
// tossed after all its values have MACs.
//
// A training checks the range of eight pre-activations at once, whose fourth powers must sum to at most 1. Sums of 64 squares first
// rule out values beyond 12 times the interval, which could wrap around the field.
//
// Operations are constant-time in all secrets on processors with AES instructions.
package dishonest
