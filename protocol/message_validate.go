package protocol

import (
	"cmp"
	"fmt"
	"slices"
)

// PartShape gives the dimensions of one part of a deal, which all hospitals know in advance.
type PartShape struct {
	For    Party  // 0: for all
	Chunks int    // number of chunks
	Size   uint64 // bytes in all chunks
}

// validator checks a message against the round's description and scheme. It uses no local state, so every hospital and any third
// party reaches the same verdict, and a rejected message is evidence against its signer.
type validator struct {
	description Description
	hash        Hash // of the description
	scheme      Scheme
	sealer      Sealer
}

func (r *Round) validator() validator {
	return validator{r.cfg.Description, r.hash, r.scheme, r.cfg.Sealer}
}

// check returns an error for a message that no honest hospital signs.
func (r validator) check(m Message, content any) error {
	d := r.description
	if m.Slot.Phase == Mask && d.Scheme != SchemeMasked {
		return fmt.Errorf("scheme %s has no phase mask", d.Scheme)
	}

	switch p := content.(type) {
	case describePayload:
		return r.checkDescription(p)
	case commitPayload:
		if !d.commitsFirst() && p.Commitment != (Hash{}) {
			return fmt.Errorf("the message contains a commitment, but scheme %s uses none", d.Scheme)
		}
	case listPayload:
		if !d.commitsFirst() {
			return fmt.Errorf("the message lists commitments, but scheme %s uses none", d.Scheme)
		}
		return checkRoster(p.Commitments, d.Thresholds.Parties)
	case dealPayload:
		return r.checkDeal(m.From, p)
	case boxPayload:
		return r.checkBox(m, p)
	case answerPayload:
		return r.checkAnswer(m, p)
	case rejectPayload:
		return r.checkRejection(m)
	case attestPayload:
		return r.checkAttestation(m.Slot, p)
	case maskedPayload:
		return p.check(d)
	case rollCallPayload, presumPayload, holdsSumPayload:
		return r.checkAttempt(m, content)
	case sumPayload:
		return p.check(d.slicing(), m)
	case openPayload:
		return r.checkOpening(p)
	case resultPayload:
		// A sum is served with eight bytes for each value (vectorSource).
		if size := 8 * d.Length; p.At != (Ref{}) && p.At.Size != size {
			return fmt.Errorf("the sum has %d bytes instead of %d", p.At.Size, size)
		}
	case proposalPayload:
		return r.checkProposal(m, p)
	}
	return nil
}

func (r validator) checkDescription(p describePayload) error {
	if Digest("consilium/description/1", p.Description) != r.hash {
		return fmt.Errorf("the description is not the one that the message is signed for")
	}
	if err := r.sealer.CheckKey(p.Key); err != nil {
		return fmt.Errorf("the public key for boxes is invalid: %w", err)
	}
	return nil
}

// checkDeal rejects a deal whose parts do not have the shape that the scheme prescribes. A deal that lacks a part could be
// certified and then never opened, and an extra part could keep some hospitals from holding a deal that all others hold.
func (r validator) checkDeal(from Party, p dealPayload) error {
	shape := r.scheme.Shape(from)
	public := len(shape) > 0 && shape[0].For == 0
	if part := p.Body.Part; public != (part != Ref{}) || public && !shape[0].matches(part) {
		return fmt.Errorf("the deal's public part has %d bytes in %d chunks, which does not match scheme %s", part.Size, part.Chunks,
			r.scheme.Name())
	}

	// A scheme deals either one public part alone, or a private part to each hospital.
	if private := len(shape) > 1; private != (p.Body.Private != Hash{}) {
		return fmt.Errorf("the deal's private parts do not match scheme %s", r.scheme.Name())
	}

	if !public {
		return nil
	}
	return checkInlined(p.Body.Part, p.Body.Inline, InlinePublic)
}

func (s PartShape) matches(ref Ref) bool { return int(ref.Chunks) == s.Chunks && ref.Size == s.Size }

// checkInlined rejects a reference to content of at most limit bytes that is not inline. Honest hospitals always inline such
// content, so the reference may point to nothing.
func checkInlined(ref Ref, inline Chunks, limit uint64) error {
	if inline == nil && ref.Size <= limit {
		return fmt.Errorf("content of only %d bytes must be sent inline, but the message has just a reference to it", ref.Size)
	}
	return nil
}

// partFor returns the shape of the private part for a hospital, or false if it gets none.
func partFor(to Party, shape []PartShape) (PartShape, bool) {
	// Most schemes have a part for every hospital.
	if to > 0 && int(to) <= len(shape) && shape[to-1].For == to {
		return shape[to-1], true
	}

	i, found := slices.BinarySearchFunc(shape, to, func(s PartShape, p Party) int { return cmp.Compare(s.For, p) })
	if !found || to == 0 {
		return PartShape{}, false
	}
	return shape[i], true
}

