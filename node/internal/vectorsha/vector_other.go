//go:build !amd64 || purego

package vectorsha

import (
	"crypto/sha256"

	"consilium/protocol"
)

func sum256(message []byte) [32]byte { return sha256.Sum256(message) }

func appendGroup(leaves []protocol.Hash, chunks [][]byte) []protocol.Hash {
	return appendSingly(leaves, chunks)
}
