package scheme

import (
	"fmt"
	"testing"
	"time"

	"consilium/internal/base/processor"
	"consilium/internal/test/require"
	"consilium/paillier/testkey"
	"consilium/protocol"
)

// BenchmarkWork is what one hospital computes in a round with everybody there, its
// update of up to 2²⁰ (and 2⁴⁰ in the wide ring) a value: deal, check the others'
// deals, mask, open, combine, and hash whatever it posts and fetches. Sealing, disk
// and network are not in it; beside it stands what the hospital sends when every
// body goes straight to whom it is for. The figures are drawn from its output in docs/figures/work.txt.
func BenchmarkWork(b *testing.B) {
	for _, c := range []struct {
		name string
		work func(b *testing.B, n, length int) (time.Duration, int)
	}{
		{"shamir", func(b *testing.B, n, length int) (time.Duration, int) { return shamirWork(b, n, length, 1) }},
		{"packed", func(b *testing.B, n, length int) (time.Duration, int) { return shamirWork(b, n, length, halfPacked(n)) }},
		{"masked", func(b *testing.B, n, length int) (time.Duration, int) { return maskedWork(b, n, length, 32) }},
		{"masked64", func(b *testing.B, n, length int) (time.Duration, int) { return maskedWork(b, n, length, 64) }},
		{"paillier", paillierWork},
	} {
		for _, n := range []int{3, 5, 10, 20, 30, 50, 100} {
			for _, length := range []int{1_000, 10_000, 100_000, 1_000_000, 10_000_000} {
				tooLarge := n*length > 200_000_000 || c.name == "shamir" && n*n*length > 2_000_000_000 ||
					c.name == "paillier" && (n > 10 || n*length > 1_000_000) || c.name == "packed" && n < minPackingParties
				if tooLarge {
					continue
				}
				b.Run(fmt.Sprintf("%s/n=%d/d=%d", c.name, n, length), func(b *testing.B) {
					least := time.Duration(1 << 62)
					sent := 0
					for b.Loop() {
						spent, bytes := c.work(b, n, length)
						least = min(least, spent)
						sent = bytes
					}
					b.ReportMetric(least.Seconds(), "cpu-s")
					b.ReportMetric(float64(sent)/1e6, "MB-sent")
				})
			}
		}
	}
}

// halfPacked is the packing that leaves half of the colluders.
func halfPacked(n int) int {
	k := protocol.Thresholds{Parties: n, Liars: 0, Dropouts: protocol.MostDropouts(n, 0)}.Openings()
	return max(1, k-max(minPrivacyThreshold, (k-1)/2))
}

// zeros is a part of so many bytes that takes no memory.
type zeros int

var zeroChunk [protocol.ChunkSize]byte

func (z zeros) Chunks() int { return (int(z) + protocol.ChunkSize - 1) / protocol.ChunkSize }

func (z zeros) Chunk(i int) ([]byte, error) {
	return zeroChunk[:min(protocol.ChunkSize, int(z)-i*protocol.ChunkSize)], nil
}

// digested reads and hashes parts side by side, as they are posted or fetched, and
// tells how many bytes they have.
func digested(b *testing.B, parts ...protocol.Source) (size int) {
	b.Helper()
	refs, err := protocol.RefsOf(parts)
	require.NoError(b, err)
	for _, ref := range refs {
		size += int(ref.Size)
	}
	return size
}

func shamirWork(b *testing.B, n, length, packed int) (time.Duration, int) {
	b.Helper()
	th := protocol.Thresholds{Parties: n, Liars: 0, Dropouts: protocol.MostDropouts(n, 0)}
	s, err := newShamir(1, th, length, packed)
	require.NoError(b, err)
	update := make(protocol.Vector, length)
	k := th.Openings()
	began := processor.Time()
	own, err := s.Deal(update, protocol.Seed{1})
	require.NoError(b, err)
	var others []protocol.Source
	for p := 2; p <= n; p++ {
		others = append(others, own.Parts[protocol.Party(p)])
	}
	sent := digested(b, append(others, own.Parts[1])...) - int(s.PartSize())
	// spooled
	set := protocol.Certified{Included: []protocol.Post{{From: 1,
		Body: protocol.Body{Parts: map[protocol.Party]protocol.Source{1: zeros(s.PartSize())}}}}}
	for p := 2; p <= n; p++ {
		part := protocol.Source(zeros(s.PartSize()))
		if s.getsSeed(protocol.Party(p), 1) {
			part = protocol.Chunks{make([]byte, len(protocol.Seed{}))}
		}
		digested(b, part)
		deal := protocol.Body{Parts: map[protocol.Party]protocol.Source{1: part}}
		require.NoError(b, s.Check(protocol.Party(p), deal))
		set.Included = append(set.Included, protocol.Post{From: protocol.Party(p), Body: deal})
	}
	opening, err := s.Open(set, protocol.Seed{})
	require.NoError(b, err)
	size := digested(b, opening.Parts[0])
	var openings []protocol.Post
	for p := 1; p <= k; p++ {
		digested(b, zeros(size))
		openings = append(openings, protocol.Post{
			From: protocol.Party(p),
			Body: protocol.Body{Parts: map[protocol.Party]protocol.Source{0: zeros(size)}},
		})
	}
	_, err = s.Combine(set, openings)
	require.NoError(b, err)
	return processor.Time() - began, sent + (k-1)*size
}

