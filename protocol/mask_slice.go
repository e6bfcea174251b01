package protocol

import (
	"fmt"
	"slices"
)

// slicing divides the masked updates of a sliced round into slices of whole chunks. Only a few hospitals replicate and add up each
// slice (reduce-scatter, then all-gather), so a hospital's traffic does not grow with n. The chunk size is chosen to make the
// slices nearly equal.
//
// Every slice ranks all hospitals in its own order. The first f+c+1 replicate it, so that one replica is at an honest hospital that
// stays online. The first max(2, f+1) of them add it up, and hospitals of later rank take over when needed.
type slicing struct {
	t              Thresholds
	round          uint64
	size           int // of a vector, bytes
	chunk          int // of every chunk but the last, bytes
	chunksPerSlice int // in every slice but the last
	count          int // slices, at most one for each hospital
}

// slicing returns how the vectors of the round are divided, or nil if the round is not sliced.
func (d Description) slicing() *slicing {
	if !d.Sliced || d.Thresholds.Validate() != nil || d.Length > MaxPart || d.maskedSize() < 1 || d.maskedSize() > MaxPart {
		return nil
	}

	// Aim at one slice for each hospital: take the fewest chunks of at most ChunkSize that hold an nth of the vector, and then the
	// smallest chunk size, in whole blocks, with which n such slices cover it.
	const block = 16 // bytes of an AES block; a mask's keystream can start only at a block
	n := d.Thresholds.Parties
	size := int(d.maskedSize())
	s := &slicing{
		t:              d.Thresholds,
		round:          d.Round,
		size:           size,
		chunksPerSlice: max(1, ceilDiv(size, n*ChunkSize)),
	}
	s.chunk = block * ceilDiv(size, n*s.chunksPerSlice*block)
	s.count = ceilDiv(s.chunks(), s.chunksPerSlice)
	return s
}

func ceilDiv(a, b int) int { return (a + b - 1) / b }

// chunks returns how many chunks a vector has.
func (s *slicing) chunks() int { return ceilDiv(s.size, s.chunk) }

// span returns the first chunk of a slice, and how many there are.
func (s *slicing) span(slice int) (first, count int) {
	first = slice * s.chunksPerSlice
	return first, min(s.chunksPerSlice, s.chunks()-first)
}

// chunkLength returns how many bytes a chunk has.
func (s *slicing) chunkLength(chunk int) int { return min(s.chunk, s.size-chunk*s.chunk) }

// sliceLength returns how many bytes a slice has.
func (s *slicing) sliceLength(slice int) int {
	first, count := s.span(slice)
	return min(s.size, (first+count)*s.chunk) - first*s.chunk
}

// sumRef returns the content address of a slice's sum with this root.
func (s *slicing) sumRef(slice int, root Hash) Ref {
	_, count := s.span(slice)
	return Ref{Root: root, Chunks: uint32(count), Size: uint64(s.sliceLength(slice))}
}

// slicedVector is a Source of a whole vector, read from a part for each slice. A chunk of the wrong length is *Invalid.
type slicedVector struct {
	slicing *slicing
	slices  []Source
}

func (v slicedVector) Chunks() int { return v.slicing.chunks() }

func (v slicedVector) Chunk(i int) ([]byte, error) { return v.ChunkInto(i, nil) }

func (v slicedVector) ChunkInto(i int, buf []byte) ([]byte, error) {
	chunk, err := ReadChunk(v.slices[i/v.slicing.chunksPerSlice], i%v.slicing.chunksPerSlice, buf)
	if err == nil && len(chunk) != v.slicing.chunkLength(i) {
		return nil, &Invalid{fmt.Sprintf("%d bytes instead of %d", len(chunk), v.slicing.chunkLength(i))}
	}
	return chunk, err
}

// partyAt returns the hospital with the given rank, from 0, in a slice's order. The orders start evenly spaced around the roster,
// and rotate with the round.
func (s *slicing) partyAt(slice, rank int) Party {
	n := s.t.Parties
	return Party((slice*n/s.count+int(s.round%uint64(n))+rank)%n) + 1
}

// rank is the inverse of partyAt.
func (s *slicing) rank(slice int, p Party) int {
	n := s.t.Parties
	return (int(p) - int(s.partyAt(slice, 0)) + n) % n
}

// replicas returns f+c+1, the number of hospitals that must hold each slice for one of them to be honest and online.
func (s *slicing) replicas() int { return s.t.Missing() + 1 }

