package scheme

import (
	"encoding/binary"
	"fmt"
	"slices"

	"consilium/internal/base/cores"
	"consilium/protocol"
	"consilium/sharing"
)

// In a sliced round of scheme masked, no hospital adds up whole updates: each adds up some slices, which are runs of chunks, and the others
// fetch those sums. This file has the arithmetic for that, and the checksum of rounds that add before they unmask. A lane is one value of
// the ring.

var (
	_ protocol.Slicer = (*Masked)(nil)
	_ protocol.Adder  = (*Masked)(nil)
)

// Unmask returns a function that adds up a slice and removes the remaining masks from it. It needs the commitments of all hospitals
// that joined, but no masked update.
func (s *Masked) Unmask(set protocol.Certified, openings []protocol.Post) (protocol.AddUp, error) {
	if len(set.Joined) == 0 || len(openings) < s.k {
		return nil, protocol.ErrMoreOpenings
	}
	for _, deal := range set.Joined {
		if deal.Body.Parts[0] == nil {
			return nil, protocol.ErrMoreOpenings
		}
	}

	masks, err := s.remainingMasks(set, openings[:s.k])
	if err != nil {
		return nil, err
	}

	return func(updates []protocol.Source, first, count int) protocol.Source {
		return &sliceSum{
			s:       s,
			updates: updates,
			masks:   masks,
			first:   first,
			count:   count,
		}
	}, nil
}

// AddMasked adds up chunks of masked updates, and leaves the masks in the sum.
func (s *Masked) AddMasked(updates []protocol.Source, first, count int) protocol.Source {
	return &sliceSum{s: s, updates: updates, first: first, count: count}
}

// checksumSize is the length of a checksum in bytes.
const checksumSize = 256

// Checksum folds a vector into checksumSize bytes. It cuts the vector into blocks of that size, multiplies each by an odd weight that
// depends on its position, rotates it, and adds the blocks lane by lane. An odd weight is invertible, so a fault within one block
// always shows. Blocks that have changed places, or the same fault in several, cancel only by chance. The weights are public: the
// checksum detects a faulty machine, and not an adversary.
func (s *Masked) Checksum(vector protocol.Source) ([]byte, error) {
	const span = 4 * protocol.ChunksPerCore // chunks; a checksum is much faster than a hash
	terms := make([][]byte, (vector.Chunks()+span-1)/span)
	err := cores.TrySpans(vector.Chunks(), span, func(from, to int) (err error) {
		terms[from/span], err = s.checksumOfChunks(vector, from, to)
		return err
	})
	return s.AddChecksums(terms), err
}

// checksumOfChunks returns what some chunks of a vector add to its checksum.
func (s *Masked) checksumOfChunks(vector protocol.Source, from, to int) ([]byte, error) {
	var sums [checksumSize / 4]uint64 // by lane; the wide ring uses half of them
	var unrotated [2 * 64]uint32      // whole blocks of the narrow ring, which run on beyond the last lane instead of wrapping around
	size := s.ring.Size()
	buf := make([]byte, 0, s.chunk)

	for i := from; i < to; i++ {
		chunk, err := protocol.ReadChunk(vector, i, buf)
		if err != nil {
			return nil, err
		}

		position := uint64(i) << 32
		for block := range slices.Chunk(chunk, checksumSize) {
			position++
			random := splitMix(position)
			// The top six bits choose the rotation among 64 lanes.
			weight := random | 1
			lane := random >> 58
			if size == 4 && len(block) == checksumSize {
				addWeighted((*[64]uint32)(unrotated[lane:]), (*[checksumSize]byte)(block), uint32(weight))
				continue
			}
			for ; size == 4 && len(block) >= 4; block, lane = block[4:], lane+1 {
				sums[lane%64] += weight * uint64(binary.LittleEndian.Uint32(block))
			}
			for ; len(block) >= 8; block, lane = block[8:], lane+1 {
				sums[lane%32] += weight * binary.LittleEndian.Uint64(block)
			}
		}
	}

	for lane, x := range unrotated {
		sums[lane%64] += uint64(x)
	}
	values := make([]int64, checksumSize/size)
	sum := make([]byte, checksumSize)
	for i := range values {
		values[i] = int64(sums[i])
	}
	s.ring.Put(sum, values)
	return sum, nil
}

// addWeighted adds a multiple of a block of 32-bit lanes to sums. It takes four lanes at a time, to spare the loop's overhead.
func addWeighted(sums *[64]uint32, block *[checksumSize]byte, weight uint32) {
	for i := 0; i < len(sums); i += 4 {
		to := (*[4]uint32)(sums[i:])
		from := (*[16]byte)(block[4*i:])
		to[0] += weight * binary.LittleEndian.Uint32(from[0:])
		to[1] += weight * binary.LittleEndian.Uint32(from[4:])
		to[2] += weight * binary.LittleEndian.Uint32(from[8:])
		to[3] += weight * binary.LittleEndian.Uint32(from[12:])
	}
}

// splitMix returns output n of the generator SplitMix64 (Steele, Lea and Flood, 2014).
func splitMix(n uint64) uint64 {
	z := n * 0x9e3779b97f4a7c15
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}

// AddChecksums returns the checksum of a sum, or nil if a term has the wrong length.
func (s *Masked) AddChecksums(checksums [][]byte) []byte {
	sum := make([]byte, checksumSize)
	for _, term := range checksums {
		if len(term) != checksumSize {
			return nil
		}
		s.ring.AddTo(sum, term, false)
	}
	return sum
}

// Values decodes lanes of the ring.
func (s *Masked) Values(into protocol.Vector, lanes []byte) { s.ring.Values(into, lanes) }

// sliceSum is a Source that computes each chunk of a slice's sum on demand.
type sliceSum struct {
	s       *Masked
	updates []protocol.Source
	masks   []sharing.Mask
	first   int
	count   int
}

func (*sliceSum) IsConcurrent() {}

func (a *sliceSum) Chunks() int { return a.count }

func (a *sliceSum) Chunk(i int) ([]byte, error) { return a.ChunkInto(i, nil) }

func (a *sliceSum) ChunkInto(i int, buf []byte) ([]byte, error) {
	if i < 0 || i >= a.count {
		return nil, fmt.Errorf("add up chunk %d: there are only %d", i, a.count)
	}

	at := a.first + i
	lanes, err := a.term(0, at, buf)
	if err != nil {
		return nil, err
	}
	lanes = append(buf[:0], lanes...) // a source in memory returns its own bytes

	var room []byte
	for update := 1; update < len(a.updates); update++ {
		room = slices.Grow(room, len(lanes))
		term, err := a.term(update, at, room)
		if err != nil {
			return nil, err
		}
		a.s.ring.AddTo(lanes, term, false)
	}

	if len(a.masks) > 0 {
		var m sharing.Masker
		m.Add(a.s.ring, lanes, at*a.s.chunk, a.masks)
	}
	return lanes, nil
}

// term reads a chunk of one masked update, and checks its length.
func (a *sliceSum) term(update, chunk int, buf []byte) ([]byte, error) {
	content, err := protocol.ReadChunk(a.updates[update], chunk, buf)
	if err != nil {
		return nil, fmt.Errorf("read a masked update: %w", err)
	}
	if want := min(a.s.chunk, a.s.length*a.s.ring.Size()-chunk*a.s.chunk); len(content) != want {
		return nil, fmt.Errorf("chunk %d of a masked update has %d bytes, not %d", chunk, len(content), want)
	}
	return content, nil
}
