package scheme

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"consilium/internal/test/require"
	"consilium/protocol"
)

// Slices of masked updates add up to the slices of the sum, at the edge of the
// ring, over every set of those who joined, opened by any k.
func TestSliceSums(t *testing.T) {
	for _, modulus := range []uint32{32, 64} {
		for _, length := range []int{1, 5, 41, 200, 170_000} { // the last has several chunks in a slice
			d := slicedDescription(5, 0, 2, length, modulus)
			w := newMaskedWorld(t, d, 1, 2, 4, 5)
			chunk := d.MaskedChunk()
			chunks := (length*int(modulus)/8 + chunk - 1) / chunk
			for _, included := range [][]int{{1, 2, 4, 5}, {1, 4, 5}} {
				set := w.set(included...)
				s := w.schemes[3]
				addUp, err := s.Unmask(set, w.open(set, 1, 3, 4))
				require.NoError(t, err)
				var updates []protocol.Source
				for _, post := range set.Included {
					updates = append(updates, post.Body.Parts[0])
				}
				var sum protocol.Vector
				for first := 0; first < chunks; first += 2 {
					part := addUp(updates, first, min(2, chunks-first))
					for c := range part.Chunks() {
						lanes, err := part.Chunk(c)
						require.NoError(t, err)
						values := make(protocol.Vector, len(lanes)*8/int(modulus))
						s.Values(values, lanes)
						sum = append(sum, values...)
					}
				}
				if !slices.Equal(sum, w.plain(included...)) {
					t.Fatalf("%d bits, %d values in %d chunks: another sum", modulus, length, chunks)
				}
				updates[0] = protocol.Chunks{make([]byte, chunk+1)}
				if _, err := addUp(updates, 0, 1).Chunk(0); err == nil {
					t.Error("a chunk of another length was added up")
				}
			}
		}
	}
}

func TestWhenToSlice(t *testing.T) {
	for _, c := range []struct {
		n      int
		f      int
		c      int
		length uint64
		sliced bool
	}{
		{20, 2, 2, 1_000_000, true}, {20, 0, 9, 1_000_000, true}, {20, 6, 0, 1_000_000, true}, {100, 33, 0, 1_000_000, true},
		{10, 1, 1, 1_000_000, true},
		{20, 2, 2, 1_000, false},        // four more messages cost more
		{10, 0, 4, 1_000_000, true},     // five vectors instead of nine
		{7, 0, 3, 10_000_000, false},    // five instead of six
		{5, 0, 2, 1_000_000_000, false}, // as many
	} {
		if sliced, why := Sliced(protocol.Thresholds{
			Parties:  c.n,
			Liars:    c.f,
			Dropouts: c.c,
		}, c.length, 32); sliced != c.sliced || why == "" {
			t.Errorf("%+v: %v, %s", c, sliced, why)
		}
	}
}

// BenchmarkMasked is the work of one hospital in a round, apart from hashing,
// sealing and the network: its own (deal, check the others' deals, mask), and to
// combine, with some of those who joined dropped out.
func BenchmarkMasked(b *testing.B) {
	for _, c := range []struct{ n, dropped int }{{10, 0}, {10, 3}, {50, 12}} {
		d := maskedDescription(c.n, 0, 1_000_000, 32)
		w := newMaskedWorld(b, maskedDescription(c.n, 0, 8, 32))
		s, err := newMasked(1, d)
		require.NoError(b, err)
		update := make(protocol.Vector, d.Length)
		w.joined.Joined = w.deals
		name := fmt.Sprintf("n=%d/dropped=%d", c.n, c.dropped)
		if c.dropped == 0 {
			b.Run(name+"/own", func(b *testing.B) {
				spent := processorTime(b)
				for b.Loop() {
					if _, err := s.Deal(update, maskedSeed(1)); err != nil {
						b.Fatal(err)
					}
					for _, deal := range w.deals[1:] {
						mine := protocol.Body{Parts: map[protocol.Party]protocol.Source{0: deal.Body.Parts[0], 1: deal.Body.Parts[1]}}
						require.NoError(b, s.Check(deal.From, mine))
					}
					body, err := s.Mask(w.joined, update, maskedSeed(1))
					require.NoError(b, err)
					for i := range body.Parts[0].Chunks() {
						if _, err := body.Parts[0].Chunk(i); err != nil {
							b.Fatal(err)
						}
					}
				}
				spent()
			})
		}
		b.Run(name+"/combine", func(b *testing.B) {
			set := w.joined
			content := inChunks(make([]byte, 4*d.Length)) // masks take as long off what is in it
			for p := 1; p <= c.n-c.dropped; p++ {
				set.Included = append(set.Included, protocol.Post{
					From: protocol.Party(p),
					Body: protocol.Body{Parts: map[protocol.Party]protocol.Source{0: content}},
				})
			}
			var openers []int
			for p := 1; p <= s.k; p++ {
				openers = append(openers, p)
			}
			openings := w.open(set, openers...)
			spent := processorTime(b)
			for b.Loop() {
				if _, err := s.Combine(set, openings); err != nil {
					b.Fatal(err)
				}
			}
			spent()
		})
	}
}

func TestChecksumIsLinearAndDependsOnPosition(t *testing.T) {
	const page = 4096
	for _, modulus := range []uint32{32, 64} {
		d := slicedDescription(4, 0, 1, 40_001, modulus)
		s, err := newMasked(1, d)
		require.NoError(t, err)
		checksum := func(vector []byte) []byte {
			sum, err := s.Checksum(protocol.Chunks(slices.Collect(slices.Chunk(vector, s.chunk))))
			require.NoError(t, err)
			return sum
		}

		random := rand.NewChaCha8([32]byte{})
		a := make([]byte, 40_001*modulus/8)
		b := make([]byte, 40_001*modulus/8)
		_, _ = random.Read(a)
		_, _ = random.Read(b)
		sum := slices.Clone(a)
		s.ring.AddTo(sum, b, false)
		want := s.AddChecksums([][]byte{checksum(a), checksum(b)})
		if !bytes.Equal(checksum(sum), want) {
			t.Fatalf("%d bits: the checksum of a sum is not the sum of the checksums", modulus)
		}

		for _, swap := range [][3]int{{0, page, page}, {3 * page, 9 * page, page}, {0, s.chunk, page}, {256, 512, 256}, {0, 8, 8}} {
			faulty := slices.Clone(sum)
			copy(faulty[swap[0]:], sum[swap[1]:][:swap[2]])
			copy(faulty[swap[1]:], sum[swap[0]:][:swap[2]])
			if bytes.Equal(checksum(faulty), want) {
				t.Errorf("%d bits: %d bytes at %d and at %d are swapped unnoticed", modulus, swap[2], swap[0], swap[1])
			}
		}

		for _, places := range [][]int{{len(sum) - 1}, {7, page + 7}, {7, s.chunk + 7}} { // the highest bit of a lane
			faulty := slices.Clone(sum)
			for _, at := range places {
				faulty[at] ^= 0x80
			}
			if bytes.Equal(checksum(faulty), want) {
				t.Errorf("%d bits: bits in the bytes %v are flipped unnoticed", modulus, places)
			}
		}
	}
}
