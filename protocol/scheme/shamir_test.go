package scheme

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"consilium/internal/test/require"
	"consilium/protocol"
	"consilium/sharing"
)

// Sums of plain and packed sharing, opened by every k of seven, with vectors that
// do and do not fill their polynomials and blocks; and what is sent for them.
func TestShamirSums(t *testing.T) {
	const n, k = 7, 4
	for _, c := range []struct{ packed, length int }{
		{1, 1}, {1, 9}, {2, 1}, {2, 2}, {2, 9}, {2, 2*blockLength - 1}, {2, 2*blockLength + 3},
	} {
		th := protocol.Thresholds{Parties: n, Dropouts: protocol.MostDropouts(n, 0)}
		schemes := make([]*Shamir, n+1)
		set := protocol.Certified{ID: protocol.Hash{1}}
		sum := make(protocol.Vector, c.length)
		for p := 1; p <= n; p++ {
			var err error
			schemes[p], err = newShamir(protocol.Party(p), th, c.length, c.packed)
			require.NoError(t, err)
			update := make(protocol.Vector, c.length)
			for i := range update {
				update[i] = int64(i*p) * int64(1-2*(p%2)) * 1e9
				sum[i] += update[i]
			}
			body, err := schemes[p].Deal(update, maskedSeed(p))
			require.NoError(t, err)
			checkSizes(t, schemes[p], body)
			set.Included = append(set.Included, protocol.Post{From: protocol.Party(p), Body: body})
		}
		var openings []protocol.Post
		for p := 1; p <= n; p++ {
			body, err := schemes[p].Open(set, protocol.Seed{})
			require.NoError(t, err)
			openings = append(openings, protocol.Post{From: protocol.Party(p), Body: body})
		}
		if got, err := schemes[1].Combine(set, openings); err != nil || !slices.Equal(got, sum) {
			t.Fatalf("%+v: all open %v, %v", c, got[:1], err)
		}
		for mask := range 1 << n {
			var some []protocol.Post
			for p := range n {
				if mask>>p&1 == 1 {
					some = append(some, openings[p])
				}
			}
			if len(some) == k && c.length < 100 {
				if got, err := schemes[1].Combine(set, some); err != nil || !slices.Equal(got, sum) {
					t.Fatalf("%+v, openings %b: %v, %v", c, mask, got, err)
				}
			}
		}
	}
}

// checkSizes demands that a dealer sends seeds to the hospitals behind it, and shares to
// the others, and that all of it is valid.
func checkSizes(t *testing.T, s *Shamir, deal protocol.Body) {
	t.Helper()
	for q, part := range deal.Parts {
		ref, err := protocol.RefOf(part)
		require.NoError(t, err)
		want := uint64(sharing.SeedSize)
		if behind := (int(q) - int(s.self) + s.n) % s.n; behind == 0 || behind > s.k-s.packed {
			want = sharing.Size * uint64((s.length+s.packed-1)/s.packed)
		}
		if ref.Size != want || ref.Size > s.PartSize() {
			t.Fatalf("%d values, packed %d: hospital %d is dealt %d bytes, want %d", s.length, s.packed, q, ref.Size, want)
		}
		require.NoError(t, s.Check(s.self, protocol.Body{Parts: map[protocol.Party]protocol.Source{q: part}}))
	}
}

