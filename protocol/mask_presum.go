package protocol

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
)

// Adder is a Slicer whose masked updates can be added up before the opening. See Config.AddFirst.
type Adder interface {
	// AddMasked is an AddUp that removes no mask.
	AddMasked(updates []Source, first, count int) Source
	// Checksum returns a short linear function of a masked vector.
	Checksum(vector Source) ([]byte, error)
	// AddChecksums returns the checksum of a sum from the checksums of its terms, or nil if one of them is malformed.
	AddChecksums(checksums [][]byte) []byte
}

// maxChecksum limits the checksum of a masked update, in bytes.
const maxChecksum = 256

// presum adds up the masked updates of a sliced round before the opening.
//
// Where slices are added after the opening, c+1 hospitals must hold every slice of every update, because a slice that is lost
// then would stop the round for good. But adding needs no opening: the sum of the masked updates is still hidden by every
// hospital's own mask. So each slice is sent to one adder only, and the copies are made of the masked sum, which every hospital
// needs anyway:
//
//  1. Every slice has an adder among the hospitals that joined. It fetches that slice of all their updates, and posts the root of
//     the sum.
//  2. Every hospital fetches all slices of the masked sum, compares them with the checksums of the updates, and attests the
//     choice that consists of those updates and those roots.
//  3. That choice can be proposed with LeastHolders attestations. They are more than c, so the masked sum survives any dropouts,
//     including those of its adders.
//
// A hospital falls back to holding copies of the updates (mask_slice.go) when one that joined drops out or is convicted, a checksum is wrong
// or absent, the deadline for deals passes, or another hospital claims copies. The two ways use separate attestations and only
// meet in the agreement, which certifies one choice, so at most one set is opened.
type presum struct {
	m       *masking
	adder   Adder      // nil if this hospital only follows the others
	adders  []Party    // by slice; nil until it is known who joined
	roots   [][]Hash   // by party: the sums of its slices, as posted
	own     []*Part    // by slice: this hospital's sums
	holding []*Message // by party: its attestation of a masked sum

	choice  choice // without holders; empty until all updates and roots are posted
	id      Hash   // of choice
	checked bool   // the masked sum has arrived and was compared with the checksums
	faulty  bool   // an adder or a checksum is wrong, or a hospital does not take part

	fellBack   bool
	fellBackAt uint64 // tick
}

// mayPresum reports whether a round may add before it opens. With f > 0 a slice would need f+1 adders, which saves little.
func (d Description) mayPresum() bool { return d.Thresholds.Liars == 0 && d.slicing() != nil }

func newPresum(m *masking) *presum {
	r := m.r
	s := &presum{
		m:       m,
		roots:   make([][]Hash, r.t.Parties+1),
		own:     make([]*Part, m.slicing.count),
		holding: make([]*Message, r.t.Parties+1),
	}
	if r.cfg.AddFirst {
		s.adder, _ = r.scheme.(Adder)
	}
	return s
}

// assignAdders returns the adder of each slice: the first hospital in its order, if that has joined. The other slices are spread
// evenly over the hospitals that joined.
func (s *slicing) assignAdders(joined Set) []Party {
	members, adders := joined.Parties(), make([]Party, s.count)
	next := int(s.round % uint64(len(members)))
	for i := range adders {
		if adders[i] = s.partyAt(i, 0); !joined.Has(adders[i]) {
			adders[i], next = members[next], (next+1)%len(members)
		}
	}
	return adders
}

// checksum returns the checksum to post with this hospital's masked update. Without one the others fall back at once.
func (s *presum) checksum(update Source) ([]byte, error) {
	if s == nil || s.adder == nil {
		return nil, nil
	}
	return s.adder.Checksum(update)
}

// advance takes the next steps once it is known who joined. They continue after a fallback, because the masked sum may still be
// complete first, and after the agreement on it, because an adder that restarts has to serve its slices again.
func (s *presum) advance(joined Set) error {
	if s == nil {
		return nil
	}
	r := s.m.r
	if s.adders == nil {
		s.adders = s.m.slicing.assignAdders(joined)
	}

	decided := r.agreement.decided
	if s.adder != nil && (decided == nil || decided.presummed()) {
		if err := s.add(joined); err != nil {
			return err
		}
	}
	if s.adder != nil && decided == nil {
		if err := s.attest(joined); err != nil {
			return err
		}
	}

	if !s.fellBack && s.mustFallBack(joined) {
		s.fellBack, s.fellBackAt, r.changed = true, r.tick, true
	}
	return nil
}

