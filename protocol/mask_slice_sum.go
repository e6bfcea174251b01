package protocol

import (
	"fmt"
	"slices"

	"consilium/internal/base/cores"
)

// Slicer is a Scheme whose masked updates can be unmasked and added up slice by slice.
type Slicer interface {
	// Unmask reconstructs from the openings the masks that remain in a set's sum, and returns the function that adds up a slice and
	// removes them. Its errors are those of Scheme.Combine.
	Unmask(set Certified, openings []Post) (AddUp, error)
	// Values decodes a chunk of a sum into integers.
	Values(into Vector, lanes []byte)
}

// AddUp returns the sum of count chunks of all masked updates of a set, at least one. Chunk i of the result is the sum of the chunks first+i,
// and has their length. Several goroutines may read the updates, and the result, at once.
type AddUp func(updates []Source, first, count int) Source

// sliceSums computes the sum of a sliced round after the opening. The first max(2, f+1) hospitals in a slice's order add it up and
// post the Merkle root of their sum. A root on which that many agree is correct, because one of them is honest, and everybody
// fetches the slice from one of them. If adders are silent or disagree, the next hospitals in the order add the slice up from the
// certified updates too, until enough agree. Their signatures are then evidence against any hospital that posted another root.
type sliceSums struct {
	r       *Round
	slicing *slicing
	slicer  Slicer
	addUp   AddUp // nil until enough openings have arrived
	slices  []*sliceState
}

// sliceState holds what is known about the sum of one slice.
type sliceState struct {
	posted    map[Party][]Hash // roots; several from a hospital that equivocated
	best      Hash             // the root that most have posted
	witnesses Set              // hospitals that have posted best
	calledAt  []uint64         // by rank: 1 + the tick at which that hospital's turn began
	mine      *Part            // this hospital's own sum
	root      Hash             // the right root
	settled   bool             // the right root is known
	content   Source           // of the right root
}

func newSliceSums(r *Round, slicing *slicing) (*sliceSums, error) {
	slicer, ok := r.scheme.(Slicer)
	if !ok {
		return nil, fmt.Errorf("scheme %s has no slices", r.scheme.Name())
	}
	s := &sliceSums{r: r, slicing: slicing, slicer: slicer}
	for range slicing.count {
		s.slices = append(s.slices, &sliceState{posted: map[Party][]Hash{}, calledAt: make([]uint64, r.t.Parties)})
	}
	return s, nil
}

func (s *sliceSums) record(m Message, p sumPayload) {
	covered, _ := s.slicing.slicesIn(m.From, m.Slot.Subject) // it was checked when the message was accepted
	for i, slice := range covered {
		s.recordRoot(slice, m.From, p.Roots[i])
	}
}

// recordRoot records a hospital's root of a slice. Once enough witnesses agree, it accuses those that posted another.
func (s *sliceSums) recordRoot(i int, from Party, root Hash) {
	sum := s.slices[i]
	sum.posted[from] = append(sum.posted[from], root)

	var by Set
	for p, roots := range sum.posted {
		if slices.Contains(roots, root) {
			by.Add(p)
		}
	}
	if by.Len() > sum.witnesses.Len() {
		sum.best = root
		sum.witnesses = by
	}

	if sum.witnesses.Len() >= s.slicing.adders() {
		s.blame(i, sum.best, sum.witnesses)
	}
}

// needsConflict reports whether a conflicting message must count, because it supports a root of an unsettled slice that others have
// posted too.
func (s *sliceSums) needsConflict(m Message, p sumPayload) bool {
	covered, _ := s.slicing.slicesIn(m.From, m.Slot.Subject)
	for i, slice := range covered {
		sum := s.slices[slice]
		agree := 0
		known := false
		for from, roots := range sum.posted {
			for _, h := range roots {
				if h == p.Roots[i] && from == m.From {
					known = true
				} else if h == p.Roots[i] {
					agree++
				}
			}
		}
		if !sum.settled && !known && agree > 0 {
			return true
		}
	}
	return false
}