func TestPackingIsRefused(t *testing.T) {
	for _, c := range []struct {
		n      int
		f      int
		packed int
		fits   bool
	}{{7, 0, 2, true}, {7, 0, 3, false}, {6, 0, 2, false}, {10, 0, 4, true}, {10, 0, 5, false}, {11, 1, 2, false}} {
		_, err := newShamir(1, protocol.Thresholds{Parties: c.n, Liars: c.f, Dropouts: 0}, 5, c.packed)
		if (err == nil) != c.fits {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

// BenchmarkShamirDeal is a deal of 10⁶ values among ten hospitals, all randomness
// and encoding included.
func BenchmarkShamirDeal(b *testing.B) {
	const n, length = 10, 1_000_000
	for _, packed := range []int{1, 4} {
		b.Run(fmt.Sprintf("packed=%d", packed), func(b *testing.B) {
			s, err := newShamir(1, protocol.Thresholds{Parties: n, Liars: 0, Dropouts: 4}, length, packed)
			require.NoError(b, err)
			update := make(protocol.Vector, length)
			size := uint64(0)
			spent := processorTime(b)
			for b.Loop() {
				body, err := s.Deal(update, protocol.Seed{1})
				require.NoError(b, err)
				size = 0
				for c := range blocks(s.polynomials()) {
					for p, part := range body.Parts {
						if c >= part.Chunks() {
							continue
						}
						chunk, err := part.Chunk(c)
						require.NoError(b, err)
						if p != 1 {
							size += uint64(len(chunk))
						}
					}
				}
			}
			spent()
			b.ReportMetric(float64(size)/1e6, "MB-posted")
		})
	}
}

// BenchmarkSumOfThree is all that three hospitals compute to sum 10⁵ values:
// deal, encode, check, add up, open, combine. Beside it what they send each other
// together, every opening to one of the others.
func BenchmarkSumOfThree(b *testing.B) {
	const n, length = 3, 100_000
	schemes := make([]*Shamir, n+1)
	for p := 1; p <= n; p++ {
		var err error
		schemes[p], err = newShamir(protocol.Party(p), protocol.Thresholds{Parties: n, Liars: 0, Dropouts: 1}, length, 1)
		require.NoError(b, err)
	}
	update := make(protocol.Vector, length)
	sent := uint64(0)
	spent := processorTime(b)
	for b.Loop() {
		sent = 0
		posts := make([]protocol.Body, n+1)
		for p := 1; p <= n; p++ {
			deal, err := schemes[p].Deal(update, maskedSeed(p))
			require.NoError(b, err)
			posts[p].Parts = map[protocol.Party]protocol.Source{}
			for q, part := range deal.Parts {
				content, err := protocol.ReadAll(part)
				require.NoError(b, err)
				posts[p].Parts[q] = content
				for _, chunk := range content {
					if q != protocol.Party(p) {
						sent += uint64(len(chunk))
					}
				}
			}
		}
		var openings []protocol.Post
		for p := 1; p <= n; p++ {
			set := protocol.Certified{}
			for from := 1; from <= n; from++ {
				mine := protocol.Body{Parts: map[protocol.Party]protocol.Source{protocol.Party(p): posts[from].Parts[protocol.Party(p)]}}
				require.NoError(b, schemes[p].Check(protocol.Party(from), mine))
				set.Included = append(set.Included, protocol.Post{From: protocol.Party(from), Body: mine})
			}
			opening, err := schemes[p].Open(set, protocol.Seed{})
			require.NoError(b, err)
			content, err := protocol.ReadAll(opening.Parts[0])
			require.NoError(b, err)
			for _, chunk := range content {
				sent += uint64(len(chunk))
			}
			openings = append(openings, protocol.Post{
				From: protocol.Party(p),
				Body: protocol.Body{Parts: map[protocol.Party]protocol.Source{0: content}},
			})
		}
		for p := 1; p <= n; p++ {
			if _, err := schemes[p].Combine(protocol.Certified{}, openings[:2]); err != nil {
				b.Fatal(err)
			}
		}
	}
	spent()
	b.ReportMetric(float64(sent)/1e6, "MB-sent")
}

// A bad opening has a sender and is worth more than openings that contradict each
// other, wherever in the vector either is.
func TestShamirBlamesBeforeItDespairs(t *testing.T) {
	const n, length = 4, 3 * blockLength
	s, err := newShamir(1, testDescription(n).Thresholds, length, 1)
	require.NoError(t, err)
	update := make(protocol.Vector, length)
	for i := range update {
		update[i] = int64(i)*7 - 1000
	}
	deal, err := s.Deal(update, protocol.Seed{1})
	require.NoError(t, err)
	var openings []protocol.Post
	for p := protocol.Party(1); p <= n; p++ {
		holder := *s
		holder.self = p
		opening, err := holder.Open(protocol.Certified{Included: []protocol.Post{{From: 1, Body: deal}}}, protocol.Seed{})
		require.NoError(t, err)
		content, err := protocol.ReadAll(opening.Parts[0])
		require.NoError(t, err)
		openings = append(openings, protocol.Post{From: p, Body: protocol.Body{Parts: map[protocol.Party]protocol.Source{0: content}}})
	}
	sum, err := s.Combine(protocol.Certified{}, openings)
	if err != nil || !slices.Equal(sum, update) {
		t.Fatalf("the sum of one update is another: %v", err)
	}
	last := openings[n-1].Body.Parts[0].(protocol.Chunks)
	last[0] = slices.Clone(last[0])
	last[0][0] ^= 1
	if _, err := s.Combine(protocol.Certified{}, openings); !errors.As(err, new(*protocol.Inconsistent)) {
		t.Errorf("a changed share: %v", err)
	}
	last[2] = last[2][:len(last[2])-1]
	bad := (*protocol.BadOpening)(nil)
	if _, err := s.Combine(protocol.Certified{}, openings); !errors.As(err, &bad) || bad.From != n {
		t.Errorf("a short block is not blamed on its sender: %v", err)
	}
}
