// Package footprint sizes up a program's model: the memory and processor time that a node needs to train it, and the kind of model by
// which a study's defaults are chosen. The estimates are linear in the model's size, and serve to decide whether a machine will do.
package footprint

import "consilium/node/trainer"

const (
	baseMemory     = 60e6 // bytes of a node with a small model
	bytesPerWeight = 60   // two states with Adam's moments and the best model, the update, and its shares
	bytesPerFrozen = 20   // of a value that travels with the study, and is copied when the program starts and when results are written
)

// Memory returns a node's peak memory in bytes. The program's own comes on top.
func Memory(b *trainer.Bundle) int64 {
	return baseMemory + bytesPerWeight*int64(b.Size()) + bytesPerFrozen*int64(Values(b, "fixed")+Values(b, "own"))
}

// Values counts the values of the local tensors of one kind, "fixed" or "own". Frozen tensors that are only hashed are not included.
func Values(b *trainer.Bundle, kind string) (n int) {
	for _, t := range b.Local {
		if t.Kind == kind {
			n += t.Size()
		}
	}
	return n
}
