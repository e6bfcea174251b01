//go:build !amd64 || purego

package vectorsha

import "consilium/protocol"

func appendGroup(leaves []protocol.Hash, chunks [][]byte) []protocol.Hash {
	return appendSingly(leaves, chunks)
}