// combine advances the sum of every slice of the certified set, and assembles the result when all have arrived.
func (s *sliceSums) combine(c choice) error {
	r := s.r
	if s.addUp == nil {
		if err := (combiner{r, c}).withOpenings(func(set Certified, openings []Post) (err error) {
			s.addUp, err = s.slicer.Unmask(set, openings)
			return err
		}); err != nil {
			return err
		}
	}
	if c.presummed() {
		return s.unmask(c)
	}

	contents := make([]Source, len(s.slices))
	for i, sum := range s.slices {
		if s.addUp != nil && sum.mine == nil && s.mustAdd(i) {
			if err := s.add(i, c); err != nil {
				return err
			}
		}
		if err := s.settle(i); err != nil {
			return err
		}
		contents[i] = sum.content
	}

	if err := s.post(); err != nil {
		return err
	}

	if anyMissing(contents) {
		return r.abortIfStalled(r.openers().Len())
	}
	return s.finish(c, slicedVector{s.slicing, contents})
}

// mustAdd reports whether this hospital has to add up a slice. The regular adders always do. Others take turns by rank, skipping
// absent, convicted and timed-out hospitals, until enough roots can be expected. An equivocating adder can leave a hospital without
// the root that satisfied the others; that hospital then adopts their result (Round.adoptResult).
func (s *sliceSums) mustAdd(i int) bool {
	r := s.r
	sum := s.slices[i]
	timeout := uint64(r.cfg.Description.Deadlines.Attest)
	if s.slicing.rank(i, r.cfg.Self) < s.slicing.adders() {
		return !r.own.lostLog
	}
	if sum.settled {
		return false
	}

	// Count the matching roots, and the hospitals of earlier rank that may still post one. If they are too few, it is this one's turn.
	expected := sum.witnesses.Len()
	for rank := range r.t.Parties {
		p := s.slicing.partyAt(i, rank)
		switch {
		case expected >= s.slicing.adders():
			return false
		case sum.posted[p] != nil:
			continue
		case sum.calledAt[rank] == 0:
			sum.calledAt[rank] = r.tick + 1
		}

		if p == r.cfg.Self {
			return !r.own.lostLog
		}
		if !r.absent.Has(p) && !r.convicted.Has(p) && r.tick+1-sum.calledAt[rank] < timeout {
			expected++
		}
	}
	return false
}

// add adds up and unmasks slice i once it has arrived for all updates of the set, and requests what is missing.
func (s *sliceSums) add(i int, c choice) error {
	r := s.r
	m := s.r.masking
	updates := make([]Source, 0, len(c.Included))
	for _, e := range c.Included {
		state := m.stateOf(e)
		if state == nil {
			continue
		}
		if content := state.slice(i); content != nil {
			updates = append(updates, content)
		} else if !state.requested.has(i) && (e.Party != r.cfg.Self || r.own.deal == nil) { // this hospital's own update is computed again
			m.requestSlices(e.Party, state, func(slice int) bool { return slice == i })
		}
	}
	if len(updates) < len(c.Included) {
		return nil
	}

	first, count := s.slicing.span(i)
	parts, err := r.cfg.Spool.store(s.addUp(updates, first, count))
	if err != nil {
		return fmt.Errorf("add up slice %d: %w", i, err)
	}

	for _, posted := range s.slices[i].posted[r.cfg.Self] {
		if posted != parts[0].Ref.Root {
			return fmt.Errorf("the sum of slice %d computed after the restart is not the one that was posted", i)
		}
	}

	s.slices[i].mine = &parts[0]
	r.out.Serve = append(r.out.Serve, parts[0])
	r.changed = true
	return nil
}

