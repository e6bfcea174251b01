// Package transfer implements oblivious transfer (OT) between two parties, and the oblivious multiplication that package
// protocol/spdz/dishonest builds on it. It only computes messages; the caller delivers them.
//
// In a random OT the sender, called the offerer here, obtains two keys, and the receiver, called the chooser, obtains the one that
// it selects. The sender does not learn the choice, and the receiver learns nothing about the other key. Either party may be
// malicious.
//
//   - [BaseOffer] and [BaseChoice] run 128 base OTs (Masny and Rindal 2019).
//   - [Chooser] and [Offerer] extend them to any number with symmetric cryptography (Ishai, Kilian, Nissim and Petrank 2003, with
//     Roy's consistency check of 2022).
//   - [Factor] and [Numbers] compute additive shares of the products of one party's secret factor with the other's numbers (Gilboa
//     1999; COPEe of Keller, Orsini and Scholl 2016), four bits at a time (Roy 2022).
//   - [Bits] and [BitKeys] authenticate one party's bits to the other.
//
// The comment on each construction states what a malicious party can still achieve. The caller must account for that.
package transfer
