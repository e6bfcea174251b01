package protocol

import "slices"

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
// Steps 1 and 2 are one attempt. If a dropout breaks it, nothing has been opened yet, so the next attempt adds again over the
// survivors. They are found by a roll call: a hospital that sees an attempt fail calls the roll, everybody answers with the same
// message, and the members that answer form the next set. A hospital is thus left out for its own silence, and never on another's
// word. The masked sums of two attempts differ by masked updates, which an unsliced round publishes anyway.
//
// A hospital falls back to holding copies of the updates (mask_slice.go) when adding again cannot help. Attempts and copies use
// separate attestations and only meet in the agreement, which certifies one choice, so at most one set is opened.
type presum struct {
	m        *masking
	adder    Adder      // nil if this hospital only follows the others
	attempts []*attempt // by number
	current  *attempt   // the latest that this hospital has begun; nil until it is known who joined
	closed   *attempt   // the latest whose set it knows

	holders    map[Hash]Set          // by the ID of a choice: the hospitals that attest its masked sum
	signatures map[partyHash]Message // those attestations, by holder and ID

	faulty     bool // an adder or a checksum is wrong, or a hospital does not take part
	fellBack   bool
	fellBackAt uint64 // tick
}

// mayPresum reports whether a round may add before it opens. With f > 0 a slice would need f+1 adders, which saves little.
func (d Description) mayPresum() bool { return d.Thresholds.Liars == 0 && d.slicing() != nil }

// maxAttempts bounds the attempts of a round. An attempt costs about one vector and the copies cost c+1, so there is one for each
// tolerated dropout and one to spare, up to a limit that keeps a round short.
func (t Thresholds) maxAttempts() int { return min(t.Dropouts+2, 8) }

func newPresum(m *masking) *presum {
	r := m.r
	s := &presum{m: m, holders: map[Hash]Set{}, signatures: map[partyHash]Message{}}
	for number := range r.t.maxAttempts() {
		s.attempts = append(s.attempts, &attempt{s: s, number: uint32(number), posted: map[Party]presumPayload{}})
	}
	if r.cfg.AddFirst {
		s.adder, _ = r.scheme.(Adder)
	}
	return s
}

// record stores a message of an attempt, whose number the validator has checked.
func (s *presum) record(m Message, content any) {
	switch a := s.attempts[m.Slot.View]; p := content.(type) {
	case rollCallPayload:
		a.answered.Add(m.From)
	case presumPayload:
		a.posted[m.From] = p
	case holdsSumPayload:
		s.holders[p.Choice] = s.holders[p.Choice].Or(NewSet(m.From))
		s.signatures[partyHash{m.From, p.Choice}] = m
	}
}

// checksum returns the checksum to post with this hospital's masked update. Without one the others fall back at once.
func (s *presum) checksum(update Source) ([]byte, error) {
	if s == nil || s.adder == nil {
		return nil, nil
	}
	return s.adder.Checksum(update)
}

// advance takes the next steps once it is known who joined. The current attempt continues after a fallback, because its masked sum
// may still be complete first.
func (s *presum) advance(joined Set) error {
	if s == nil {
		return nil
	}
	if s.current == nil {
		s.begin(joined)
	}

	decided := s.m.r.agreement.decided
	if s.adder != nil {
		if err := s.add(decided); err != nil {
			return err
		}
	}

	switch {
	case s.fellBack:
	case decided != nil:
		if !decided.presummed() {
			s.fallBack()
		}
	case s.needsCopies(joined):
		s.fallBack()
	default:
		return s.retry()
	}
	return nil
}

// begin starts the first attempt. After a restart it also recovers the later ones from this hospital's own messages, so that it
// adds over the sets that it has named.
func (s *presum) begin(joined Set) {
	r := s.m.r
	s.current = s.attempts[0]
	s.current.close(joined)

	for _, a := range s.attempts[1:] {
		if a.answered.Has(r.cfg.Self) {
			s.current = a
			a.calledAt = r.tick
		}
		if mine, posted := a.posted[r.cfg.Self]; posted {
			a.close(mine.Set)
		}
	}
}

// add does this hospital's work in the current attempt. After a restart it also finds the slices that it has posted in any attempt
// that is or may be decided, since its attestation has promised them.
func (s *presum) add(decided *choice) error {
	for _, a := range s.attempts {
		_, posted := a.posted[s.m.r.cfg.Self]
		if decided == nil && (posted || a == s.current) || decided != nil && posted && decided.presummed() && decided.set() == a.set {
			if err := a.add(); err != nil {
				return err
			}
		}
	}

	if decided != nil || s.faulty || s.current != s.closed {
		return nil
	}
	return s.current.attest()
}

// needsCopies reports whether something has gone wrong that another attempt would not mend. A hospital that attests copies needs
// the others to do the same, so it takes them along.
func (s *presum) needsCopies(joined Set) bool {
	return s.adder == nil || s.faulty || s.m.attests.senders != (Set{}) || joined.And(s.m.r.convicted) != (Set{})
}

func (s *presum) fallBack() {
	r := s.m.r
	s.fellBack = true
	s.m.copies = true
	s.fellBackAt = r.tick
	r.changed = true
}