// post broadcasts the roots of this hospital's sums: its regular slices in one message, and each slice that it took over in its
// own.
func (s *sliceSums) post() error {
	var first []Hash
	own := s.slicing.slicesRanked(s.r.cfg.Self, s.slicing.adders())
	for _, i := range own {
		if mine := s.slices[i].mine; mine != nil {
			first = append(first, mine.Ref.Root)
		}
	}
	if len(first) == len(own) && len(own) > 0 {
		if err := s.r.broadcast(sumSlot(0), sumPayload{first}.encode()); err != nil {
			return err
		}
	}

	for i, sum := range s.slices {
		if sum.mine == nil || s.slicing.rank(i, s.r.cfg.Self) < s.slicing.adders() {
			continue
		}
		if err := s.r.broadcast(sumSlot(Party(i+1)), sumPayload{[]Hash{sum.mine.Ref.Root}}.encode()); err != nil {
			return err
		}
	}
	return nil
}

// settle determines the correct sum of a slice and fetches it. If enough witnesses contradict this hospital's own sum, its hardware
// is faulty and it must stop.
func (s *sliceSums) settle(i int) error {
	r := s.r
	sum := s.slices[i]
	agreed := sum.witnesses.Len() >= s.slicing.adders()
	switch {
	case agreed && sum.mine != nil && sum.mine.Ref.Root != sum.best:
		return fmt.Errorf("%d hospitals have another sum of slice %d than this one: its disk or its memory is damaged",
			sum.witnesses.Len(), i)
	case sum.content != nil:
	case sum.mine != nil:
		// This hospital uses its own sum without waiting for witnesses. The first case still applies if they contradict it later.
		sum.root = sum.mine.Ref.Root
		sum.settled = true
		sum.content = sum.mine.Source
	case agreed:
		sum.root = sum.best
		sum.settled = true
		// The source varies with hospital and slice, which spreads the load.
		from := sum.witnesses.Parties()
		sum.content = r.fetch(from[(int(r.cfg.Self)+i)%len(from)], s.slicing.sumRef(i, sum.root), nil)
	}
	return nil
}

// unmask removes the masks from a sum that was added up before the opening.
func (s *sliceSums) unmask(c choice) error {
	masked := s.r.masking.presum.certifiedSum(c)
	if masked == nil || s.addUp == nil {
		return s.r.abortIfStalled(s.r.openers().Len())
	}
	return s.finish(c, s.addUp([]Source{masked}, 0, masked.Chunks()))
}

// finish decodes the sum of the certified set, and posts the result.
func (s *sliceSums) finish(c choice, vector Source) error {
	r := s.r
	sum := r.own.deal.sumBuffer(r.cfg.Description.Length)
	size := int(r.cfg.Description.Modulus) / 8 // of a value, in bytes
	err := cores.TrySpans(vector.Chunks(), ChunksPerCore, func(from, to int) error {
		buf := make([]byte, 0, s.slicing.chunk)
		for i := from; i < to; i++ {
			lanes, err := ReadChunk(vector, i, buf)
			if err != nil {
				return fmt.Errorf("read chunk %d of the sum: %w", i, err)
			}
			s.slicer.Values(sum[i*s.slicing.chunk/size:][:len(lanes)/size], lanes)
		}
		return nil
	})
	if err != nil {
		return err
	}

	return r.postSum(sum, c)
}

// waitingFor returns, for Status, hospitals of which at least one must respond: those that have posted the sum of the first missing
// slice, or that hold the slice.
func (s *sliceSums) waitingFor() Set {
	r := s.r
	if c := r.agreement.decided; c != nil && c.presummed() {
		return c.Holders.Minus(NewSet(r.cfg.Self))
	}

	for i, sum := range s.slices {
		if sum.content != nil {
			continue
		}
		by := sum.witnesses
		if sum.settled {
			return by
		}
		for _, p := range r.masking.attests.senders.Parties() {
			if r.masking.attests.latest[p].payload.Claim.has(i) {
				by.Add(p)
			}
		}
		return by.Minus(NewSet(r.cfg.Self))
	}
	return Set{}
}
