package protocol

import (
	"cmp"
	"fmt"
	"slices"
)

// PartShape describes a part of a deal, which all hospitals know before the part is here.
type PartShape struct {
	For    Party  // 0: for all
	Chunks int    // number of chunks
	Size   uint64 // bytes in all chunks
}

// rules judges a message by its payload, the description of the round and the scheme. It uses nothing that only this hospital has
// seen. So all hospitals judge alike, and a refused message proves that its signer has lied.
type rules struct {
	description Description
	hash        Hash // of the description
	scheme      Scheme
	sealer      Sealer
}

func (r *Round) rules() rules { return rules{r.cfg.Description, r.hash, r.scheme, r.cfg.Sealer} }

// accept refuses a message that no honest hospital signs.
func (r rules) accept(m Message, content any) error {
	d := r.description
	if m.Slot.Phase == Mask && d.Scheme != SchemeMasked {
		return fmt.Errorf("scheme %s has no phase mask", d.Scheme)
	}
	switch p := content.(type) {
	case describePayload:
		return r.described(p)
	case commitPayload:
		if !d.commits() && p.Commitment != (Hash{}) {
			return fmt.Errorf("a commitment, and scheme %s has none", d.Scheme)
		}
	case listPayload:
		if !d.commits() {
			return fmt.Errorf("a list of commitments, and scheme %s has none", d.Scheme)
		}
		return inRoster(p.Commitments, d.Thresholds.Parties)
	case dealPayload:
		return r.dealt(m.From, p)
	case boxPayload:
		return r.boxed(m, p)
	case answerPayload:
		return r.answered(m, p)
	case uselessPayload:
		return r.called(m)
	case attestPayload:
		return r.attested(m.Slot, p)
	case maskedPayload:
		return p.fits(d)
	case presumPayload, holdsSumPayload:
		if !d.mayPresum() {
			return fmt.Errorf("a masked sum in a round that does not add before it opens")
		}
	case sumPayload:
		return p.fits(d.slicing(), m)
	case openPayload:
		return r.opened(p)
	case resultPayload:
		if size := 8 * d.Length; p.At != (Ref{}) && p.At.Size != size {
			return fmt.Errorf("a sum of %d bytes instead of %d", p.At.Size, size)
		}
	case proposalPayload:
		return r.proposed(m, p)
	}
	return nil
}

func (r rules) described(p describePayload) error {
	if Digest("consilium/description/1", p.Description) != r.hash {
		return fmt.Errorf("the description is not the one that the message is signed for")
	}
	if err := r.sealer.CheckKey(p.Key); err != nil {
		return fmt.Errorf("the key to seal boxes to is none: %w", err)
	}
	return nil
}

// dealt refuses a deal whose parts differ from those of every deal of its scheme. A deal that lacks a part would be agreed on and
// never opened. One with an additional part could prevent some hospitals from holding what all others hold.
func (r rules) dealt(from Party, p dealPayload) error {
	shape := r.scheme.Shape(from)
	public := len(shape) > 0 && shape[0].For == 0
	if part := p.Body.Part; public != (part != Ref{}) || public && !shape[0].has(part) {
		return fmt.Errorf("a deal with %d bytes in %d chunks for everybody, which is not what scheme %s deals", part.Size, part.Chunks,
			r.scheme.Name())
	}
	if private := len(shape) > 1; private != (p.Body.Private != Hash{}) {
		return fmt.Errorf("scheme %s deals single hospitals something: %v", r.scheme.Name(), private)
	}
	if !public {
		return nil
	}
	return withheld(p.Body.Part, p.Body.Inline, InlinePublic)
}

func (s PartShape) has(ref Ref) bool { return int(ref.Chunks) == s.Chunks && ref.Size == s.Size }

// withheld returns an error for small content that is not in the message that names it. Honest hospitals put it there, and
// otherwise it may exist nowhere.
func withheld(ref Ref, inline Chunks, most uint64) error {
	if inline == nil && ref.Size <= most {
		return fmt.Errorf("%d bytes are named and not sent along", ref.Size)
	}
	return nil
}

