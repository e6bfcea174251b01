package gaussian

import (
	"encoding/binary"
	"testing"

	"consilium/internal/test/secrecy"
)

func TestNoiseChangesWithEveryByteOfItsSeed(t *testing.T) {
	secrecy.DependsOnSeed(t, "the noise", func(seed [32]byte) (words []byte) {
		noise := make([]int64, 600)
		AddNoise(noise, seed)
		for _, z := range noise {
			words = binary.LittleEndian.AppendUint16(words, uint16(z))
		}
		return words
	})
}
