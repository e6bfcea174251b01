package protocol

import (
	"errors"
	"fmt"
)

// openingState holds a hospital's opening of the certified set.
type openingState struct {
	payload openPayload
	held    *Body
	bad     string // why it is wrong, or empty
}

// open makes this hospital's opening, once the choice is certified. No other code makes one. The message with the opening is a
// lock. It names the set and the exact bytes, and fills the only slot for openings. It is durable before it is sent. After a
// restart an opening that travels over streams is computed again, and served under the posted name.
func (r *Round) open() error {
	c := r.ballot.decided
	openers, _ := r.scheme.Openers()
	if c == nil || c.aborts() || !openers.Has(r.cfg.Self) || r.own.amnesiac || r.own.opened {
		return nil
	}
	mine := r.peers[r.cfg.Self].opening
	if mine != nil && mine.payload.Set != r.ballot.decidedID {
		return fmt.Errorf("this hospital is locked on another set than the certified one")
	}
	body, err := r.opening(*c)
	if err != nil || body == nil {
		return err
	}
	inline := min(r.room(InlinePublic), max(InlinePublic, inlineOpenings/uint64(r.t.Parties)))
	h, posted, err := r.announce(Body{Public: body.Public, Parts: map[Party]Source{0: body.Parts[0]}}, inline)
	if err != nil {
		return err
	}
	if mine != nil && mine.payload.Body.root() != h.root() {
		return fmt.Errorf("the opening computed after the restart is not the one that was posted")
	}
	r.own.opened = true
	if r.own.deal != nil && !r.unasked() && r.unboxed() == (Set{}) {
		r.own.deal.forgetParts()
	}
	r.serve(h, posted)
	if err := r.say(Slot{Phase: Open}, openPayload{r.ballot.decidedID, h}.encode()); err != nil {
		return err
	}
	r.peers[r.cfg.Self].opening.held = &posted
	return nil
}

// opening computes this hospital's opening. It returns nil while a deal that this hospital attested has not been read again after
// a restart.
func (r *Round) opening(c choice) (*Body, error) {
	set, complete, _ := r.certified(c)
	if !complete {
		return nil, nil
	}
	var seed Seed
	if r.own.deal != nil {
		seed = r.own.deal.seed
	}
	body, err := r.scheme.Open(set, seed)
	if err != nil {
		return nil, fmt.Errorf("open: %w", err)
	}
	return &body, nil
}

// certified returns the agreed set for the scheme. complete means that all content for this hospital's opening is here. here
// counts the content that is here to combine the sum.
func (r *Round) certified(c choice) (set Certified, complete bool, here int) {
	set.ID = r.ballot.decidedID
	joined := &c
	if r.masking != nil {
		joined = r.masking.join.decided
		for _, e := range c.Included {
			post := r.masking.named(e)
			set.Included = append(set.Included, post)
			here += len(post.Body.Parts)
		}
		if joined == nil {
			return set, false, here
		}
		set.JoinedID = r.masking.join.decidedID
	}
	complete = true
	for _, e := range joined.Included {
		post, public, held := r.dealOf(e)
		set.Joined = append(set.Joined, post)
		complete = complete && held
		if public {
			here++
		}
		if held {
			here++
		}
	}
	if r.masking == nil {
		set.Included = set.Joined
	}
	return set, complete, here
}

// combine reconstructs the sum from the openings that are here. It posts the sum's hash, or the reason why there is none, and
// both fill the same slot. A hospital that has posted an abort continues, because a quorum may have signed the sum.
func (r *Round) combine() error {
	c := r.ballot.decided
	if c == nil || c.aborts() || r.result.hash != (Hash{}) {
		return nil
	}
	if r.sums != nil {
		return r.sums.combine(*c)
	}
	return r.withOpenings(*c, func(set Certified, openings []Post) error {
		sum, err := r.scheme.Combine(set, openings)
		if spoiled := (*Spoiled)(nil); errors.As(err, &spoiled) {
			return r.postResult(nil, spoiled)
		}
		if err != nil {
			return err
		}
		return r.postSum(sum, *c)
	})
}

// postSum posts the opened sum of a choice, or that honest updates cannot have it.
func (r *Round) postSum(sum Vector, c choice) error {
	spoiled := sum.plausible(len(c.Included), r.cfg.Description.Limit)
	if r.cfg.Description.Wraps {
		for i, x := range sum {
			sum[i] = int64(int32(x))
		}
	}
	return r.postResult(sum, spoiled)
}

// withOpenings passes the openings that are here to use, as soon as there may be enough. After a failure it tries again when more
// have come.
func (r *Round) withOpenings(c choice, use func(set Certified, openings []Post) error) error {
	openings := r.openingsHere()
	if _, needed := r.scheme.Openers(); len(openings) < needed {
		return nil
	}
	set, _, here := r.certified(c)
	if len(openings)+here == r.result.combined {
		return r.giveUp(len(openings))
	}
	r.result.combined = len(openings) + here
	err := use(set, openings)
	switch bad, inconsistent := (*BadOpening)(nil), (*Inconsistent)(nil); {
	case errors.Is(err, ErrMoreOpenings):
		r.result.lacking = len(openings) + 1
		return nil
	case errors.As(err, &bad):
		r.peers[bad.From].opening.bad = bad.Why
		r.blameOpener(bad.From, c)
		r.result.combined, r.changed = 0, true
		return nil
	case errors.As(err, &inconsistent):
		return r.say(Slot{Phase: Combine}, resultPayload{Reason: cut(inconsistent.Why, maxReason)}.encode())
	case err != nil:
		return fmt.Errorf("combine: %w", err)
	}
	return nil
}