// mustFallBack reports whether to stop relying on the masked sum alone. A hospital that attests copies needs the others to do the
// same, so it takes them along.
func (s *presum) mustFallBack(joined Set) bool {
	r := s.m.r
	if c := r.agreement.decided; c != nil {
		return !c.presummed()
	}
	if s.adder == nil || s.faulty || s.m.attests.senders != (Set{}) || joined.And(r.convicted) != (Set{}) {
		return true
	}
	dropout := joined.And(r.absent) != (Set{}) && s.holders().Len() < r.t.LeastHolders()
	return dropout || r.tick-s.m.began >= uint64(r.cfg.Description.Deadlines.Deal)
}

// sparesCopies reports whether this hospital need not hold copies of the masked updates.
func (s *presum) sparesCopies() bool {
	if s == nil {
		return false
	}
	c := s.m.r.agreement.decided
	return !s.fellBack || c != nil && c.presummed()
}

// update returns the masked update of a hospital that joined, or nil if it is not posted yet.
func (s *presum) update(p Party) *maskedState {
	for _, state := range s.m.posts[p] {
		if state.payload.Joined == s.m.join.decidedID {
			return state
		}
	}
	return nil
}

// slicesOf lists the slices that a hospital adds up.
func (s *presum) slicesOf(p Party) (list []int) {
	for i, adder := range s.adders {
		if adder == p {
			list = append(list, i)
		}
	}
	return list
}

// add fetches this hospital's slices of all updates, adds them up, and posts the roots.
func (s *presum) add(joined Set) error {
	r, m := s.m.r, s.m
	mine := s.slicesOf(r.cfg.Self)
	if len(mine) == 0 || s.own[mine[0]] != nil {
		return nil
	}

	var states []*maskedState
	wanted := m.slicing.newClaim(mine...)
	for _, p := range joined.Parties() {
		state := s.update(p)
		if state == nil {
			continue
		}
		if p != r.cfg.Self {
			m.requestSlices(p, state, wanted.has)
		}
		if state.has(wanted) {
			states = append(states, state)
		}
	}
	if len(states) < joined.Len() {
		return nil
	}

	var roots []Hash
	for _, i := range mine {
		updates := make([]Source, len(states))
		for j, state := range states {
			updates[j] = state.slice(i)
		}
		first, count := m.slicing.span(i)
		parts, err := r.spool(s.adder.AddMasked(updates, first, count))
		if err != nil {
			return fmt.Errorf("add up slice %d: %w", i, err)
		}
		s.own[i], roots = &parts[0], append(roots, parts[0].Ref.Root)
		r.out.Serve = append(r.out.Serve, parts[0])
	}
	r.changed = true
	return r.broadcast(Slot{Phase: Mask, Step: stepPresum}, presumPayload{roots}.encode())
}

// attest fetches the slices of the masked sum as their roots are posted. When all have arrived and match the checksums, it attests
// the choice. Fetched parts are durable before that message is sent.
func (s *presum) attest(joined Set) error {
	r := s.m.r
	if s.checked || s.faulty {
		return nil
	}

	var included []partyHash
	var checksums [][]byte
	for _, p := range joined.Parties() {
		state, roots := s.update(p), s.roots[p]
		if state != nil && state.payload.Checksum == nil || roots != nil && len(roots) != len(s.slicesOf(p)) {
			s.faulty = true
			return nil
		}
		if state != nil {
			included, checksums = append(included, partyHash{p, state.id}), append(checksums, state.payload.Checksum)
		}
	}

	roots, contents := make([]Hash, len(s.adders)), make([]Source, len(s.adders))
	for _, p := range joined.Parties() {
		for at, i := range s.slicesOf(p)[:len(s.roots[p])] {
			roots[i] = s.roots[p][at]
			if p != r.cfg.Self || s.own[i] != nil { // after a restart, add computes it again
				contents[i] = s.content(i, roots[i], p)
			}
		}
	}
	if len(included) < joined.Len() || slices.Contains(roots, Hash{}) {
		return nil
	}
	if s.choice.aborts() {
		s.choice = choice{Included: included, Sums: roots}
		s.id, r.changed = s.choice.id(r.hash), true
	}
	if anyMissing(contents) {
		return nil
	}

	got, err := s.adder.Checksum(slicedVector{s.m.slicing, contents})
	if err != nil && !isInvalid(err) {
		return fmt.Errorf("check the masked sum: %w", err)
	}
	s.checked, s.faulty = true, err != nil || !bytes.Equal(got, s.adder.AddChecksums(checksums))
	if s.faulty {
		return nil
	}
	return r.broadcast(Slot{Phase: Mask, Step: stepHoldsSum}, holdsSumPayload{s.id}.encode())
}