func maskedWork(b *testing.B, n, length int, bits uint32) (time.Duration, int) {
	b.Helper()
	w := newMaskedWorld(b, maskedDescription(n, 0, 8, bits))
	w.joined.Joined = w.deals
	s, err := newMasked(1, maskedDescription(n, 0, length, bits))
	require.NoError(b, err)
	update := make(protocol.Vector, length)
	set := w.joined
	size := int(bits) / 8 * length
	for p := 1; p <= n; p++ {
		set.Included = append(set.Included, protocol.Post{
			From: protocol.Party(p),
			Body: protocol.Body{Parts: map[protocol.Party]protocol.Source{0: zeros(size)}},
		})
	}
	var openers []int
	for p := 1; p <= s.k; p++ {
		openers = append(openers, p)
	}
	openings := w.open(set, openers...)

	began := processor.Time()
	own, err := s.Deal(update, maskedSeed(1))
	require.NoError(b, err)
	sent := (n-1)*digested(b, own.Parts[0]) + (n-1)*digested(b, own.Parts[2])
	for _, deal := range w.deals[1:] {
		mine := protocol.Body{Parts: map[protocol.Party]protocol.Source{0: deal.Body.Parts[0], 1: deal.Body.Parts[1]}}
		require.NoError(b, s.Check(deal.From, mine))
	}
	masked, err := s.Mask(w.joined, update, maskedSeed(1))
	require.NoError(b, err)
	sent += (n - 1) * digested(b, masked.Parts[0])
	for range n - 1 {
		digested(b, zeros(size))
	}
	opening, err := w.schemes[1].Open(set, maskedSeed(1))
	require.NoError(b, err)
	_, err = s.Combine(set, openings)
	require.NoError(b, err)
	return processor.Time() - began, sent + (n-1)*digested(b, opening.Parts[0])
}

// paillierWork takes a published key of 2048 bits.
func paillierWork(b *testing.B, n, length int) (time.Duration, int) {
	b.Helper()
	d := testDescription(n)
	d.Scheme = protocol.SchemePaillier
	d.Length = uint64(length)
	d.Limit = 1 << 20
	k := HolderThreshold(d.Thresholds)
	public, shares, err := testkey.Deal(2048, Holders(d.Thresholds), k)
	require.NoError(b, err)
	key, err := NewPaillierKey(public, nil)
	require.NoError(b, err)
	d.Key = key.Digest()
	schemes := make([]*Paillier, n+1)
	set := protocol.Certified{ID: protocol.Hash{1}}
	for p := 1; p <= n; p++ {
		own := *key
		own.Share = shares[p-1]
		schemes[p], err = newPaillier(protocol.Party(p), d, &own)
		require.NoError(b, err)
	}
	update := make(protocol.Vector, length)
	var spent time.Duration
	sent := 0
	for p := 1; p <= n; p++ {
		began := processor.Time()
		body, err := schemes[p].Deal(update, protocol.Seed{byte(p)})
		require.NoError(b, err)
		size := digested(b, body.Parts[0])
		if p == 1 {
			spent = processor.Time() - began
			sent = (n - 1) * (size + len(body.Public))
		}
		set.Included = append(set.Included, protocol.Post{From: protocol.Party(p), Body: body})
	}
	began := processor.Time()
	for _, deal := range set.Included[1:] {
		digested(b, deal.Body.Parts[0])
		require.NoError(b, schemes[1].Check(deal.From, deal.Body))
	}
	spent += processor.Time() - began
	var openings []protocol.Post
	for p := 1; p <= k; p++ {
		began := processor.Time()
		body, err := schemes[p].Open(set, protocol.Seed{byte(p)})
		require.NoError(b, err)
		size := digested(b, body.Parts[0])
		if p == 1 {
			spent = spent + processor.Time() - began
			sent += (n - 1) * (size + len(body.Public))
		}
		openings = append(openings, protocol.Post{From: protocol.Party(p), Body: body})
	}
	began = processor.Time()
	_, err = schemes[1].Combine(set, openings)
	require.NoError(b, err)
	return spent + processor.Time() - began, sent
}
