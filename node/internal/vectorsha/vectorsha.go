// Package vectorsha hashes the chunks of large updates and models. It has its own SHA-256 for processors with
// AVX-512 but without SHA instructions, such as Xeons before Ice Lake, where hashing would otherwise be a third of a training step.
// Everywhere else it calls crypto/sha256.
package vectorsha

import "consilium/protocol"

// Lanes is the number of chunks that are hashed side by side, one in each lane of the vector registers. A caller of [AppendLeaves]
// should collect that many.
const Lanes = 8

// AppendLeaves appends the [protocol.Leaf] of each chunk to leaves.
func AppendLeaves(leaves []protocol.Hash, chunks [][]byte) []protocol.Hash {
	for len(chunks) > 0 {
		// The lanes advance in step, so they take only chunks of one length.
		n := 1
		for n < min(Lanes, len(chunks)) && len(chunks[n]) == len(chunks[0]) {
			n++
		}

		leaves = appendGroup(leaves, chunks[:n])
		chunks = chunks[n:]
	}
	return leaves
}

func appendSingly(leaves []protocol.Hash, chunks [][]byte) []protocol.Hash {
	for _, chunk := range chunks {
		leaves = append(leaves, protocol.Leaf(chunk))
	}
	return leaves
}