// retry answers a roll call, closes it, or calls one if the current attempt has failed.
func (s *presum) retry() error {
	r := s.m.r
	a := s.current

	// A hospital that was left out for being late sees every later attempt fail, so its calls do not count.
	dropped := s.attempts[0].set.Minus(s.closed.set)
	for _, later := range slices.Backward(s.attempts[a.number+1:]) {
		if later.answered.Minus(dropped) != (Set{}) {
			return s.callRoll(later)
		}
	}

	if a != s.closed {
		// The roll call of the current attempt is still open. Close it once the wait for answers is over.
		switch survivors, complete := a.survivors(); {
		case !complete:
		case survivors.Len() < r.minSet || !r.admits(survivors): // with copies the round can wait for a hospital to return
			s.fallBack()
		default:
			a.close(survivors)
		}
		return nil
	}

	if s.proposable() != nil {
		return nil
	}
	failed := a.failed()
	last := int(a.number) == len(s.attempts)-1
	switch {
	case failed && !last:
		return s.callRoll(s.attempts[a.number+1])
	case failed || a.hopeless():
		s.fallBack()
	}
	return nil
}

// callRoll begins a later attempt. The same message calls the roll and answers it.
func (s *presum) callRoll(a *attempt) error {
	r := s.m.r
	s.current = a
	a.calledAt = r.tick
	r.changed = true
	return r.broadcast(a.slot(stepRollCall), rollCallPayload{}.encode())
}

// sparesCopies reports whether this hospital need not hold copies of the masked updates.
func (s *presum) sparesCopies() bool {
	if s == nil {
		return false
	}
	c := s.m.r.agreement.decided
	return !s.fellBack || c != nil && c.presummed()
}

// isTransient reports whether the masked updates serve only to be added. No attestation then promises them, so they need not be durable.
func (s *presum) isTransient() bool { return s != nil && s.adder != nil && !s.fellBack }

// update returns the masked update of a hospital that joined, or nil if it is not posted yet.
func (s *presum) update(p Party) *maskedState {
	for _, state := range s.m.posts[p] {
		if state.payload.Joined == s.m.join.decidedID {
			return state
		}
	}
	return nil
}

// content returns a slice of a masked sum, or nil while it is being fetched.
func (s *presum) content(slice int, root Hash, from Party) Source {
	for _, a := range s.attempts {
		if own, ok := a.own[slice]; ok && own.Ref.Root == root {
			return own.Source
		}
	}
	return s.m.r.fetch(from, s.m.slicing.sumRef(slice, root), nil)
}

// certifiedSum returns the masked sum of the certified choice, or nil while some of it is being fetched from its holders.
func (s *presum) certifiedSum(c choice) Source {
	self := s.m.r.cfg.Self
	holders := c.Holders.Minus(NewSet(self)).Parties()
	contents := make([]Source, len(c.Sums))
	for i, root := range c.Sums {
		// The holder that is asked varies with hospital and slice, which spreads the load.
		contents[i] = s.content(i, root, holders[(int(self)+i)%len(holders)])
	}
	if anyMissing(contents) {
		return nil
	}
	return slicedVector{s.m.slicing, contents}
}

func anyMissing(contents []Source) bool {
	return slices.ContainsFunc(contents, func(s Source) bool { return s == nil })
}

// delivered returns, for Status, the hospitals whose messages of the current attempt have arrived.
func (s *presum) delivered() (set Set) {
	a := s.current
	if a == nil {
		return set
	}
	if a != s.closed {
		return a.answered
	}

	for _, p := range a.set.Parties() {
		if _, posted := a.posted[p]; s.update(p) != nil && (posted || len(a.slices[p]) == 0) {
			set.Add(p)
		}
	}
	return set
}

// proposable returns the attempt with the largest set among those whose masked sum enough hospitals hold, or nil. That is the
// earliest, since a hospital's sets only shrink.
func (s *presum) proposable() *attempt {
	r := s.m.r
	for _, a := range s.attempts {
		if !a.choice.aborts() && s.holders[a.id].Len() >= r.t.LeastHolders() && a.set.And(r.convicted) == (Set{}) && r.admits(a.set) {
			return a
		}
	}
	return nil
}

// proposableSum returns the attempt whose masked sum can be proposed in this agreement, or nil.
func (b *byzantineAgreement) proposableSum() *attempt {
	if m := b.r.masking; b == b.r.agreement && m != nil && m.presum != nil {
		return m.presum.proposable()
	}
	return nil
}

// passesOver reports whether a choice omits hospitals although another one, with all its members and more, can be proposed. This
// is the rule against censorship among attempts, and between them and the copies. It compares only nested sets, so that some choice
// always escapes it.
func (b *byzantineAgreement) passesOver(c choice) bool {
	set := c.set()
	exceeds := func(other Set) bool { return set != other && set.Within(other) && other.And(b.r.convicted) == (Set{}) }

	if a := b.proposableSum(); a != nil && exceeds(a.set) {
		return true
	}
	if !c.presummed() {
		return false
	}
	copies, ok := b.attests.candidate()
	return ok && exceeds(copies.set())
}

// proposal returns the attempt's choice, justified by the attestations of its holders.
func (a *attempt) proposal() proposalPayload {
	p := proposalPayload{Choice: a.choice}
	p.Choice.Holders = a.s.holders[a.id]
	for _, h := range p.Choice.Holders.Parties() {
		m := a.s.signatures[partyHash{h, a.id}]
		p.Attests = append(p.Attests, attestRow{From: h, View: m.Slot.View, Signature: m.Signature})
	}
	return p
}

// justifiesPresum reports whether all holders of a proposed masked sum have signed that they hold it. They may have done so in
// different attempts, since two attempts over one set give the same choice.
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
		m.From = row.From
		m.Slot.View = row.View
		m.Signature = row.Signature
		if !p.Choice.Holders.Has(row.From) || len(row.Claim) > 0 || !signed(m) {
			return false
		}
		attesting.Add(row.From)
	}
	return attesting == p.Choice.Holders
}
