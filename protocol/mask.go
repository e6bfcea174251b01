package protocol

import (
	"fmt"
)

// masking is the phase of scheme masked between the deals and the agreement on the set. The hospitals first agree on who masks,
// by which deals. Each of these posts its update, masked for exactly that set. All attest which of these posts they hold. They
// then agree on the set among those, and open its sum.
type masking struct {
	r       *Round
	join    *ballot          // on who masks
	posts   [][]*maskedState // by party; of a liar there can be several
	attests *attestations    // of masked updates
	joined  bool             // this hospital knows who masks
	began   uint64           // tick at which joined was set
	made    bool             // this hospital's own update is masked, and served if necessary
	slicing *slicing         // nil: all hospitals hold all of every update
	duty    *duty
	presum  *presum // nil unless the round may add before it opens
}

// maskedState holds a masked update, and which of its parts are here.
type maskedState struct {
	payload maskedPayload
	name    Hash
	held    Source   // the whole update
	slices  []Source // in a sliced round, by slice
	asked   claim    // the requested slices
}

func newMasking(r *Round) *masking {
	m := &masking{
		r:       r,
		join:    newBallot(r, Mask, r.attests),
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

func (m *masking) keep(from Party, p maskedPayload) {
	state := &maskedState{payload: p, name: p.name()}
	if m.slicing != nil {
		state.slices, state.asked = make([]Source, m.slicing.count), m.slicing.newClaim()
	}
	m.posts[from] = append(m.posts[from], state)
}

// advance takes the next steps of the phase. It does nothing in other schemes.
func (m *masking) advance() error {
	if m == nil {
		return nil
	}
	r := m.r
	if err := m.join.advance(); err != nil || m.join.decided == nil || m.join.decided.aborts() {
		return err
	}
	if !m.joined {
		m.joined, m.began = true, r.tick
	}
	if err := m.post(*m.join.decided); err != nil {
		return err
	}
	if err := m.presum.advance(m.join.decided.set()); err != nil || m.presum.sparesCopies() {
		return err
	}

	m.hold(*m.join.decided)
	if r.ballot.decided != nil {
		return nil
	}
	if m.slicing != nil {
		return m.attestSlices(*m.join.decided)
	}
	held, parties := m.held()
	return m.attest(attestPayload{Held: held}, m.join.decided.set().Minus(parties))
}

// attest says which masked updates this hospital holds.
func (m *masking) attest(p attestPayload, missing Set) error {
	deadline := m.r.cfg.Description.Deadlines.Deal
	overdue := m.r.waited(missing, m.began, deadline)
	if s := m.presum; s != nil { // copies of the posted updates were only requested at the fallback
		var posted Set
		for _, from := range missing.Parties() {
			if s.update(from) != nil {
				posted.Add(from)
			}
		}
		overdue = overdue && m.r.waited(posted, s.fellBackAt, deadline)
	}
	return m.attests.attest(p, missing, overdue)
}

// post masks this hospital's update over the hospitals that joined. If others have agreed without this one, because it was late,
// it does not post: its masks are being removed. Its post may already be on the way. Then its own mask still hides the update,
// because that mask's seed is opened only for members of the set.
func (m *masking) post(c choice) error {
	r, slot := m.r, Slot{Phase: Mask, Step: stepMasked}
	root, joined := find(c.Included, r.cfg.Self)
	said := r.said(slot)
	if m.made || !joined || r.own.deal == nil || r.own.deal.header.root() != root || r.own.amnesiac || r.ballot.decided != nil && !said {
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
	h, body, err := r.announce(body, r.room(InlinePublic))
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
	if said && m.posts[r.cfg.Self][0].name != mine.name() {
		return fmt.Errorf("the update masked after the restart is not the one that was posted")
	}
	m.made = true
	r.own.deal.forgetUpdate() // the post contains it
	r.serve(h, body)
	if err := r.say(slot, mine.encode()); err != nil {
		return err
	}
	m.posts[r.cfg.Self][0].held = body.Parts[0]
	return nil
}

// hold fetches the posts of hospitals that joined.
func (m *masking) hold(c choice) {
	if m.slicing != nil {
		m.holdSlices(c)
		return
	}
	for _, p := range c.set().Parties() {
		for _, state := range m.posts[p] {
			if state.held != nil || p == m.r.cfg.Self || state.payload.Joined != m.join.decidedID {
				continue
			}
			ref := state.payload.Body.Part
			state.held = m.r.content(p, ref, state.payload.Body.Inline)
			m.r.changed = m.r.changed || state.held != nil
		}
	}
}

// held lists the masked updates that are here. In a sliced round these are the updates of which this hospital has all slices of
// its first claim.
func (m *masking) held() (list []named, parties Set) {
	for p, states := range m.posts {
		for _, state := range states {
			here := state.held != nil || m.slicing != nil && state.payload.Joined == m.join.decidedID && state.has(m.duty.first)
			if here && !parties.Has(Party(p)) {
				list = append(list, named{Party(p), state.name})
				parties.Add(Party(p))
			}
		}
	}
	return list, parties
}

// named returns the masked update with this name, as far as it is here.
func (m *masking) named(e named) Post {
	post := Post{From: e.Party}
	if state := m.stateOf(e); state != nil && state.held != nil {
		post.Body = Body{Parts: map[Party]Source{0: state.held}}
	}
	return post
}

func (m *masking) stateOf(e named) *maskedState {
	for _, state := range m.posts[e.Party] {
		if state.name == e.Hash {
			return state
		}
	}
	return nil
}

// admits reports whether a hospital's second masked update is needed to follow others. That is so if others attest it, or if it
// is in the decided set.
func (m *masking) admits(from Party, p maskedPayload) bool {
	e := named{from, p.name()}
	for _, state := range m.posts[from] {
		if state.name == e.Hash {
			return false
		}
	}
	if c := m.r.ballot.decided; c != nil {
		name, ok := find(c.Included, from)
		return ok && name == e.Hash
	}
	return m.attests.holdersOf([]named{e}).Len() > m.r.t.Liars
}

// ballotOf returns the agreement to which messages of a phase belong.
func (r *Round) ballotOf(phase Phase) *ballot {
	if phase == Mask {
		return r.masking.join
	}
	return r.ballot
}

// dealBallot returns the agreement on deals.
func (r *Round) dealBallot() *ballot {
	if r.masking != nil {
		return r.masking.join
	}
	return r.ballot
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
func (r *Round) heldFor(b *ballot) Set {
	if b.attests == r.attests {
		return r.dealers(dealHeld)
	}
	_, parties := r.masking.held()
	return parties
}

// dealOf returns the deal with this root. public means that its public content is here. held means that this hospital's part is
// here and verified, too.
func (r *Round) dealOf(e named) (post Post, public, held bool) {
	post, d := Post{From: e.Party}, r.peers[e.Party].deal
	switch {
	case d == nil || d.root() != e.Hash:
		return post, false, false
	case d.status == dealHeld:
		post.Body = d.held
		return post, true, true
	}
	ref := d.payload.Body.Part
	if ref == (Ref{}) || r.masking == nil { // other schemes use a deal as soon as it is verified
		return post, false, false
	}
	content := r.content(e.Party, ref, d.payload.Body.Inline)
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

// name returns the hash that is attested and agreed on. It covers who joined. So an agreement on a set of masked updates includes
// an agreement on that.
func (p maskedPayload) name() Hash {
	root := p.Body.root()
	return Digest("consilium/masked/1", p.Joined[:], root[:])
}

// fits refuses a masked update whose size differs from the round's.
func (p maskedPayload) fits(d Description) error {
	size, chunk := d.maskedSize(), uint64(d.MaskedChunk())
	switch {
	case chunk == 0:
		return fmt.Errorf("a masked update of %d bytes in slices", size)
	case p.Checksum != nil && !d.mayPresum():
		return fmt.Errorf("a checksum in a round that does not add before it opens")
	case d.Sliced && p.Body.Inline != nil:
		return fmt.Errorf("a masked update inside its announcement, of which everybody takes some slices only")
	}
	want := Ref{Chunks: uint32((size + chunk - 1) / chunk), Size: size}
	if len(p.Body.Public) > 0 || p.Body.Private != (Hash{}) {
		return fmt.Errorf("a masked update is one part")
	}
	want.Root = p.Body.Part.Root
	if got := p.Body.Part; got != want {
		return fmt.Errorf("a masked update of %d bytes in %d chunks instead of %d in %d", got.Size, got.Chunks, want.Size, want.Chunks)
	}
	if !d.Sliced {
		return withheld(p.Body.Part, p.Body.Inline, InlinePublic)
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