// maxReplicas returns how many hospitals may be called on to hold a slice. Among that many, f+c+1 are honest and online.
func (s *slicing) maxReplicas() int { return 2*s.t.Missing() + 1 }

// adders returns how many hospitals must post the same sum of a slice: f+1, so that one is honest, and at least two, so that a
// single faulty machine cannot give everybody a wrong sum.
func (s *slicing) adders() int { return s.t.minWitnesses() }

// slicesRanked lists the slices in which a hospital's rank is below ranks.
func (s *slicing) slicesRanked(p Party, ranks int) (list []int) {
	for i := range s.count {
		if s.rank(i, p) < ranks {
			list = append(list, i)
		}
	}
	return list
}

// claim is a bitmap of the slices that a hospital holds: slice i is bit i%8 of byte i/8. It is empty if the round is not sliced.
type claim []byte

const maxClaim = MaxParties / 8

func (s *slicing) newClaim(slices ...int) claim {
	c := make(claim, s.claimSize())
	for _, i := range slices {
		c.add(i)
	}
	return c
}

// claimSize returns the length of a claim, or 0 if the round is not sliced.
func (s *slicing) claimSize() int {
	if s == nil {
		return 0
	}
	return ceilDiv(s.count, 8)
}

// fits reports whether c has the right length for this round, and no bit beyond the last slice.
func (s *slicing) fits(c claim) bool {
	return len(c) == s.claimSize() && (s == nil || s.count%8 == 0 || c[len(c)-1]>>(s.count%8) == 0)
}

func (c claim) add(slice int) { c[slice/8] |= 1 << (slice % 8) }

func (c claim) has(slice int) bool { return c[slice/8]>>(slice%8)&1 == 1 }

// within reports whether c is a subset of another claim of the round.
func (c claim) within(other claim) bool {
	for i := range c {
		if c[i]&^other[i] != 0 {
			return false
		}
	}
	return true
}

// uncovered lists the slices that fewer than f+c+1 of the holders claim. It lists none if the round is not sliced.
func (s *slicing) uncovered(holders Set, claimed func(Party) claim) (list []int) {
	if s == nil {
		return nil
	}

	count := make([]int, s.count)
	for _, p := range holders.Parties() {
		c := claimed(p)
		for i := range count {
			if c.has(i) {
				count[i]++
			}
		}
	}

	for i, replicas := range count {
		if replicas < s.replicas() {
			list = append(list, i)
		}
	}
	return list
}

// slicingAt returns the slicing for attestations in a slot, or nil.
func (d Description) slicingAt(slot Slot) *slicing {
	if slot.Phase == Mask && slot.Step == stepAttestMasked {
		return d.slicing()
	}
	return nil
}

// sumSlot returns the slot for sums of slices. Subject 0 carries all slices of which the sender is a regular adder, and subject i+1
// carries slice i if the sender has taken it over.
func sumSlot(subject Party) Slot { return Slot{Phase: Combine, Step: stepSum, Subject: subject} }

// sumPayload has the roots of sums of slices, in ascending order.
type sumPayload struct{ Roots []Hash }

func (p sumPayload) encode() []byte { return appendHashes(nil, p.Roots) }

func decodeSum(data []byte) (p sumPayload, err error) {
	r := reader{data: data}
	for range r.count(MaxParties) {
		p.Roots = append(p.Roots, r.hash())
		if r.err != nil {
			return p, r.err
		}
	}
	return p, r.end()
}

// slicesIn lists the slices whose sums belong in a sender's slot, or returns an error if the sender has no such slot. Each slice
// has exactly one slot for each sender, so two different sums are always an equivocation.
func (s *slicing) slicesIn(from, subject Party) ([]int, error) {
	switch slice := int(subject) - 1; {
	case s == nil:
		return nil, fmt.Errorf("sums of slices in a round that is not sliced")
	case subject == 0:
		return s.slicesRanked(from, s.adders()), nil
	case slice >= s.count || s.rank(slice, from) < s.adders():
		return nil, fmt.Errorf("the sum is of slice %d, for which hospital %d does not step in", slice, from)
	default:
		return []int{slice}, nil
	}
}

func (p sumPayload) check(s *slicing, m Message) error {
	covered, err := s.slicesIn(m.From, m.Slot.Subject)
	if err == nil && len(covered) != len(p.Roots) {
		err = fmt.Errorf("there are %d sums for %d slices", len(p.Roots), len(covered))
	}
	return err
}

