package protocoltest

import (
	"fmt"

	"consilium/protocol"
)

// This file simulates the download of ranges of chunks, which sliced rounds use: there a hospital fetches only its slices of the others'
// masked updates. Whole parts are fetched in network.go.

// partialSource holds some chunks of a part, by index.
type partialSource map[int][]byte

// Chunks returns the number of chunks held, not that of the whole part.
func (p partialSource) Chunks() int { return len(p) }

// Chunk returns chunk i, or an error if it is not held.
func (p partialSource) Chunk(i int) ([]byte, error) {
	chunk, ok := p[i]
	if !ok {
		return nil, fmt.Errorf("chunk %d is not here", i)
	}
	return chunk, nil
}

// fetchChunks simulates the download of a range of chunks. It collects them from all reachable hospitals, and retries until h has
// them all.
func (s *sim) fetchChunks(h *hospital, want protocol.Want) {
	obsolete := h.downloadGuard()
	// The sources are not chosen yet, so the request takes the delay of h's own link.
	s.after(s.delay(h, h), "fetch", h.party, want.Ref.Root, func() error {
		if obsolete() {
			return nil
		}

		if s.opt.FalseHolders && s.byzantine().Has(h.party) {
			return h.deliver(protocol.Fetched{
				Ref:    want.Ref,
				First:  want.First,
				Count:  want.Count,
				Source: zeroSource(want.Each),
			})
		}

		stored := h.disk.chunksOf(want.Ref.Root)
		wait := int64(0)
		found := len(stored)
		for _, other := range s.sources(want) {
			if other == h || !s.connected(h, other) || other.paused {
				continue
			}
			size := 0
			for i := int(want.First); i < int(want.First+want.Count); i++ {
				if chunk := other.offerChunk(want, i, h); stored[i] == nil && chunk != nil {
					stored[i] = append([]byte{}, chunk...)
					size += len(chunk)
				}
			}
			if size > 0 {
				wait = max(wait, s.download(other, h, size))
			}
		}

		complete := true
		for i := int(want.First); i < int(want.First+want.Count); i++ {
			complete = complete && stored[i] != nil
		}
		s.res.Fetched += int64(len(stored)-found) * int64(want.Each)
		schedule := s.after
		if !complete {
			schedule = s.poll
			wait = retryFetch
		}

		schedule(wait, "fetched", h.party, want.Ref.Root, func() error {
			if obsolete() {
				return nil
			}
			if !complete {
				s.fetchChunks(h, want)
				return nil
			}
			return h.deliver(protocol.Fetched{
				Ref:    want.Ref,
				First:  want.First,
				Count:  want.Count,
				Source: stored,
			})
		})
		return nil
	})
}

// zeroSource returns zero chunks of the given length. It stands in for slices that a Byzantine hospital claims without fetching
// them.
type zeroSource int

func (n zeroSource) Chunks() int { return 0 }

func (n zeroSource) Chunk(int) ([]byte, error) { return make([]byte, n), nil }

// chunksOf returns the stored chunks of a part, creating the entry if necessary.
func (d *disk) chunksOf(root protocol.Hash) partialSource {
	stored, ok := d.parts[root].(partialSource)
	if !ok {
		stored = partialSource{}
		d.parts[root] = stored
	}
	return stored
}

// keep is protocol.Config.Keep.
func (h *hospital) keep(sources []protocol.Source) ([]protocol.Part, error) {
	parts, err := protocol.InMemory(sources)
	for _, part := range parts {
		h.disk.parts[part.Ref.Root] = part.Source
	}
	return parts, err
}

// hold is protocol.Config.Hold.
func (h *hospital) hold(sources []protocol.Source) ([]protocol.Part, error) {
	parts, err := protocol.InMemory(sources)
	for _, part := range parts {
		h.transient = withEntry(h.transient, part.Ref.Root, true)
	}
	return parts, err
}

// dropTransient loses what a node would have had in memory only.
func (h *hospital) dropTransient() {
	for root := range h.transient {
		delete(h.serving, root)
		delete(h.disk.parts, root)
	}
	h.transient = nil
}

// offerChunk returns a chunk for another hospital. It returns nil if this one has none of the wanted length.
func (h *hospital) offerChunk(want protocol.Want, i int, to *hospital) []byte {
	withholds := h.withholds(to)
	if hide := h.sim.opt.Withhold; hide != nil {
		withholds = h.sim.byzantine().Has(h.party) && hide(h.party, want.From, to.party, i)
	}

	content := h.has(want.Ref.Root)
	if withholds || content == nil {
		return nil
	}

	chunk, err := content.Chunk(i)
	// Every chunk has want.Each bytes, except that the part's last holds the remainder.
	last := want.Ref.Size - uint64(want.Ref.Chunks-1)*uint64(want.Each)
	if err != nil || len(chunk) != int(want.Each) && !(i == int(want.Ref.Chunks)-1 && len(chunk) == int(last)) {
		return nil
	}
	return chunk
}
