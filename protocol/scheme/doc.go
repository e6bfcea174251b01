// Package scheme implements the cryptography of secure aggregation, as three implementations of [protocol.Scheme]: [Shamir] secret
// sharing, [Masked] updates under pairwise masks, and threshold [Paillier] encryption. In a hybrid round, Paillier encrypts only the
// key under which an update is encrypted.
//
// [New] returns the scheme of a round's description, and [Choose] picks the faster of the first two. A new scheme needs a file
// here, a case in New and in [Phases], and a name beside protocol.SchemeShamir.
package scheme