func anyMissing(contents []Source) bool {
	return slices.ContainsFunc(contents, func(s Source) bool { return s == nil })
}

// content returns a slice of the masked sum, or nil while it is being fetched.
func (s *presum) content(slice int, root Hash, from Party) Source {
	if own := s.own[slice]; own != nil && own.Ref.Root == root {
		return own.Source
	}
	return s.m.r.fetch(from, s.m.slicing.sumRef(slice, root), nil)
}

// certifiedSum returns the masked sum of the certified choice, or nil while some of it is being fetched from its holders.
func (s *presum) certifiedSum(c choice) Source {
	self := s.m.r.cfg.Self
	holders, contents := c.Holders.Minus(NewSet(self)).Parties(), make([]Source, len(c.Sums))
	for i, root := range c.Sums {
		contents[i] = s.content(i, root, holders[(int(self)+i)%len(holders)])
	}
	if anyMissing(contents) {
		return nil
	}
	return slicedVector{s.m.slicing, contents}
}

// holders returns the hospitals that attest the same masked sum as this one knows of.
func (s *presum) holders() (set Set) {
	for p, held := range s.holding {
		if held != nil && !s.choice.aborts() && Hash(held.Payload) == s.id {
			set.Add(Party(p))
		}
	}
	return set
}

// delivered returns the hospitals from which this one has all that the masked sum needs.
func (s *presum) delivered(joined Set) (set Set) {
	for _, p := range joined.Parties() {
		if s.update(p) != nil && (s.roots[p] != nil || len(s.slicesOf(p)) == 0) {
			set.Add(p)
		}
	}
	return set
}

// presumProposal returns the proposal of the masked sum, if enough hospitals hold it and this is the agreement on the set.
func (b *byzantineAgreement) presumProposal() (p proposalPayload, ok bool) {
	r := b.r
	if b != r.agreement || r.masking == nil || r.masking.presum == nil {
		return p, false
	}
	s := r.masking.presum
	p.Choice = s.choice
	p.Choice.Holders = s.holders()
	if set := p.Choice.set(); p.Choice.Holders.Len() < r.t.LeastHolders() || set.And(r.convicted) != (Set{}) || !r.cfg.admits(set) {
		return p, false
	}

	for _, h := range p.Choice.Holders.Parties() {
		p.Attests = append(p.Attests, attestRow{From: h, Signature: s.holding[h].Signature})
	}
	return p, true
}

// justifiesPresum reports whether all holders of a proposed masked sum have signed that they hold it.
func (p proposalPayload) justifiesPresum(d Description, hash Hash, phase Phase, signed func(Message) bool) bool {
	if phase != Agree || !d.mayPresum() || len(p.Choice.Sums) != d.slicing().count || len(p.Roots) > 0 {
		return false
	}

	var attesting Set
	m := Message{
		Round:       d.Round,
		Description: hash,
		Slot:        Slot{Phase: Mask, Step: stepHoldsSum},
		Payload:     holdsSumPayload{p.Choice.id(hash)}.encode(),
	}
	for _, row := range p.Attests {
		m.From, m.Signature = row.From, row.Signature
		if !p.Choice.Holders.Has(row.From) || row.View != 0 || len(row.Claim) > 0 || !signed(m) {
			return false
		}
		attesting.Add(row.From)
	}
	return attesting == p.Choice.Holders
}

// presumPayload has the roots of the sender's slices of the masked sum, in ascending order of the slices.
type presumPayload struct{ Roots []Hash }

func (p presumPayload) encode() []byte { return appendHashes(nil, p.Roots) }

func decodePresum(data []byte) (p presumPayload, err error) {
	r := reader{data: data}
	p.Roots = r.roots()
	return p, r.end()
}

// holdsSumPayload attests that the sender has the whole masked sum of a choice on its disk.
type holdsSumPayload struct{ Choice Hash }

func (p holdsSumPayload) encode() []byte { return p.Choice[:] }

func decodeHoldsSum(data []byte) (p holdsSumPayload, err error) {
	r := reader{data: data}
	p.Choice = r.hash()
	return p, r.end()
}

func appendHashes(dst []byte, list []Hash) []byte {
	dst = binary.BigEndian.AppendUint16(dst, uint16(len(list)))
	for _, h := range list {
		dst = append(dst, h[:]...)
	}
	return dst
}

// roots reads the roots of one slice or more.
func (r *reader) roots() (list []Hash) {
	for range r.count(MaxParties) {
		if list = append(list, r.hash()); r.err != nil {
			return nil
		}
	}
	if len(list) == 0 {
		r.fail("an empty list of roots")
	}
	return list
}
