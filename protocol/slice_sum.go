package protocol

import (
	"fmt"
	"slices"
)

// Slicer is a Scheme whose masked updates can be added up slice by slice.
type Slicer interface {
	// Unmask reconstructs, from openings of a set, the masks that still hide its sum. Errors are those of Scheme.Combine.
	Unmask(set Certified, openings []Post) (AddUp, error)
	// Values reads chunks of a sum.
	Values(into Vector, lanes []byte)
}

// AddUp returns the sum of count chunks of all masked updates of a set. Chunk i of the result is the sum of the chunks first+i,
// and has their length.
type AddUp func(updates []Source, first, count int) Source

// sums replaces one large sum in a sliced round. The first f+1 hospitals of a slice's order add it up, and post the root of their
// sum. A root that f+1 hospitals post is right, because one of them is honest. All hospitals then fetch that slice from one of
// them. Hospitals may be silent or missing, or contradict each other. Then the next ones in the order also add the slice up from
// the committed updates, until f+1 agree. A hospital that had posted another root is a liar, and the others' signatures prove it.
type sums struct {
	r       *Round
	slicing *slicing
	slicer  Slicer
	addUp   AddUp // nil until enough openings are here
	slices  []*slicedSum
}

// slicedSum holds the sum of one slice.
type slicedSum struct {
	posted  map[Party][]Hash // roots; a liar may have several
	best    Hash             // the root that most have posted
	by      Set              // hospitals that have posted best
	called  []uint64         // by place: 1 + the tick at which it was that hospital's turn
	mine    *Part            // this hospital's own sum
	root    Hash             // the right root
	settled bool             // the right root is known
	content Source           // of the right root
}

func newSums(r *Round, slicing *slicing) (*sums, error) {
	slicer, ok := r.scheme.(Slicer)
	if !ok {
		return nil, fmt.Errorf("scheme %s has no slices", r.scheme.Name())
	}
	s := &sums{r: r, slicing: slicing, slicer: slicer}
	for range slicing.count {
		s.slices = append(s.slices, &slicedSum{posted: map[Party][]Hash{}, called: make([]uint64, r.t.Parties)})
	}
	return s, nil
}

func (s *sums) keep(m Message, p sumPayload) {
	of, _ := s.slicing.summed(m.From, m.Slot.Subject) // it was checked when the message was accepted
	for i, slice := range of {
		s.count(slice, m.From, p.Roots[i])
	}
}

// count records that a hospital has posted a root of a slice. If f+1 then agree, it accuses the hospitals that have posted
// another root.
func (s *sums) count(i int, from Party, root Hash) {
	sum := s.slices[i]
	sum.posted[from] = append(sum.posted[from], root)
	var by Set
	for p, roots := range sum.posted {
		if slices.Contains(roots, root) {
			by.Add(p)
		}
	}
	if by.Len() > sum.by.Len() {
		sum.best, sum.by = root, by
	}
	if sum.by.Len() >= s.slicing.adders() {
		s.blame(i, sum.best, sum.by)
	}
}

