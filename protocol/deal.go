package protocol

import (
	"fmt"
	"maps"
	"slices"
)

// dealState holds a dealer's announcement, and what this hospital has verified of the deal.
type dealState struct {
	payload    dealPayload
	status     dealStatus
	held       Body // the public part and this hospital's part, decrypted
	cachedRoot Hash // of the body; set by root
}

// root returns the hash by which the deal is attested.
func (d *dealState) root() Hash {
	if d.cachedRoot == (Hash{}) {
		d.cachedRoot = d.payload.Body.root()
	}
	return d.cachedRoot
}

type dealStatus uint8

const (
	dealPending dealStatus = iota
	dealHeld               // this hospital's part has arrived and is valid
	dealInvalid            // this hospital's part is invalid
)

// reveal broadcasts this hospital's deal. With commitments it waits until its own is on the lists of a quorum (q) of hospitals.
func (r *Round) reveal() error {
	slot := Slot{Phase: Deal, Step: stepDeal}
	if r.own.deal == nil || r.hasPosted(slot) {
		return nil
	}
	if c, ok := r.quorumCommitment(r.cfg.Self); r.cfg.Description.commitsFirst() && (!ok || c != r.own.deal.commitment) || !r.mayDeal() {
		return nil
	}

	if err := r.broadcast(slot, dealPayload{Nonce: r.own.deal.nonce, Body: r.own.deal.header}.encode()); err != nil {
		return err
	}
	r.began[Check] = r.tick
	r.serve(r.own.deal.header, r.own.deal.body)
	return nil
}

// seal sends a box to every recipient whose public key has arrived. A hospital that describes the round late still gets its box,
// even after the decision, because every honest opening may be needed if Byzantine hospitals withhold theirs.
func (r *Round) seal() error {
	// A box is a recipient's private part of the deal, encrypted to it. Boxes follow the deal's announcement, and are useless once a set
	// without this deal is decided.
	if r.own.deal == nil || !r.hasPosted(Slot{Phase: Deal, Step: stepDeal}) {
		return nil
	}

	missing := r.unboxed()
	decided := r.dealAgreement().decided
	if missing == (Set{}) || decided != nil && !decided.set().Has(r.cfg.Self) {
		return nil
	}
	return r.sealFor(missing, 0)
}

// unboxed returns the hospitals whose box can be sealed now, and has not been.
func (r *Round) unboxed() Set {
	var s Set
	for p := range r.described.Minus(r.own.boxed).Minus(NewSet(r.cfg.Self)).members {
		if _, ok := r.own.deal.body.Parts[p]; ok {
			s.Add(p)
		}
	}
	return s
}

// sealFor sends a box to each recipient in a message of its own. view is 0 for the first transmission and 1 for the second.
func (r *Round) sealFor(recipients Set, view uint32) error {
	var boxes []Source
	for to := range recipients.members {
		box, err := r.box(to)
		if err != nil {
			return err
		}
		boxes = append(boxes, box)
	}

	parts, err := r.cfg.Spool.store(boxes...)
	if err != nil {
		return err
	}

	for i, to := range recipients.Parties() {
		b := boxPayload{Ref: parts[i].Ref}
		if b.Ref.Size <= r.inlineLimit(InlineBox) {
			if b.Inline, err = ReadAll(parts[i].Source); err != nil {
				return err
			}
		} else {
			r.out.Serve = append(r.out.Serve, parts[i])
		}
		if err := r.broadcast(Slot{
			Phase:   Deal,
			View:    view,
			Step:    stepBox,
			Subject: to,
		}, b.encode()); err != nil {
			return err
		}
	}
	return nil
}

// serve offers part 0 of a body for fetching, unless it is small and inline. Large parts are offered even if inline, because the
// message that an older release logged before an upgrade may lack them.
func (r *Round) serve(h header, b Body) {
	if h.Part != (Ref{}) && (h.Inline == nil || h.Part.Size > InlinePublic) {
		r.out.Serve = append(r.out.Serve, Part{h.Part, b.Parts[0]})
	}
}