// blame accuses every hospital whose sum of slice i differs from right, the root that the witnesses in by have posted.
func (s *sliceSums) blame(i int, right Hash, by Set) {
	r := s.r
	// messageOf finds the message of p whose root for slice i equals root or, if right is false, differs from it.
	messageOf := func(p Party, right bool, root Hash) (Message, bool) {
		subject := Party(0)
		if s.slicing.rank(i, p) >= s.slicing.adders() {
			subject = Party(i + 1)
		}
		return r.findMessage(p, sumSlot(subject), func(content any) bool {
			covered, _ := s.slicing.slicesIn(p, subject)
			for at, slice := range covered {
				if slice == i {
					return (content.(sumPayload).Roots[at] == root) == right
				}
			}
			return false
		})
	}

	for _, p := range r.all.Minus(r.convicted).Parties() {
		if !slices.ContainsFunc(s.slices[i].posted[p], func(root Hash) bool { return root != right }) {
			continue
		}
		wrong, ok := messageOf(p, false, right)
		if !ok {
			continue
		}

		messages := []Message{wrong}
		for _, other := range by.Parties()[:s.slicing.adders()] { // p is not among them, as two roots would have convicted it
			m, _ := messageOf(other, true, right)
			messages = append(messages, m)
		}
		r.accuse(WrongSum, p, messages...)
	}
}

// verifySum checks that the first message contradicts enough witnesses, which agree with each other on the sum of some slice.
func (e Evidence) verifySum() error {
	slicing := e.Description.slicing()
	roots := func(m Message) (map[int]Hash, error) {
		p, err := contentOf[sumPayload](m)
		if err == nil {
			err = p.check(slicing, m)
		}
		if err != nil {
			return nil, err
		}
		covered, _ := slicing.slicesIn(m.From, m.Slot.Subject)
		sums := map[int]Hash{}
		for i, slice := range covered {
			sums[slice] = p.Roots[i]
		}
		return sums, nil
	}

	wrong, err := roots(e.Messages[0])
	if err != nil {
		return err
	}

	agree := map[int]map[Hash]Set{} // by slice and root: the hospitals that posted it
	for _, m := range e.Messages[1:] {
		others, err := roots(m)
		if err != nil {
			return err
		}
		for slice, root := range others {
			if agree[slice] == nil {
				agree[slice] = map[Hash]Set{}
			}
			set := agree[slice][root]
			set.Add(m.From)
			agree[slice][root] = set.Minus(NewSet(e.Liar))
		}
	}

	for slice, root := range wrong {
		for other, by := range agree[slice] {
			if other != root && by.Len() >= slicing.adders() {
				return nil
			}
		}
	}
	return fmt.Errorf("no slice of which %d others have another sum", slicing.adders())
}

// The functions below replicate the slices of the masked updates. A hospital fetches the slices in which it ranks among the first
// f+c+1 and claims them in its attestation, which asserts that it holds those slices of every update listed.
//
// A choice is valid only if f+c+1 of its holders claim each slice, so that one replica survives Byzantine hospitals and dropouts.
// If hospitals are offline, silent or attest less than the others, a slice has too few claims, and the next in its order take it
// over, up to rank 2(f+c)+1.

// duty is the set of slices that this hospital must replicate.
type duty struct {
	initial   claim    // by its rank
	takenOver claim    // from hospitals that failed to claim them
	since     []uint64 // by slice: tick at which it was taken over
	checked   uint64   // tick of the last repairCoverage
}

func (s *slicing) newDuty(self Party) *duty {
	return &duty{initial: s.newClaim(s.slicesRanked(self, s.replicas())...), takenOver: s.newClaim(), since: make([]uint64, s.count)}
}

func (d *duty) has(slice int) bool { return d.initial.has(slice) || d.takenOver.has(slice) }

func (m *masking) takeOver(slice int) {
	if d := m.duty; !d.has(slice) {
		d.takenOver.add(slice)
		d.since[slice] = m.r.tick
		m.r.changed = true
	}
}

// slice returns the source of the chunks of one slice of a masked update, or nil.
func (state *maskedState) slice(i int) Source {
	if state.held != nil {
		return state.held
	}
	return state.slices[i]
}

// has reports whether all these slices of a masked update have arrived.
func (state *maskedState) has(c claim) bool {
	for i := range state.slices {
		if c.has(i) && state.slice(i) == nil {
			return false
		}
	}
	return true
}

