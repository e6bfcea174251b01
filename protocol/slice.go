package protocol

import (
	"fmt"
	"slices"
)

// slicing says how the masked updates of a sliced round are divided. Each slice has whole chunks, and a few hospitals hold it and
// add it up. So a hospital's traffic does not grow with n (reduce-scatter and all-gather). The chunks of a sliced round are small
// enough for slices of equal size.
//
// Every slice has its own order of all hospitals. The first f+c+1 are its holders: with f liars and c more missing, one of them
// is honest and connected. The first f+1 of these, but at least two, add the slice up. The later ones take over when they are
// needed.
type slicing struct {
	t     Thresholds
	round uint64
	size  int // of a vector, bytes
	chunk int // of every chunk but the last, bytes
	per   int // chunks in every slice but the last
	count int // slices, at most one for each hospital
}

// slicing returns how the vectors of the round are divided, or nil if the round is not sliced.
func (d Description) slicing() *slicing {
	if !d.Sliced || d.Thresholds.Validate() != nil || d.Length > MaxPart || d.maskedSize() < 1 || d.maskedSize() > MaxPart {
		return nil
	}
	const block = 16 // AES block: a mask can begin only there
	n, size := d.Thresholds.Parties, int(d.maskedSize())
	s := &slicing{
		t:     d.Thresholds,
		round: d.Round,
		size:  size,
		per:   max(1, ceilDiv(size, n*ChunkSize)),
	}
	s.chunk = block * ceilDiv(size, n*s.per*block)
	s.count = ceilDiv(s.chunks(), s.per)
	return s
}

func ceilDiv(a, b int) int { return (a + b - 1) / b }

// chunks returns how many chunks a vector has.
func (s *slicing) chunks() int { return ceilDiv(s.size, s.chunk) }

// span returns the first chunk of a slice, and how many there are.
func (s *slicing) span(slice int) (first, count int) {
	first = slice * s.per
	return first, min(s.per, s.chunks()-first)
}

// length returns how many bytes a chunk has.
func (s *slicing) length(chunk int) int { return min(s.chunk, s.size-chunk*s.chunk) }

// bytes returns how many bytes a slice has.
func (s *slicing) bytes(slice int) int {
	first, count := s.span(slice)
	return min(s.size, (first+count)*s.chunk) - first*s.chunk
}

// sumRef returns the name of the sum of a slice.
func (s *slicing) sumRef(slice int, root Hash) Ref {
	_, count := s.span(slice)
	return Ref{Root: root, Chunks: uint32(count), Size: uint64(s.bytes(slice))}
}

// slicedVector is a Source of a whole vector, read from a part for each slice. A chunk of the wrong length is *Invalid.
type slicedVector struct {
	slicing *slicing
	slices  []Source
}

func (v slicedVector) Chunks() int { return v.slicing.chunks() }

func (v slicedVector) Chunk(i int) ([]byte, error) { return v.ChunkInto(i, nil) }

func (v slicedVector) ChunkInto(i int, room []byte) ([]byte, error) {
	chunk, err := ReadChunk(v.slices[i/v.slicing.per], i%v.slicing.per, room)
	if err == nil && len(chunk) != v.slicing.length(i) {
		return nil, &Invalid{fmt.Sprintf("%d bytes instead of %d", len(chunk), v.slicing.length(i))}
	}
	return chunk, err
}

// at returns the hospital at a place of a slice's order, from 0. The orders begin evenly spread over the roster, and move on with
// the round.
func (s *slicing) at(slice, place int) Party {
	n := s.t.Parties
	return Party((slice*n/s.count+int(s.round%uint64(n))+place)%n) + 1
}

// place returns a hospital's place in a slice's order, from 0.
func (s *slicing) place(slice int, p Party) int {
	n := s.t.Parties
	return (int(p) - int(s.at(slice, 0)) + n) % n
}

// holders returns how many hospitals hold every slice. With this many, one of them is honest and connected.
func (s *slicing) holders() int { return s.t.Missing() + 1 }

// reserve returns how many hospitals may be asked to hold a slice. With this many, holders() of them are honest and connected.
func (s *slicing) reserve() int { return 2*s.t.Missing() + 1 }

// adders returns how many hospitals must post the same sum of a slice. One of them is honest. Where no liars are tolerated it
// takes two, so that one faulty machine cannot give all a wrong sum.
func (s *slicing) adders() int { return s.t.confirm() }

// within lists the slices in whose order a hospital has one of the first places.
func (s *slicing) within(p Party, places int) (list []int) {
	for i := range s.count {
		if s.place(i, p) < places {
			list = append(list, i)
		}
	}
	return list
}

