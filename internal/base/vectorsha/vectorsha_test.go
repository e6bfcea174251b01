package vectorsha

import (
	"crypto/sha256"
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"testing"
)

type hash = [sha256.Size]byte

const chunkSize = 64 << 10

func randomChunks(lengths []int) (chunks [][]byte) {
	random := rand.NewChaCha8([32]byte{})
	for _, length := range lengths {
		chunk := make([]byte, length)
		_, _ = random.Read(chunk) // it never fails
		chunks = append(chunks, chunk)
	}
	return chunks
}

// appendSpecified hashes chunks as docs/design/round-format.md says. The tests of package protocol compare its Leaf with this package.
func appendSpecified(leaves []hash, chunks [][]byte) []hash {
	for _, chunk := range chunks {
		prefix := binary.BigEndian.AppendUint32([]byte("\x00\x00\x00\x11consilium/chunk/1"), uint32(len(chunk)))
		leaves = append(leaves, sha256.Sum256(append(prefix, chunk...)))
	}
	return leaves
}

func TestLeavesAreThoseOfTheProtocol(t *testing.T) { compareLeaves(t) }

func compareLeaves(t *testing.T) {
	cases := [][]int{nil, {200, 200, 0, 300, 300, 300, 299, 200, 0, 0, 1}}
	for length := range 400 { // every position of the padding
		cases = append(cases, slices.Repeat([]int{length}, Lanes))
	}
	for count := range Lanes + 3 {
		cases = append(cases, append(slices.Repeat([]int{chunkSize}, count), 1000))
	}

	for _, lengths := range cases {
		chunks := randomChunks(lengths)
		got := AppendLeaves([]hash{{1}}, chunks)
		if want := appendSpecified([]hash{{1}}, chunks); !slices.Equal(got, want) {
			t.Fatalf("chunks of %v bytes have the leaves %v, want %v", lengths, got, want)
		}
	}
}

func BenchmarkLeaves(b *testing.B) {
	chunks := randomChunks(slices.Repeat([]int{chunkSize}, Lanes))
	leaves := make([]hash, 0, Lanes)

	for name, appendLeaves := range map[string]func([]hash, [][]byte) []hash{"together": AppendLeaves[hash], "singly": appendSingly[hash]} {
		b.Run(name, func(b *testing.B) {
			b.SetBytes(Lanes * chunkSize)
			for b.Loop() {
				appendLeaves(leaves, chunks)
			}
		})
	}
}
