package hashes

import (
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

func randomMessages(count, length int) (messages [][]byte) {
	random := rand.NewChaCha8([32]byte{byte(count), byte(length)})
	for range count {
		message := make([]byte, length)
		_, _ = random.Read(message) // it never fails
		messages = append(messages, message)
	}
	return messages
}

// The lengths put the end of the message, and so the padding, at every place in a block.
func TestSumsAreThoseOfTheStandardLibrary(t *testing.T) {
	lengths := []int{64 << 10, 64<<10 + 16}
	for length := range 200 {
		lengths = append(lengths, length)
	}

	for _, length := range lengths {
		for _, count := range []int{0, 1, 3, 8, 11, Lanes} {
			messages := randomMessages(count, length)
			for _, size := range []int{0, 25, 64, 65} {
				prefix := randomMessages(1, size)[0]
				sums := make([][32]byte, count)
				Sum256(sums, prefix, messages)
				for i, message := range messages {
					if want := sha256.Sum256(slices.Concat(prefix, message)); sums[i] != want {
						t.Fatalf("message %d of %d, with %d + %d bytes: %x, want %x", i, count, size, length, sums[i], want)
					}
				}
			}
		}
	}
}

func BenchmarkSum256(b *testing.B) {
	for _, count := range []int{1, Lanes / 2, Lanes} {
		b.Run(fmt.Sprint("messages=", count), func(b *testing.B) {
			messages := randomMessages(count, 64<<10)
			sums := make([][32]byte, count)
			b.SetBytes(int64(count * len(messages[0])))
			for b.Loop() {
				Sum256(sums, nil, messages)
			}
		})
	}
}