// claim is a set of slices: bit i%8 of byte i/8 is slice i. It has enough bytes for all slices of the round, and none if the
// round is not sliced.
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

// fits reports whether c can be a claim in this round.
func (s *slicing) fits(c claim) bool {
	return len(c) == s.claimSize() && (s == nil || s.count%8 == 0 || c[len(c)-1]>>(s.count%8) == 0)
}

func (c claim) add(slice int) { c[slice/8] |= 1 << (slice % 8) }

func (c claim) has(slice int) bool { return c[slice/8]>>(slice%8)&1 == 1 }

// within reports whether all slices of c are in another claim of the round.
func (c claim) within(other claim) bool {
	for i := range c {
		if c[i]&^other[i] != 0 {
			return false
		}
	}
	return true
}

// uncovered lists the slices that too few of the holders claim. It lists none if the round is not sliced.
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
	for i, by := range count {
		if by < s.holders() {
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

// sumSlot returns the slot for sums of slices. Subject 0 has the slices in whose order the hospital is among the first, in one
// message. Subject slice+1 has another slice, which the hospital has taken over.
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

// summed lists the slices whose sums are in a message, or says why there is no such message. So a hospital cannot post two sums
// of one slice in different slots.
func (s *slicing) summed(from, subject Party) ([]int, error) {
	switch slice := int(subject) - 1; {
	case s == nil:
		return nil, fmt.Errorf("sums of slices in a round that is not sliced")
	case subject == 0:
		return s.within(from, s.adders()), nil
	case slice >= s.count || s.place(slice, from) < s.adders():
		return nil, fmt.Errorf("a sum of slice %d, which hospital %d does not step in for", slice, from)
	default:
		return []int{slice}, nil
	}
}

func (p sumPayload) fits(s *slicing, m Message) error {
	of, err := s.summed(m.From, m.Slot.Subject)
	if err == nil && len(of) != len(p.Roots) {
		err = fmt.Errorf("%d sums of %d slices", len(p.Roots), len(of))
	}
	return err
}

// blame records the hospitals that have posted another sum of a slice than f+1 others.
func (s *sums) blame(i int, right Hash, by Set) {
	r := s.r
	messageOf := func(p Party, right bool, root Hash) (Message, bool) {
		subject := Party(0)
		if s.slicing.place(i, p) >= s.slicing.adders() {
			subject = Party(i + 1)
		}
		return r.messageOf(p, sumSlot(subject), func(content any) bool {
			of, _ := s.slicing.summed(p, subject)
			for at, slice := range of {
				if slice == i {
					return (content.(sumPayload).Roots[at] == root) == right
				}
			}
			return false
		})
	}
	for _, p := range r.all.Minus(r.liars).Parties() {
		if !slices.ContainsFunc(s.slices[i].posted[p], func(root Hash) bool { return root != right }) {
			continue
		}
		wrong, ok := messageOf(p, false, right)
		if !ok {
			continue
		}
		messages := []Message{wrong}
		for _, other := range by.Parties()[:s.slicing.adders()] { // p is not one of them: a hospital with two roots is a proved liar
			m, _ := messageOf(other, true, right)
			messages = append(messages, m)
		}
		r.accuse(WrongSum, p, messages...)
	}
}

// verifySum compares sums of slices with those of f+1 others, one of which is honest. These agree on a slice, and differ from the
// first.
func (e Evidence) verifySum() error {
	slicing := e.Description.slicing()
	roots := func(m Message) (map[int]Hash, error) {
		p, err := contentOf[sumPayload](m)
		if err == nil {
			err = p.fits(slicing, m)
		}
		if err != nil {
			return nil, err
		}
		of, _ := slicing.summed(m.From, m.Slot.Subject)
		sums := map[int]Hash{}
		for i, slice := range of {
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

// These functions decide which hospitals hold which slices of the masked updates. A hospital holds the slices in whose order it
// is among the first f+c+1, and claims them in its attestation. It holds the claimed slices of every update that it attests.
//
// A set is acceptable when f+c+1 of its holders claim each slice. So one of them is honest and connected, whatever liars do and
// whichever hospitals leave. A slice has too few holders if hospitals are missing or silent, or attest less than the others. Then
// the next ones in its order take over, up to place 2(f+c)+1.

// duty says which slices this hospital has to hold.
type duty struct {
	first   claim    // in any case
	more    claim    // taken over from others
	since   []uint64 // by slice: tick at which it was taken over
	checked uint64   // tick of the last check by cover
}

func (s *slicing) newDuty(self Party) *duty {
	return &duty{first: s.newClaim(s.within(self, s.holders())...), more: s.newClaim(), since: make([]uint64, s.count)}
}

func (d *duty) has(slice int) bool { return d.first.has(slice) || d.more.has(slice) }

func (m *masking) stepIn(slice int) {
	if d := m.duty; !d.has(slice) {
		d.more.add(slice)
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

// has reports whether all these slices of a masked update are here.
func (state *maskedState) has(c claim) bool {
	for i := range state.slices {
		if c.has(i) && state.slice(i) == nil {
			return false
		}
	}
	return true
}

// ask requests the wanted slices of a masked update that are neither here nor requested. It combines neighbouring slices.
func (m *masking) ask(from Party, state *maskedState, wanted func(slice int) bool) {
	ref := state.payload.Body.Part
	begin := -1
	for i := range m.slicing.count + 1 {
		if i < m.slicing.count && wanted(i) && !state.asked.has(i) && state.slice(i) == nil {
			state.asked.add(i)
			if begin < 0 {
				begin = i
			}
		} else if begin >= 0 {
			first, _ := m.slicing.span(begin)
			last, count := m.slicing.span(i - 1)
			m.r.out.Want = append(m.r.out.Want, Want{
				From:  from,
				Ref:   ref,
				First: uint32(first),
				Count: uint32(last + count - first),
				Each:  uint32(m.slicing.chunk),
			})
			begin = -1
		}
	}
}

// arrived takes in chunks of masked updates.
func (m *masking) arrived(e Fetched) {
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

// holdSlices requests this hospital's slices of the posts of all that joined. Each hospital begins after its own number, so that
// the requests spread.
func (m *masking) holdSlices(c choice) {
	parties := c.set().Parties()
	next, _ := slices.BinarySearch(parties, m.r.cfg.Self)
	for i := range parties {
		p := parties[(next+i)%len(parties)]
		for _, state := range m.posts[p] {
			all := m.duty.first.within(state.asked) && m.duty.more.within(state.asked)
			if p != m.r.cfg.Self && state.payload.Joined == m.join.decidedID && !all {
				m.ask(p, state, m.duty.has)
			}
		}
	}
}

// attestSlices attests the masked updates that are here, and claims this hospital's slices of them.
func (m *masking) attestSlices(c choice) error {
	r, d, last := m.r, m.duty, m.attests.latest[m.r.cfg.Self]
	lacking := m.cover()
	held, _ := m.held()
	p := attestPayload{Held: held, Claim: slices.Clone(d.first)}
	for i := range m.slicing.count {
		claimed := last != nil && last.payload.Claim.has(i)
		if claimed { // also after a restart
			m.stepIn(i)
		}
		if !d.more.has(i) {
			continue
		}
		some := slices.DeleteFunc(slices.Clone(p.Held), func(e named) bool { return m.stateOf(e).slice(i) == nil })
		overdue := r.tick-d.since[i] >= uint64(r.cfg.Description.Deadlines.Attest) && slices.Contains(lacking, i)
		if claimed || len(some) == len(p.Held) || overdue && len(some) >= r.smallest {
			p.Claim.add(i)
			p.Held = some // without updates that no hospital serves
		}
	}
	var parties Set
	for _, e := range p.Held {
		parties.Add(e.Party)
	}
	return m.attest(p, c.set().Minus(parties))
}

// cover checks once a tick whether enough possible holders of a set have each slice. It takes over a slice if that is this
// hospital's turn.
//
// Only a liar's update cannot be fetched. Of the first 2(f+c)+1 hospitals in a slice's order, at least f+c+1 are honest and
// connected. These then attest without the update. So too few attest it for any set, and it is left out as the least attested.
func (m *masking) cover() (lacking []int) {
	a, r := m.attests, m.r
	if m.duty.checked == r.tick || !a.complete(uint64(r.cfg.Description.Deadlines.Attest)) {
		return nil
	}
	m.duty.checked = r.tick
	c, ok := a.candidateOf(r.all.Minus(r.liars))
	if !ok {
		c, ok = a.candidateOf(r.all)
	}
	if !ok {
		return nil
	}
	lacking = a.uncovered(c.Holders)
	for _, i := range lacking {
		if m.slicing.place(i, r.cfg.Self) < m.slicing.reserve() {
			m.stepIn(i)
		}
	}
	return lacking
}

func (a *attestations) uncovered(holders Set) []int {
	return a.slicing.uncovered(holders, func(p Party) claim { return a.latest[p].payload.Claim })
}
