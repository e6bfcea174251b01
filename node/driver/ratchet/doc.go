// Package ratchet spares two hospitals the key exchange of each round. Their first box is sealed by a KEM, whose secret also seeds a
// symmetric-key ratchet (Perrin and Marlinspike, The Double Ratchet Algorithm, 2016, section 2.2). Each direction of a pair has a chain
// of its own. A step yields a round key and a public tag, and overwrites the chain key, so a chain reveals nothing of past rounds.
//
// A recipient advances all its chains when it makes a round's key pair. It appends the tags to the public key, which its description
// carries, and the round keys to the private key, which the round's erasable log holds. A dealer that finds its tag derives the box's key
// from the round key, the box's context and a fresh salt, and sends the salt as the encapsulation. One that does not uses the KEM and so
// starts a new chain. A restart, a restored home or a lost box therefore costs a key exchange, and never a complaint.
//
// Chains are kept in memory only, and end after a hundred steps.
package ratchet