// admits reports whether a hospital's second root must count. Others post the same root, and may already rely on it.
func (s *sums) admits(m Message, p sumPayload) bool {
	of, _ := s.slicing.summed(m.From, m.Slot.Subject)
	for i, slice := range of {
		sum, agree, known := s.slices[slice], 0, false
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

// combine does the next steps for the sums of the certified set. It puts the result together when all slices are here.
func (s *sums) combine(c choice) error {
	r := s.r
	if s.addUp == nil {
		if err := r.withOpenings(c, func(set Certified, openings []Post) (err error) {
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
		if s.addUp != nil && sum.mine == nil && s.turn(i) {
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
	if lacking(contents) {
		return r.giveUp(r.openers().Len())
	}
	return s.finish(c, slicedVector{s.slicing, contents})
}

// turn reports whether this hospital has to add up a slice. Enough hospitals must have their turn for f+1 to agree. Missing
// hospitals, liars and silent ones are skipped. A liar may send one root to some hospitals and another root to others. Then a
// hospital may lack a root that satisfies others, and adopts the result from them (Round.adopt).
func (s *sums) turn(i int) bool {
	r, sum := s.r, s.slices[i]
	patience := uint64(r.cfg.Description.Deadlines.Attest)
	if s.slicing.place(i, r.cfg.Self) < s.slicing.adders() {
		return !r.own.amnesiac
	}
	if sum.settled {
		return false
	}
	coming := sum.by.Len()
	for place := range r.t.Parties {
		p := s.slicing.at(i, place)
		switch {
		case coming >= s.slicing.adders():
			return false
		case sum.posted[p] != nil:
			continue
		case sum.called[place] == 0:
			sum.called[place] = r.tick + 1
		}
		if p == r.cfg.Self {
			return !r.own.amnesiac
		}
		if !r.absent.Has(p) && !r.liars.Has(p) && r.tick+1-sum.called[place] < patience {
			coming++
		}
	}
	return false
}

// add adds up a slice when it is here for all updates in the set. It requests what is missing.
func (s *sums) add(i int, c choice) error {
	r, m := s.r, s.r.masking
	updates := make([]Source, 0, len(c.Included))
	for _, e := range c.Included {
		state := m.stateOf(e)
		if state == nil {
			continue
		}
		if content := state.slice(i); content != nil {
			updates = append(updates, content)
		} else if !state.asked.has(i) && (e.Party != r.cfg.Self || r.own.deal == nil) { // this hospital's own update is computed again
			m.ask(e.Party, state, func(slice int) bool { return slice == i })
		}
	}
	if len(updates) < len(c.Included) {
		return nil
	}
	first, count := s.slicing.span(i)
	parts, err := r.spool(s.addUp(updates, first, count))
	if err != nil {
		return fmt.Errorf("add up slice %d: %w", i, err)
	}
	for _, said := range s.slices[i].posted[r.cfg.Self] {
		if said != parts[0].Ref.Root {
			return fmt.Errorf("the sum of slice %d computed after the restart is not the one that was posted", i)
		}
	}
	s.slices[i].mine = &parts[0]
	r.out.Serve = append(r.out.Serve, parts[0])
	r.changed = true
	return nil
}

// post posts the sums that this hospital has added up.
func (s *sums) post() error {
	var first []Hash
	own := s.slicing.within(s.r.cfg.Self, s.slicing.adders())
	for _, i := range own {
		if mine := s.slices[i].mine; mine != nil {
			first = append(first, mine.Ref.Root)
		}
	}
	if len(first) == len(own) && len(own) > 0 {
		if err := s.r.say(sumSlot(0), sumPayload{first}.encode()); err != nil {
			return err
		}
	}
	for i, sum := range s.slices {
		if sum.mine == nil || s.slicing.place(i, s.r.cfg.Self) < s.slicing.adders() {
			continue
		}
		if err := s.r.say(sumSlot(Party(i+1)), sumPayload{[]Hash{sum.mine.Ref.Root}}.encode()); err != nil {
			return err
		}
	}
	return nil
}

// settle determines the right sum of a slice, and fetches it.
func (s *sums) settle(i int) error {
	r, sum := s.r, s.slices[i]
	agreed := sum.by.Len() >= s.slicing.adders()
	switch {
	case agreed && sum.mine != nil && sum.mine.Ref.Root != sum.best:
		return fmt.Errorf("%d hospitals have another sum of slice %d than this one: its disk or its memory is damaged", sum.by.Len(), i)
	case sum.content != nil:
	case sum.mine != nil:
		sum.root, sum.settled, sum.content = sum.mine.Ref.Root, true, sum.mine.Source
	case agreed:
		sum.root, sum.settled = sum.best, true
		from := sum.by.Parties()
		sum.content = r.content(from[(int(r.cfg.Self)+i)%len(from)], s.slicing.sumRef(i, sum.root), nil)
	}
	return nil
}

// unmask removes the masks from a sum that was added up before the opening.
func (s *sums) unmask(c choice) error {
	masked := s.r.masking.presum.certifiedSum(c)
	if masked == nil || s.addUp == nil {
		return s.r.giveUp(s.r.openers().Len())
	}
	return s.finish(c, s.addUp([]Source{masked}, 0, masked.Chunks()))
}

// finish decodes the sum of the certified set, and posts the result.
func (s *sums) finish(c choice, vector Source) error {
	r := s.r
	sum := r.own.deal.roomFor(r.cfg.Description.Length)
	rest, room := sum, make([]byte, 0, s.slicing.chunk)
	for i := range vector.Chunks() {
		lanes, err := ReadChunk(vector, i, room)
		if err != nil {
			return fmt.Errorf("read chunk %d of the sum: %w", i, err)
		}
		values := rest[:len(lanes)*8/int(r.cfg.Description.Modulus)]
		s.slicer.Values(values, lanes)
		rest = rest[len(values):]
	}
	return r.postSum(sum, c)
}

// waiting returns hospitals of which at least one is needed to continue. They have posted the sum of a missing slice, or hold the
// slice.
func (s *sums) waiting() Set {
	r := s.r
	if c := r.ballot.decided; c != nil && c.presummed() {
		return c.Holders.Minus(NewSet(r.cfg.Self))
	}
	for i, sum := range s.slices {
		if sum.content != nil {
			continue
		}
		by := sum.by
		if sum.settled {
			return by
		}
		for _, p := range r.masking.attests.said.Parties() {
			if r.masking.attests.latest[p].payload.Claim.has(i) {
				by.Add(p)
			}
		}
		return by.Minus(NewSet(r.cfg.Self))
	}
	return Set{}
}
