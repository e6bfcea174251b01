package privacy

import (
	"encoding/binary"
	"testing"

	"consilium/internal/test/secrecy"
)

func TestSamplesAndNoiseChangeWithEveryByteOfTheSeed(t *testing.T) {
	m := &SGD{Sampling: 0.5}
	secrecy.DependsOnSeed(t, "a sample", func(seed [32]byte) []byte {
		members := make([]byte, 32)
		for _, patient := range m.Sample(seed, 8*len(members)) {
			members[patient/8] |= 1 << (patient % 8)
		}
		return members
	})

	secrecy.DependsOnSeed(t, "the noise", func(seed [32]byte) (words []byte) {
		noise := make([]int64, 8)
		AddNoise(noise, seed)
		for _, z := range noise {
			words = binary.LittleEndian.AppendUint16(words, uint16(z))
		}
		return words
	})
}
