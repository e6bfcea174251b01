package vectorsha

import (
	"math/rand/v2"
	"slices"
	"testing"

	"consilium/protocol"
)

func randomChunks(lengths []int) (chunks [][]byte) {
	random := rand.NewChaCha8([32]byte{})
	for _, length := range lengths {
		chunk := make([]byte, length)
		_, _ = random.Read(chunk) // it never fails
		chunks = append(chunks, chunk)
	}
	return chunks
}

func TestLeavesAreThoseOfTheProtocol(t *testing.T) { compareLeaves(t) }

func compareLeaves(t *testing.T) {
	cases := [][]int{nil, {200, 200, 0, 300, 300, 300, 299, 200, 0, 0, 1}}
	for length := range 400 { // every position of the padding
		cases = append(cases, slices.Repeat([]int{length}, Lanes))
	}
	for count := range Lanes + 3 {
		cases = append(cases, append(slices.Repeat([]int{protocol.ChunkSize}, count), 1000))
	}

	for _, lengths := range cases {
		chunks := randomChunks(lengths)
		got := AppendLeaves([]protocol.Hash{{1}}, chunks)
		if want := appendSingly([]protocol.Hash{{1}}, chunks); !slices.Equal(got, want) {
			t.Fatalf("chunks of %v bytes have the leaves %v, want %v", lengths, got, want)
		}
	}
}

func BenchmarkLeaves(b *testing.B) {
	chunks := randomChunks(slices.Repeat([]int{protocol.ChunkSize}, Lanes))
	leaves := make([]protocol.Hash, 0, Lanes)

	for name, hash := range map[string]func([]protocol.Hash, [][]byte) []protocol.Hash{"together": AppendLeaves, "singly": appendSingly} {
		b.Run(name, func(b *testing.B) {
			b.SetBytes(Lanes * protocol.ChunkSize)
			for b.Loop() {
				hash(leaves, chunks)
			}
		})
	}
}
