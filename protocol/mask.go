package protocol

import (
	"fmt"
)

// masking is the phase that scheme masked adds between the deals and the agreement on the set (Bonawitz et al., CCS 2017, with
// Byzantine agreement in place of their server). A first agreement fixes the hospitals that join, with their deals. Each of them
// posts its update under pairwise masks for exactly that set. The hospitals attest the masked updates that they hold, and the
// second agreement picks the survivors, whose sum is opened.
type masking struct {
	r         *Round
	join      *byzantineAgreement // on the hospitals that join
	posts     [][]*maskedState    // by party; several if it equivocated
	announced Set                 // hospitals that have a post
	attests   *attestations       // of masked updates
	joined    bool                // the first agreement has decided
	began     uint64              // tick at which joined was set
	masked    bool                // this hospital's own update is masked, and served if necessary
	slicing   *slicing            // nil: all hospitals hold all of every update
	duty      *duty               // the slices that this hospital replicates
	copies    bool                // see Round.NeedsCopies
	presum    *presum             // nil unless the round may add before it opens
}

// maskedState holds the announcement of a masked update, and as much of its content as has arrived.
type maskedState struct {
	payload   maskedPayload
	id        Hash
	held      Source   // the whole update
	slices    []Source // in a sliced round, by slice
	requested claim    // slices that have been requested
}

func newMasking(r *Round) *masking {
	m := &masking{
		r:       r,
		join:    newAgreement(r, Mask, r.attests),
		posts:   make([][]*maskedState, r.t.Parties+1),
		attests: newAttestations(r, r.cfg.Description.attestSlot(Agree)),
		slicing: r.cfg.Description.slicing(),
	}
	if m.slicing != nil {
		m.duty = m.slicing.newDuty(r.cfg.Self)
	}
	if r.cfg.Description.mayPresum() {
		m.presum = newPresum(m)
	}
	return m
}

func (m *masking) record(from Party, p maskedPayload) {
	state := &maskedState{payload: p, id: p.id()}
	if m.slicing != nil {
		state.slices = make([]Source, m.slicing.count)
		state.requested = m.slicing.newClaim()
	}
	m.posts[from] = append(m.posts[from], state)
	m.announced.Add(from)
}

// advance applies the rules of the masking phase. It does nothing on a nil receiver, that is, in other schemes.
func (m *masking) advance() error {
	if m == nil {
		return nil
	}
	r := m.r
	if err := m.join.advance(); err != nil || m.join.decided == nil || m.join.decided.aborts() {
		return err
	}

	if !m.joined {
		m.joined = true
		m.began = r.tick
	}
	if err := m.post(*m.join.decided); err != nil {
		return err
	}
	if err := m.presum.advance(m.join.decided.set()); err != nil || m.presum.sparesCopies() {
		return err
	}

	m.fetchUpdates(*m.join.decided)
	if r.agreement.decided != nil {
		return nil
	}
	if m.slicing != nil {
		return m.attestSlices(*m.join.decided)
	}
	held, parties := m.held()
	return m.attest(attestPayload{Held: held}, m.join.decided.set().Minus(parties))
}

// attest attests the masked updates that this hospital holds.
func (m *masking) attest(p attestPayload, missing Set) error {
	deadline := m.r.cfg.Description.Deadlines.Deal
	overdue := m.r.doneFetching(missing, m.began, deadline, m.copyBytes())
	if s := m.presum; s != nil { // replicas were first requested at the fallback, so their timeout starts there
		var posted Set
		for _, from := range missing.Parties() {
			if s.update(from) != nil {
				posted.Add(from)
			}
		}
		overdue = overdue && m.r.doneFetching(posted, s.fellBackAt, deadline, m.copyBytes())
	}
	return m.attests.attest(p, missing, overdue)
}