// serveAgain offers this hospital's boxes, deal and published parts again after a restart.
func (r *Round) serveAgain() error {
	if r.own.deal == nil || r.peers[r.cfg.Self].deal == nil {
		return nil
	}

	for _, p := range r.postsOf(r.cfg.Self) {
		slot := p.message.Slot
		if slot.Phase != Deal || slot.Step != stepBox {
			continue
		}
		posted, err := decodeBox(p.message.Payload)
		if err != nil {
			return err
		}
		if posted.Inline == nil {
			box, err := r.box(slot.Subject)
			if err != nil {
				return err
			}
			r.out.Serve = append(r.out.Serve, Part{posted.Ref, box})
		}
	}

	r.serve(r.own.deal.header, r.own.deal.body)
	for _, j := range slices.Sorted(maps.Keys(r.peers[r.cfg.Self].answers)) {
		a := r.peers[r.cfg.Self].answers[j]
		r.serve(a.payload.Body, Body{Parts: map[Party]Source{0: r.own.deal.body.Parts[j]}})
	}
	return nil
}

// verifyDeals verifies every pending deal that binds its dealer. An invalid deal is verified again once its dealer has published
// this hospital's part.
func (r *Round) verifyDeals() error {
	r.adoptDecidedDeals()
	for p := range r.dealers[dealPending].Minus(r.boxless).Or(r.dealers[dealInvalid]).members {
		d := r.peers[p].deal
		if d.status == dealInvalid && (r.publishedPart(p) == nil || r.bindingStatus(p, d) != dealHeld) {
			continue
		}

		switch r.bindingStatus(p, d) {
		case dealHeld:
			if err := r.verifyDeal(p, d); err != nil {
				return err
			}
		case dealInvalid:
			r.setDealStatus(p, dealInvalid)
			r.blameDealer(p, d.payload)
		}
		r.changed = r.changed || d.status != dealPending
	}
	return nil
}

// adoptDecidedDeals switches to the certified deal of any dealer that equivocated and sent this hospital another one first.
func (r *Round) adoptDecidedDeals() {
	c := r.dealAgreement().decided
	if c == nil || r.conflicted == (Set{}) {
		return
	}

	for _, e := range c.Included {
		if d := r.peers[e.Party].deal; d != nil && d.root() == e.Hash {
			continue
		}
		if m, ok := r.dealMessage(e.Party, e.Hash); ok {
			content, _ := decodeDeal(m.Payload) // it was checked when it was accepted
			r.dispatch(m, content)
		}
	}
}

// bindingStatus reports whether a deal is the one that binds its dealer: dealHeld if so, dealInvalid if it contradicts the
// commitment on q lists, and dealPending while that is unknown. An equivocating dealer can leave this hospital without the quorum
// of lists that others have, so a deal that f+1 hospitals attest is also accepted: one of them is honest and has seen the lists.
// This covers every deal of a certified set.
//
// Without commitments, any deal binds until another is certified. If a dealer equivocates, too few hospitals attest each of its
// deals for a set.
func (r *Round) bindingStatus(p Party, deal *dealState) dealStatus {
	root := deal.root()
	if !r.cfg.Description.commitsFirst() {
		if c := r.dealAgreement().decided; c != nil {
			if agreed, in := findHash(c.Included, p); in && agreed != root {
				return dealPending
			}
		}
		return dealHeld
	}

	if c, ok := r.quorumCommitment(p); ok {
		if commitment(r.hash, p, deal.payload.Nonce, root) == c {
			return dealHeld
		}
		return dealInvalid
	}

	if r.attests.holding(partyHash{p, root}).Len() > r.t.Liars {
		return dealHeld
	}
	return dealPending
}

// verifyDeal fetches the public part of a deal and this hospital's private part, and runs the scheme's check once both have
// arrived.
func (r *Round) verifyDeal(p Party, d *dealState) error {
	if p == r.cfg.Self {
		if r.own.deal != nil {
			d.held = r.own.deal.body
			r.setDealStatus(p, dealHeld)
		}
		return nil
	}

	var public, private Source
	hasPublic := d.payload.Body.Part != Ref{}
	if hasPublic {
		public = r.fetch(p, d.payload.Body.Part, d.payload.Body.Inline)
	}

	_, hasPrivate := partFor(r.cfg.Self, r.scheme.Shape(p))
	if hasPrivate {
		var err error
		if private, err = r.ownPart(p, d); err != nil {
			return r.recordVerdict(p, d, err)
		}
	}
	if hasPublic && public == nil || hasPrivate && private == nil {
		// Only the dealer's next message can change that, unless an answer awaits its check or commitments may yet refute the deal.
		if hasPrivate && len(r.peers[p].boxes) == 0 && !r.answered.Has(p) && !r.cfg.Description.commitsFirst() {
			r.boxless.Add(p)
		}
		return nil
	}

	held := Body{Public: d.payload.Body.Public, Parts: map[Party]Source{}}
	if hasPublic {
		held.Parts[0] = public
	}
	if hasPrivate {
		held.Parts[r.cfg.Self] = private
	}
	held.Name = d.payload.Body.dealName(r.hash, p)
	d.held = held
	return r.recordVerdict(p, d, r.scheme.Check(p, held))
}