// openingsHere lists the usable openings, by party. Hospitals that are not holders may open, too, if they hold the deals: holders
// that lied may never open.
func (r *Round) openingsHere() []Post {
	var list []Post
	coming := 0
	openers, needed := r.scheme.Openers()
	for _, p := range openers.Parties() {
		o := r.peers[p].opening
		if o == nil || o.bad != "" || o.payload.Set != r.ballot.decidedID {
			continue
		}
		if ref, content := r.openingContent(p, o); content {
			list = append(list, Post{p, *o.held})
		} else if r.wanted[ref] && !r.absent.Has(p) {
			coming++
		}
	}
	r.wantOpenings(openers, max(needed, r.result.lacking)-len(list)-coming)
	return list
}

// openingContent reports whether an opening is here. Otherwise it returns the reference to fetch.
func (r *Round) openingContent(p Party, o *openingState) (Ref, bool) {
	ref := o.payload.Body.Part
	switch {
	case o.held != nil:
		return ref, true
	case p == r.cfg.Self: // it has to be computed again after a restart
		return ref, false
	}
	held := Body{Public: o.payload.Body.Public, Parts: map[Party]Source{}}
	if ref != (Ref{}) {
		content := r.contentHere(ref, o.payload.Body.Inline)
		if content == nil {
			return ref, false
		}
		held.Parts[0] = content
	}
	o.held = &held
	return ref, true
}

// wantOpenings requests as many openings as are missing, because each may be as large as an update. If they do not come, it
// requests all. Every hospital begins after its own number, so that the requests spread.
func (r *Round) wantOpenings(openers Set, missing int) {
	if r.began[Open] == 0 {
		r.began[Open] = r.tick
	}
	if r.tick-r.began[Open] >= uint64(r.cfg.Description.Deadlines.Deal) {
		missing = r.t.Parties
	}
	for i := range r.t.Parties {
		p := Party((int(r.cfg.Self)+i)%r.t.Parties) + 1
		o := r.peers[p].opening
		if missing <= 0 || !openers.Has(p) || o == nil || o.held != nil || p == r.cfg.Self || o.bad != "" ||
			o.payload.Set != r.ballot.decidedID {
			continue
		}
		if ref := o.payload.Body.Part; !r.wanted[ref] {
			r.content(p, ref, nil)
			missing--
		}
	}
}

func (r *Round) endWithoutSet(c *choice, id Hash) {
	o := &Outcome{
		Set:      id,
		Idle:     c.Holders.Parties(),
		Unopened: fmt.Sprintf("fewer than %d hospitals dealt, or too few hold what was dealt", r.smallest),
	}
	if len(o.Idle) > 0 {
		o.Unopened = fmt.Sprintf("fewer than %d hospitals have an update", r.smallest)
	}
	r.end(o)
}

func (r *Round) end(o *Outcome) {
	r.outcome, r.out.Outcome = o, o
	r.forget()
}

// idle reports whether so many hospitals have no update that there can be no sum.
func (r *Round) idle() bool { return r.t.Parties-r.abstained.Len() < r.smallest }

// stalled reports whether this hospital wants to end the round without a set. It has nothing to propose, and its deadline has
// passed since it had its own update. Until it is agreed who masks, only that agreement ends the round.
func (b *ballot) stalled() bool {
	if b.r.idle() {
		return b == b.r.dealBallot()
	}
	deadline := b.r.cfg.Description.Deadlines.Stall
	if deadline == 0 || !b.r.hasDealt() || b.r.tick-b.r.began[Commit] < uint64(deadline) {
		return false
	}
	if deals := b.r.dealBallot(); b != deals && deals.decided == nil {
		return false
	}
	if b.r.cfg.Description.Deadlines.Patient && b.r.all.Minus(b.r.absent).Len() < b.r.smallest {
		return false
	}
	_, ok := b.attests.candidate()
	_, presummed := b.presumProposal()
	return !ok && !presummed
}

// forget drops secrets and large content of the round. Only the posts stay, for slower hospitals. Overwriting is best effort: the
// runtime may have copied data.
func (r *Round) forget() {
	clear(r.own.key)
	if s, remembers := r.cfg.Sealer.(interface{ Forget() }); remembers {
		s.Forget()
	}
	if d := r.own.deal; d != nil {
		clear(d.seed[:])
		clear(d.update)
		for _, k := range d.keys {
			clear(k.key)
		}
	}
	r.own.key, r.own.deal, r.own.update, r.result.sum = nil, nil, nil, nil
	clear(r.fetched)
	for i := range r.peers {
		p := &r.peers[i]
		p.deal, p.boxes, p.answers, p.opening = nil, nil, nil, nil
	}
	if r.masking != nil {
		clear(r.masking.posts)
		r.masking.presum = nil
	}
	r.sums = nil
}

func cut(s string, limit int) string {
	if len(s) > limit {
		return s[:limit]
	}
	return s
}