// post masks this hospital's update for the hospitals that joined, and broadcasts it. It does not if the set was already decided
// without it, because its pairwise masks are then being reconstructed. An update that was already in transit stays hidden by its
// self mask, whose seed is opened only for members of the set.
func (m *masking) post(c choice) error {
	r := m.r
	slot := Slot{Phase: Mask, Step: stepMasked}
	root, joined := findHash(c.Included, r.cfg.Self)
	posted := r.hasPosted(slot)
	// Masking needs the secrets of the very deal that was certified. An update that was posted before a restart is masked again even
	// after the decision, so that it can be served.
	if m.masked || !joined || r.own.deal == nil || r.own.deal.header.root() != root || r.own.lostLog ||
		r.agreement.decided != nil && !posted {
		return nil
	}

	set := Certified{JoinedID: m.join.decidedID}
	for _, e := range c.Included {
		deal, public, _ := r.dealOf(e)
		if !public {
			return nil
		}
		set.Joined = append(set.Joined, deal)
	}

	body, err := r.scheme.Mask(set, r.own.deal.update, r.own.deal.seed)
	if err != nil {
		return fmt.Errorf("mask the update: %w", err)
	}
	spool := r.cfg.Spool
	if m.presum.isTransient() {
		spool = r.cfg.Hold
	}
	h, body, err := announce(body, spool, r.inlineLimit(InlinePublic))
	if err != nil {
		return err
	}
	if m.slicing != nil { // no hospital needs the whole update
		h.Inline = nil
	}

	mine := maskedPayload{Joined: m.join.decidedID, Body: h}
	if mine.Checksum, err = m.presum.checksum(body.Parts[0]); err != nil {
		return fmt.Errorf("compute the checksum of the masked update: %w", err)
	}
	if posted && m.posts[r.cfg.Self][0].id != mine.id() {
		return fmt.Errorf("the update masked after the restart is not the one that was posted")
	}

	m.masked = true
	r.own.deal.forgetUpdate() // the masked update replaces it
	r.serve(h, body)
	if err := r.broadcast(slot, mine.encode()); err != nil {
		return err
	}
	m.posts[r.cfg.Self][0].held = body.Parts[0]
	return nil
}

// fetchUpdates fetches the masked updates of the hospitals that joined, or this hospital's slices of them.
func (m *masking) fetchUpdates(c choice) {
	if m.slicing != nil {
		m.fetchSlices(c)
		return
	}
	for _, p := range c.set().Parties() {
		for _, state := range m.posts[p] {
			if state.held != nil || p == m.r.cfg.Self || state.payload.Joined != m.join.decidedID {
				continue
			}
			ref := state.payload.Body.Part
			state.held = m.r.fetch(p, ref, state.payload.Body.Inline)
			m.r.changed = m.r.changed || state.held != nil
		}
	}
}

// held lists the masked updates that have arrived. In a sliced round an update counts once all slices of this hospital's initial
// duty have.
func (m *masking) held() (list []partyHash, parties Set) {
	for p, states := range m.posts {
		for _, state := range states {
			available := state.held != nil || m.slicing != nil && state.payload.Joined == m.join.decidedID && state.has(m.duty.initial)
			if available && !parties.Has(Party(p)) {
				list = append(list, partyHash{Party(p), state.id})
				parties.Add(Party(p))
			}
		}
	}
	return list, parties
}

// postOf returns the masked update with this ID. Its body is empty until the content has arrived.
func (m *masking) postOf(e partyHash) Post {
	post := Post{From: e.Party}
	if state := m.stateOf(e); state != nil && state.held != nil {
		post.Body = Body{Parts: map[Party]Source{0: state.held}}
	}
	return post
}

func (m *masking) stateOf(e partyHash) *maskedState {
	for _, state := range m.posts[e.Party] {
		if state.id == e.Hash {
			return state
		}
	}
	return nil
}

// needsConflict reports whether a conflicting masked update must count: it is in the decided set or, before the decision, more than
// f hospitals attest it.
func (m *masking) needsConflict(from Party, p maskedPayload) bool {
	e := partyHash{from, p.id()}
	for _, state := range m.posts[from] {
		if state.id == e.Hash {
			return false
		}
	}

	if c := m.r.agreement.decided; c != nil {
		id, ok := findHash(c.Included, from)
		return ok && id == e.Hash
	}
	return m.attests.holding(e).Len() > m.r.t.Liars
}

// NeedsCopies reports whether the round has given up adding before the opening. From then on, what is transient (Config.Hold and
// Want.Transient) must be stored like all other content, before the effects of a step are carried out.
func (r *Round) NeedsCopies() bool { return r.masking != nil && r.masking.copies }

// agreementOf returns the agreement to which messages of a phase belong.
func (r *Round) agreementOf(phase Phase) *byzantineAgreement {
	if phase == Mask {
		return r.masking.join
	}
	return r.agreement
}

// dealAgreement returns the agreement on deals, which is the first of the two in scheme masked and the only one elsewhere.
func (r *Round) dealAgreement() *byzantineAgreement {
	if r.masking != nil {
		return r.masking.join
	}
	return r.agreement
}