// ownPart returns this hospital's part of the deal of p: the published part if there is one, or else the plaintext of the first
// valid box. It returns nil while a box is outstanding, and *Invalid if all boxes that have arrived are invalid.
func (r *Round) ownPart(p Party, d *dealState) (content Source, err error) {
	committed := func(m membership, ref Ref) bool {
		return m.verify(d.payload.Body.Private, r.scheme.Shape(p), r.cfg.Self, ref)
	}

	if content = r.publishedPart(p); content != nil {
		return content, nil
	}

	fetching := false
	for _, b := range r.peers[p].boxes {
		sealed := r.fetch(p, b.Ref, b.Inline)
		if sealed == nil {
			fetching = true
			continue
		}
		if content, err = openBox(r.sealerFor(p), r.own.key, sealed, sealInfo(r.hash, p, r.cfg.Self), committed); !isInvalid(err) {
			return content, err
		}
	}

	if fetching {
		return nil, nil
	}
	return nil, err
}

// recordVerdict sets the status of a deal from the result of its check, and accuses the dealer if third parties can verify the
// fault. An error other than *Invalid is a local read failure and is returned.
func (r *Round) recordVerdict(from Party, d *dealState, err error) error {
	if isInvalid(err) {
		r.setDealStatus(from, dealInvalid)
		if m, provable := r.publiclyInvalid(from, d); provable {
			r.accuse(InvalidDeal, from, m)
			if ref := d.payload.Body.Part; ref != (Ref{}) && d.payload.Body.Inline == nil {
				r.attachParts(from, Part{ref, r.fetch(from, ref, nil)})
			}
		}
		return nil
	}
	if err != nil {
		return fmt.Errorf("check the deal of hospital %d: %w", from, err)
	}

	r.setDealStatus(from, dealHeld)
	return nil
}

// fetch returns the content that ref addresses. If that has not arrived, it requests it once from the given hospital and returns
// nil.
func (r *Round) fetch(from Party, ref Ref, inline Chunks) Source {
	source := r.localContent(ref, inline)
	if source == nil && !r.wanted[ref] {
		r.wanted[ref] = true
		r.request(Want{From: from, Ref: ref})
	}
	return source
}

// emptyRef is the address of a part without chunks.
var emptyRef = Ref{Root: Root(nil)}

// localContent returns the content that ref addresses, or nil if it has not arrived. Content is keyed by the whole Ref, because a
// Byzantine hospital can announce another's root with a wrong size, and that unanswerable request must not block the right one.
func (r *Round) localContent(ref Ref, inline Chunks) Source {
	switch {
	case inline != nil:
		return inline
	case ref == emptyRef:
		return Chunks{}
	}
	return r.fetched[ref]
}

// dealersWith returns the dealers whose deals have the given status.
func (r *Round) dealersWith(status dealStatus) Set { return r.dealers[status] }

// announced returns the dealers whose deal has been announced to this hospital.
func (r *Round) announced() Set {
	return r.dealers[dealPending].Or(r.dealers[dealHeld]).Or(r.dealers[dealInvalid])
}

// setDealStatus is the only way in which the status of a stored deal changes.
func (r *Round) setDealStatus(dealer Party, status dealStatus) {
	r.peers[dealer].deal.status = status
	for other := range r.dealers {
		r.dealers[other].remove(dealer)
	}
	r.dealers[status].Add(dealer)
}

// expectedDeals returns the parties that have dealt. With commitments, these are the parties whose commitment is on q lists, or
// may still get there.
func (r *Round) expectedDeals() Set {
	if !r.cfg.Description.commitsFirst() {
		return r.committed.Minus(r.abstained).Minus(r.cfg.Barred)
	}

	var s Set
	outstanding := r.t.Parties - r.listed.Len()
	for p := range r.all.members {
		if on := r.peers[p].onLists.total; on > 0 && on+outstanding >= r.t.Quorum() {
			s.Add(p)
		}
	}
	return s
}