// requestSlices requests the wanted slices of a masked update that it has neither received nor requested, merging adjacent slices
// into one range.
func (m *masking) requestSlices(from Party, state *maskedState, wanted func(slice int) bool) {
	ref := state.payload.Body.Part
	begin := -1
	// begin is the first slice of the current run of wanted ones. The extra iteration ends a run that reaches the last slice.
	for i := range m.slicing.count + 1 {
		if i < m.slicing.count && wanted(i) && !state.requested.has(i) && state.slice(i) == nil {
			state.requested.add(i)
			if begin < 0 {
				begin = i
			}
		} else if begin >= 0 {
			first, _ := m.slicing.span(begin)
			last, count := m.slicing.span(i - 1)
			m.r.request(Want{
				From:  from,
				Ref:   ref,
				First: uint32(first),
				Count: uint32(last + count - first),
				Each:  uint32(m.slicing.chunk),

				Transient: m.presum.isTransient(),
			})
			begin = -1
		}
	}
}

// receiveChunks records the slices of masked updates that a fetched range of chunks covers.
func (m *masking) receiveChunks(e Fetched) {
	for _, states := range m.posts {
		for _, state := range states {
			if state.payload.Body.Part != e.Ref {
				continue
			}
			for i := range state.slices {
				if first, count := m.slicing.span(i); first >= int(e.First) && first+count <= int(e.First+e.Count) {
					state.slices[i] = e.Source
					m.r.changed = true
				}
			}
		}
	}
}

// fetchSlices requests this hospital's slices of all masked updates. Each hospital starts at its own position in the roster, which
// spreads the load.
func (m *masking) fetchSlices(c choice) {
	parties := c.set().Parties()
	next, _ := slices.BinarySearch(parties, m.r.cfg.Self)
	for i := range parties {
		p := parties[(next+i)%len(parties)]
		for _, state := range m.posts[p] {
			all := m.duty.initial.within(state.requested) && m.duty.takenOver.within(state.requested)
			if p != m.r.cfg.Self && state.payload.Joined == m.join.decidedID && !all {
				m.requestSlices(p, state, m.duty.has)
			}
		}
	}
}

// attestSlices attests the masked updates that have arrived, and claims this hospital's slices of them. A slice that was taken over
// is claimed once it has arrived for all those updates, or after a timeout for enough of them.
func (m *masking) attestSlices(c choice) error {
	r := m.r
	d := m.duty
	last := m.attests.latest[m.r.cfg.Self]
	lacking := m.repairCoverage()

	held, _ := m.held()
	p := attestPayload{Held: held, Claim: slices.Clone(d.initial)}
	for i := range m.slicing.count {
		claimed := last != nil && last.payload.Claim.has(i)
		if claimed { // recovers the duty after a restart
			m.takeOver(i)
		}
		if !d.takenOver.has(i) {
			continue
		}
		withSlice := slices.DeleteFunc(slices.Clone(p.Held), func(e partyHash) bool { return m.stateOf(e).slice(i) == nil })
		overdue := r.transferOverdue(d.since[i], r.cfg.Description.Deadlines.Attest, m.copyBytes()) && slices.Contains(lacking, i)
		if claimed || len(withSlice) == len(p.Held) || overdue && len(withSlice) >= r.minSet {
			p.Claim.add(i)
			p.Held = withSlice // omit updates of which nobody serves this slice
		}
	}

	var parties Set
	for _, e := range p.Held {
		parties.Add(e.Party)
	}
	return m.attest(p, c.set().Minus(parties))
}

// repairCoverage returns the slices that too few holders of the current candidate claim, and takes over those for which this
// hospital ranks high enough. It runs at most once a tick.
//
// Only a Byzantine hospital's update can stay unavailable. At least f+c+1 of the first 2(f+c)+1 hospitals in a slice's order are
// honest and online, and they then attest without that update, so it has too few holders and is dropped as the least attested.
func (m *masking) repairCoverage() (lacking []int) {
	a := m.attests
	r := m.r
	if m.duty.checked == r.tick || !a.complete(uint64(r.cfg.Description.Deadlines.Attest)) {
		return nil
	}
	m.duty.checked = r.tick

	c, ok := a.candidateAmong(r.all.Minus(r.convicted))
	if !ok {
		c, ok = a.candidateAmong(r.all)
	}
	if !ok {
		return nil
	}

	lacking = a.uncovered(c.Holders)
	for _, i := range lacking {
		if m.slicing.rank(i, r.cfg.Self) < m.slicing.maxReplicas() {
			m.takeOver(i)
		}
	}
	return lacking
}

func (a *attestations) uncovered(holders Set) []int {
	return a.slicing.uncovered(holders, func(p Party) claim { return a.latest[p].payload.Claim })
}
