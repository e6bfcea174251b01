// Package hashes computes SHA-256 of several messages at once.
//
// The rounds of one hash depend on each other, but a vector register can carry a different message in each lane (Gueron and Krasnov,
// "Simultaneous hashing of multiple messages", 2012). The digests are those of crypto/sha256.
package hashes

import "crypto/sha256"

// Lanes is how many messages take the time of one.
const Lanes = 16

// Sum256 sets sums[i] to the SHA-256 of prefix followed by messages[i]. There are at most Lanes messages, all of one length.
func Sum256[Digest ~[sha256.Size]byte](sums []Digest, prefix []byte, messages [][]byte) {
	var all [Lanes][sha256.Size]byte
	if !sumInLanes(&all, prefix, messages) {
		for i, message := range messages {
			d := sha256.New()
			d.Write(prefix)
			d.Write(message)
			d.Sum(all[i][:0])
		}
	}
	for i := range messages {
		sums[i] = all[i]
	}
}