// partFor returns the part of a deal for one hospital, or false if there is none.
func partFor(to Party, shape []PartShape) (PartShape, bool) {
	i, found := slices.BinarySearchFunc(shape, to, func(s PartShape, p Party) int { return cmp.Compare(s.For, p) })
	if !found || to == 0 {
		return PartShape{}, false
	}
	return shape[i], true
}

// boxed refuses a box for a hospital that gets no part, and one that is larger than its content allows.
func (r rules) boxed(m Message, p boxPayload) error {
	shape, ok := partFor(m.Slot.Subject, r.scheme.Shape(m.From))
	if !ok || m.Slot.Subject == m.From {
		return fmt.Errorf("a box of hospital %d for hospital %d, to whom it deals nothing", m.From, m.Slot.Subject)
	}
	if m.Slot.View > 1 {
		return fmt.Errorf("a box that is sent %d times, at most 2", m.Slot.View+1)
	}
	if most := 2*shape.Size + maxKey + 1024; p.Ref.Size > most {
		return fmt.Errorf("a box of %d bytes, at most %d", p.Ref.Size, most)
	}
	return withheld(p.Ref, p.Inline, InlineBox)
}

func (r rules) answered(m Message, p answerPayload) error {
	shape, ok := partFor(m.Slot.Subject, r.scheme.Shape(m.From))
	if !ok || m.Slot.Subject == m.From || !shape.has(p.Body.Part) {
		return fmt.Errorf("a published part that is none of the deal for hospital %d", m.Slot.Subject)
	}
	return withheld(p.Body.Part, p.Body.Inline, InlinePublic)
}

// called refuses a call for a part that does not exist, or that is published without a call. Such a call would make an old
// complaint young.
func (r rules) called(m Message) error {
	dealer := m.Slot.Subject
	if r.description.Thresholds.Liars > 0 || int(dealer) > r.description.Thresholds.Parties || dealer == m.From ||
		len(r.scheme.Shape(dealer)) <= 1 {
		return fmt.Errorf("a call for a part that hospital %d does not publish so", dealer)
	}
	return nil
}

func (r rules) attested(slot Slot, p attestPayload) error {
	n, slicing := r.description.Thresholds.Parties, r.description.slicingAt(slot)
	if most := uint32(n + 64 + 8*slicing.claimSize()); slot.View > most { // an honest one attests again only for another deal or slice
		return fmt.Errorf("attestation %d, at most %d", slot.View, most)
	}
	if !slicing.fits(p.Claim) {
		return fmt.Errorf("a claim of %d bytes on slices; %d belong there", len(p.Claim), slicing.claimSize())
	}
	return inRoster(p.Held, n)
}

// opened refuses an opening that could not be shown to a third party, or that is larger than the sum.
func (r rules) opened(p openPayload) error {
	if p.Body.Part == (Ref{}) || p.Body.Private != (Hash{}) {
		return fmt.Errorf("an opening has one part, for everybody")
	}
	if size, most := p.Body.Part.Size, r.scheme.PartSize(); size > most {
		return fmt.Errorf("an opening of %d bytes, at most %d", size, most)
	}
	return withheld(p.Body.Part, p.Body.Inline, InlinePublic)
}

func (r rules) proposed(m Message, p proposalPayload) error {
	if leader := r.description.leader(m.Slot.View); m.From != leader {
		return fmt.Errorf("a proposal in view %d, which hospital %d leads", m.Slot.View, leader)
	}
	if p.ValidView > m.Slot.View {
		return fmt.Errorf("a proposal in view %d that leans on view %d", m.Slot.View, p.ValidView-1)
	}
	return nil
}

// inRoster refuses a list with a hospital that is not in the roster.
func inRoster(list []named, parties int) error {
	if last := len(list) - 1; last >= 0 && int(list[last].Party) > parties {
		return fmt.Errorf("hospital %d is not in a roster of %d", list[last].Party, parties)
	}
	return nil
}