// attestSlot returns the slot of the attestations that an agreement uses.
func (d Description) attestSlot(agreement Phase) Slot {
	if d.Scheme == SchemeMasked && agreement == Agree {
		return Slot{Phase: Mask, Step: stepAttestMasked}
	}
	return Slot{Phase: Attest}
}

func (r *Round) attestsOf(phase Phase) *attestations {
	if phase == Mask {
		return r.masking.attests
	}
	return r.attests
}

// heldFor returns the hospitals whose deals or masked updates this one holds, for an agreement.
func (r *Round) heldFor(b *byzantineAgreement) Set {
	if b.attests == r.attests {
		return r.dealersWith(dealHeld)
	}
	_, parties := r.masking.held()
	return parties
}

// dealOf returns the deal with this root. public reports that its public part has arrived, and held that this hospital's private
// part has also been verified.
func (r *Round) dealOf(e partyHash) (post Post, public, held bool) {
	post = Post{From: e.Party}
	d := r.peers[e.Party].deal
	switch {
	case d == nil || d.root() != e.Hash:
		return post, false, false
	case d.status == dealHeld:
		post.Body = d.held
		return post, true, true
	}

	ref := d.payload.Body.Part
	if ref == (Ref{}) || r.masking == nil { // only scheme masked has a use for the public part alone
		return post, false, false
	}
	content := r.fetch(e.Party, ref, d.payload.Body.Inline)
	if content == nil {
		return post, false, false
	}
	post.Body = Body{Public: d.payload.Body.Public, Parts: map[Party]Source{0: content}}
	return post, true, false
}

// maskedPayload announces an update that is masked for the hospitals that joined.
type maskedPayload struct {
	Joined   Hash // identifies them and their deals
	Body     header
	Checksum []byte // lets all check a masked sum; nil if the sender does not add before the opening
}

func (p maskedPayload) encode() []byte { return append(p.Body.append(p.Joined[:]), p.Checksum...) }

func decodeMasked(data []byte) (p maskedPayload, err error) {
	r := reader{data: data}
	p = maskedPayload{Joined: r.hash(), Body: r.header()}
	if r.err == nil && len(r.data) > 0 {
		p.Checksum = r.take(min(len(r.data), maxChecksum))
	}
	return p, r.end()
}

// id returns the hash by which the masked update is attested and certified. It covers Joined, so agreement on a set of masked
// updates implies agreement on their masks.
func (p maskedPayload) id() Hash {
	root := p.Body.root()
	return Digest("consilium/masked/1", p.Joined[:], root[:])
}

// check rejects a masked update that does not have the shape that the description prescribes.
func (p maskedPayload) check(d Description) error {
	size := d.maskedSize()
	chunk := uint64(d.MaskedChunk())
	switch {
	case chunk == 0:
		return fmt.Errorf("a masked update of %d bytes cannot be sent in slices", size)
	case p.Checksum != nil && !d.mayPresum():
		return fmt.Errorf("a checksum in a round that does not add before it opens")
	case d.Sliced && p.Body.Inline != nil:
		return fmt.Errorf("a masked update inside its announcement, of which everybody takes some slices only")
	}

	want := Ref{Chunks: uint32((size + chunk - 1) / chunk), Size: size}
	if len(p.Body.Public) > 0 || p.Body.Private != (Hash{}) {
		return fmt.Errorf("a masked update is one part")
	}
	// Any root is acceptable, so that only the dimensions are compared.
	want.Root = p.Body.Part.Root
	if got := p.Body.Part; got != want {
		return fmt.Errorf("the masked update has %d bytes in %d chunks instead of %d in %d", got.Size, got.Chunks, want.Size, want.Chunks)
	}

	if !d.Sliced {
		return checkInlined(p.Body.Part, p.Body.Inline, InlinePublic)
	}
	return nil
}

// MaskedChunk returns the size in bytes of every chunk of a masked update but the last. It returns 0 if the update is too large
// to be sliced.
func (d Description) MaskedChunk() int {
	if !d.Sliced {
		return ChunkSize
	}
	if s := d.slicing(); s != nil {
		return s.chunk
	}
	return 0
}

// maskedSize returns the size of a masked update, in bytes.
func (d Description) maskedSize() uint64 { return d.Length * uint64(d.Modulus/8) }