// checkBox rejects a box for a hospital that gets no part, a second retransmission, and a box too large for its plaintext.
func (r validator) checkBox(m Message, p boxPayload) error {
	shape, ok := partFor(m.Slot.Subject, r.scheme.Shape(m.From))
	if !ok || m.Slot.Subject == m.From {
		return fmt.Errorf("hospital %d has sent a box for hospital %d, to whom it deals nothing", m.From, m.Slot.Subject)
	}
	if m.Slot.View > 1 {
		return fmt.Errorf("the box is sent %d times, and at most 2 are allowed", m.Slot.View+1)
	}
	// A generous bound: twice the part leaves room for the tags of its chunks, maxKey for the encapsulated key, and 1024 bytes for the
	// Merkle proof.
	if limit := 2*shape.Size + maxKey + 1024; p.Ref.Size > limit {
		return fmt.Errorf("the box has %d bytes, and at most %d are allowed", p.Ref.Size, limit)
	}
	return checkInlined(p.Ref, p.Inline, InlineBox)
}

// checkAnswer rejects a published part that does not have the shape of the complainant's part.
func (r validator) checkAnswer(m Message, p answerPayload) error {
	shape, ok := partFor(m.Slot.Subject, r.scheme.Shape(m.From))
	if !ok || m.Slot.Subject == m.From || !shape.matches(p.Body.Part) {
		return fmt.Errorf("the published part does not belong to the deal for hospital %d", m.Slot.Subject)
	}
	return checkInlined(p.Body.Part, p.Body.Inline, InlinePublic)
}

// checkRejection rejects a rejectPayload about a dealer that sends no boxes, and any if f > 0, where dealers publish parts on a
// timeout instead. Such a message would restart the timeout of an old complaint.
func (r validator) checkRejection(m Message) error {
	dealer := m.Slot.Subject
	if r.description.Thresholds.Liars > 0 || int(dealer) > r.description.Thresholds.Parties || dealer == m.From ||
		len(r.scheme.Shape(dealer)) <= 1 {
		return fmt.Errorf("the message rejects a box from hospital %d, which this round does not allow", dealer)
	}
	return nil
}

// checkAttestation bounds the sequence number of an attestation, and checks its claim and its dealers.
func (r validator) checkAttestation(slot Slot, p attestPayload) error {
	n := r.description.Thresholds.Parties
	slicing := r.description.slicingAt(slot)

	// An honest hospital attests again only for a further deal, of which there are n, or a further slice, of which a claim has eight in
	// each byte. The 64 are slack.
	if limit := uint32(n + 64 + 8*slicing.claimSize()); slot.View > limit {
		return fmt.Errorf("the attestation has number %d, and at most %d is allowed", slot.View, limit)
	}
	if !slicing.fits(p.Claim) {
		return fmt.Errorf("the claim on slices has %d bytes instead of %d", len(p.Claim), slicing.claimSize())
	}
	return checkRoster(p.Held, n)
}

// checkOpening rejects an opening that has private parts, which could not serve as evidence, or that exceeds the scheme's size.
func (r validator) checkOpening(p openPayload) error {
	if p.Body.Part == (Ref{}) || p.Body.Private != (Hash{}) {
		return fmt.Errorf("the opening is malformed: it must have a public part and no private parts")
	}
	size := p.Body.Part.Size
	limit := r.scheme.PartSize()
	if size > limit {
		return fmt.Errorf("the opening has %d bytes, and at most %d are allowed", size, limit)
	}
	return checkInlined(p.Body.Part, p.Body.Inline, InlinePublic)
}

// checkProposal rejects a proposal that is not from the view's leader, or whose valid view does not precede its own view. ValidView is
// stored plus one, so it may equal the slot's view.
func (r validator) checkProposal(m Message, p proposalPayload) error {
	if leader := r.description.leader(m.Slot.View); m.From != leader {
		return fmt.Errorf("invalid proposal: view %d is led by hospital %d", m.Slot.View, leader)
	}
	if p.ValidView > m.Slot.View {
		return fmt.Errorf("invalid proposal: view %d cites valid view %d", m.Slot.View, p.ValidView-1)
	}
	return nil
}

// checkRoster rejects an ascending list that names a hospital outside the roster.
func checkRoster(list []partyHash, parties int) error {
	if last := len(list) - 1; last >= 0 && int(list[last].Party) > parties {
		return fmt.Errorf("hospital %d is not in a roster of %d", list[last].Party, parties)
	}
	return nil
}
