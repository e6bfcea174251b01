package protocol

import "slices"

// outline is the compressed form in which an attestation is broadcast: a bitmap of the dealers and the hash of the payload.
// Hospitals normally hold the same deals, so each can rebuild the list of roots, which has 3.4 kB among a hundred hospitals.
//
// A signature covers only the hash of a payload, so it is valid for both forms. A receiver that holds other deals than the sender
// cannot expand the outline, and gets the full message by anti-entropy.
type outline struct {
	payload Hash
	held    Set
	claim   claim
}

// Outlined returns m in the form in which it is broadcast: an attestation is compressed by omitting its list of roots, and other
// messages are unchanged. With f > 0 the list stays, because a dealer may have equivocated and everybody must see at once which of
// its deals the others hold.
func (m Message) Outlined(t Thresholds) Message {
	if m.outline != nil || t.Liars > 0 || !isAttestation(m.Slot) {
		return m
	}
	p, err := decodeAttest(m.Payload)
	if err != nil { // malformed, and relayed as evidence
		return m
	}

	o := &outline{payload: m.payloadHash(), claim: p.Claim}
	for _, e := range p.Held {
		o.held.Add(e.Party)
	}
	m.Payload = nil
	m.outline = o
	return m
}

// isAttestation reports whether a slot is for attestations.
func isAttestation(s Slot) bool {
	return s.Phase == Attest || s.Phase == Mask && s.Step == stepAttestMasked
}

func (o *outline) equal(other *outline) bool {
	return o.payload == other.payload && o.held == other.held && slices.Equal(o.claim, other.claim)
}

func (o *outline) encode() []byte {
	return append(o.held.append(append([]byte{}, o.payload[:]...)), o.claim...)
}

func (r *reader) outline(s Slot, data []byte) *outline {
	from := reader{data: data}
	o := &outline{payload: from.hash(), held: from.set()}
	o.claim = from.claim(len(from.data))

	if err := from.end(); err != nil {
		r.fail("an outline: %w", err)
	} else if !isAttestation(s) {
		r.fail("an outline for slot %v", s)
	}
	return o
}

// expansion is an outline with the payload that it stands for.
type expansion struct {
	phase   Phase
	outline *outline
	payload []byte
}

// expandOutline rebuilds the attestation that an outline stands for. It returns false until this hospital has the same deals as the
// sender.
func (r *Round) expandOutline(m Message) (Message, bool) {
	if !m.outline.held.Within(r.announcers(m.Slot)) {
		return m, false
	}

	full := m
	full.outline = nil

	// Most hospitals attest the same list, which need not be built and hashed for each.
	if last := r.expanded; last.outline != nil && last.phase == m.Slot.Phase && last.outline.equal(m.outline) {
		full.Payload = last.payload
		full.hash = &last.outline.payload
		return full, true
	}

	p := attestPayload{Held: make([]partyHash, 0, m.outline.held.Len()), Claim: m.outline.claim}
	for dealer := range m.outline.held.members {
		p.Held = append(p.Held, partyHash{dealer, r.attestedRoot(m.Slot, dealer)})
	}

	full.Payload = p.encode()
	full.hash = nil
	if full.payloadHash() != m.outline.payload {
		return full, false
	}

	r.expanded = expansion{m.Slot.Phase, m.outline, full.Payload}
	return full, true
}

// announcers returns the hospitals that have announced to this one what the attestations of a slot list: a deal or a masked update.
func (r *Round) announcers(s Slot) Set {
	switch {
	case s.Phase == Attest:
		return r.announced()
	case r.masking != nil:
		return r.masking.announced
	}
	return Set{}
}

// attestedRoot returns the root that one of the announcers has announced, verified or not.
func (r *Round) attestedRoot(s Slot, p Party) Hash {
	if s.Phase == Attest {
		return r.peers[p].deal.root()
	}
	return r.masking.posts[p][0].id
}

// maxOutlines limits the outlines of one sender that wait to be expanded. An honest hospital attests again when it holds more.
const maxOutlines = 4

// receiveOutline expands and accepts an outline whose signature was verified, or keeps it until it can be expanded.
func (r *Round) receiveOutline(m Message) error {
	if full, ok := r.expandOutline(m); ok || m.From == r.cfg.Self && !r.hasPosted(m.Slot) { // detecting a lost log needs no payload
		return r.acceptSigned(full)
	}

	kept := &r.peers[m.From].outlines
	same := func(k Message) bool { return k.isSame(&m) }
	if at := slices.IndexFunc(*kept, same); at >= 0 { // retransmitted, or altered by a relay
		(*kept)[at] = m
	} else if len(*kept) < maxOutlines {
		*kept = append(*kept, m)
		r.outlined.Add(m.From)
	}
	return nil
}

// expandOutlines retries the outlines that are waiting.
func (r *Round) expandOutlines() error {
	for p := range r.outlined.members {
		kept := r.peers[p].outlines
		if !slices.ContainsFunc(kept, func(m Message) bool { return m.outline.held.Within(r.announcers(m.Slot)) }) {
			continue
		}

		r.peers[p].outlines = nil
		r.outlined = r.outlined.Minus(NewSet(p))
		for _, m := range kept {
			if !r.hasMessage(&m) {
				_ = r.receiveOutline(m) // it records any evidence itself
			}
		}
	}
	return nil
}
