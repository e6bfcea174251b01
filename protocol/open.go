package protocol

import (
	"context"
	"fmt"
)

// openingState holds a hospital's opening of the certified set.
type openingState struct {
	payload openPayload
	held    *Body  // nil until the content has arrived
	fault   string // why the opening is wrong, or empty
}

// permitOpening reports whether this hospital may open the decided set. Every opening passes it, so its conditions are this hospital's
// whole share in the rule that a step has one sum. An error means that more members have equivocated than the quorum tolerates.
func (r *Round) permitOpening() (bool, error) {
	c := r.agreement.decided
	mine := r.peers[r.cfg.Self].opening
	openers, _ := r.scheme.Openers()

	switch {
	case c == nil: // only a certificate excludes other sets, and a retry
		return false, nil
	case len(c.Included) < r.minSet: // the empty choice, or a sum that would hide too little
		return false, nil
	case !openers.Has(r.cfg.Self):
		return false, nil
	case r.own.lostLog: // it may have opened another set
		return false, nil
	case mine == nil && r.cfg.StepOpened: // in an earlier round, which others claim to have ended without a sum
		return false, nil
	case mine != nil && mine.payload.Set != r.agreement.decidedID:
		return false, fmt.Errorf("this hospital is locked on another set than the certified one")
	}
	return true, nil
}

// open computes and broadcasts this hospital's opening of the certified set, and is the only code that does. The message acts as a
// durable lock: it fixes the set and the exact bytes, fills the only slot for openings, and is logged before it is sent. A hospital
// therefore never opens two sets, whose difference could reveal an update. After a restart the opening is computed again, checked
// against the logged message and served under the same address.
func (r *Round) open() error {
	if permitted, err := r.permitOpening(); !permitted || r.own.opened {
		return err
	}

	mine := r.peers[r.cfg.Self].opening
	body, err := r.computeOpening(*r.agreement.decided)
	if err != nil || body == nil {
		return err
	}

	// An inline opening is pushed to everybody, needed or not, so each hospital gets an nth of the budget for those.
	inline := min(r.inlineLimit(InlinePublic), max(InlinePublic, maxInlineOpenings/uint64(r.t.Parties)))
	h, posted, err := announce(Body{Public: body.Public, Parts: map[Party]Source{0: body.Parts[0]}}, r.cfg.Spool, inline)
	if err != nil {
		return err
	}
	if mine != nil && mine.payload.Body.root() != h.root() {
		return fmt.Errorf("the opening computed after the restart is not the one that was posted")
	}

	r.own.opened = true
	// Free the private parts of the deal once no hospital can ask for its part any more.
	if r.own.deal != nil && !r.publishesOnTimeout() && r.mayNeedBox() == (Set{}) {
		r.own.deal.forgetParts()
	}

	r.serve(h, posted)
	if err := r.broadcast(Slot{Phase: Open}, openPayload{r.agreement.decidedID, h}.encode()); err != nil {
		return err
	}
	r.peers[r.cfg.Self].opening.held = &posted
	return nil
}

// computeOpening returns this hospital's opening, or nil until it holds its parts of all the deals, which after a restart must be
// read again, and the scheme has finished.
func (r *Round) computeOpening(c choice) (*Body, error) {
	set, complete, _ := r.certified(c)
	if !complete {
		return nil, nil
	}

	var seed Seed
	if r.own.deal != nil {
		seed = r.own.deal.seed
	}
	body, err := r.compute(&r.own.openTask, func(ctx context.Context) (Body, error) {
		set.Context = ctx
		return r.scheme.Open(set, seed)
	})
	if err != nil {
		return nil, fmt.Errorf("open: %w", err)
	}
	return body, nil
}

// certified returns the decided choice in the form that a Scheme takes. complete reports whether this hospital holds everything
// that its own opening needs. available counts the content that has arrived, so that a combiner can detect progress.
func (r *Round) certified(c choice) (set Certified, complete bool, available int) {
	set.ID = r.agreement.decidedID
	joined := &c
	if r.masking != nil {
		joined = r.masking.join.decided
		for _, e := range c.Included {
			post := r.masking.postOf(e)
			set.Included = append(set.Included, post)
			available += len(post.Body.Parts)
		}
		if joined == nil {
			return set, false, available
		}
		set.JoinedID = r.masking.join.decidedID
	}

	complete = true
	for _, e := range joined.Included {
		post, public, held := r.dealOf(e)
		set.Joined = append(set.Joined, post)
		complete = complete && held
		if public {
			available++
		}
		if held {
			available++
		}
	}

	if r.masking == nil {
		set.Included = set.Joined
	}
	return set, complete, available
}

// combine reconstructs the sum from the openings and signs its hash, or an abort. A hospital that has signed an abort keeps trying,
// because a quorum may still certify the sum.
func (r *Round) combine() error {
	c := r.agreement.decided
	if c == nil || c.aborts() || r.result.hash != (Hash{}) {
		return nil
	}

	if r.sums != nil {
		return r.sums.combine(*c)
	}
	return combiner{r, *c}.combine()
}

// postSum checks that a reconstructed sum is within the range of honest updates, and posts the result.
func (r *Round) postSum(sum Vector, c choice) error {
	spoiled := sum.checkRange(len(c.Included), r.cfg.Description.Limit)
	// Schemes add in rings of different sizes. Reducing to signed 32-bit words gives the same sum under all of them.
	if r.cfg.Description.Wraps {
		for i, x := range sum {
			sum[i] = int64(int32(x))
		}
	}
	return r.postResult(sum, spoiled)
}

// usableOpeners returns the hospitals whose openings of the certified set have arrived and are not known to be wrong, and requests more
// if needed. It accepts them from any opener, not only the holders, because Byzantine holders may never open.
func (r *Round) usableOpeners() Set {
	var usable Set
	requested := 0
	openers, needed := r.scheme.Openers()
	for p := range openers.members {
		o := r.peers[p].opening
		if o == nil || o.fault != "" || o.payload.Set != r.agreement.decidedID {
			continue
		}
		if ref, content := r.openingContent(p, o); content {
			usable.Add(p)
		} else if r.wanted[ref] && !r.absent.Has(p) {
			requested++
		}
	}

	r.wantOpenings(openers, max(needed, r.result.minOpenings)-usable.Len()-requested)
	return usable
}

// openingsOf returns the openings of usable openers.
func (r *Round) openingsOf(openers Set) []Post {
	openings := make([]Post, 0, openers.Len())
	for p := range openers.members {
		openings = append(openings, Post{p, *r.peers[p].opening.held})
	}
	return openings
}

// openingContent returns the address of an opening's content, and reports whether that content has arrived.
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
		content := r.localContent(ref, o.payload.Body.Inline)
		if content == nil {
			return ref, false
		}
		held.Parts[0] = content
	}
	o.held = &held
	return ref, true
}

// wantOpenings requests only as many openings as are missing, since each may be as large as an update, and all of them after a
// timeout. Each hospital starts with its successor in the roster, which spreads the load.
func (r *Round) wantOpenings(openers Set, missing int) {
	if r.began[Open] == 0 {
		r.began[Open] = r.tick
	}
	if r.transferOverdue(r.began[Open], r.cfg.Description.Deadlines.Deal, r.openingBytes()) {
		missing = r.t.Parties
	}

	for i := 0; i < r.t.Parties && missing > 0; i++ {
		p := Party((int(r.cfg.Self)+i)%r.t.Parties) + 1
		o := r.peers[p].opening
		if !openers.Has(p) || o == nil || o.held != nil || p == r.cfg.Self || o.fault != "" ||
			o.payload.Set != r.agreement.decidedID {
			continue
		}
		if ref := o.payload.Body.Part; !r.wanted[ref] {
			r.fetch(p, ref, nil)
			missing--
		}
	}
}

// endWithoutSet ends the round after the empty choice was decided.
func (r *Round) endWithoutSet(c *choice, id Hash) {
	o := &Outcome{
		Set:      id,
		Idle:     c.Holders.Parties(),
		Unopened: fmt.Sprintf("fewer than %d hospitals' updates arrived in time", r.minSet),
	}
	if len(o.Idle) > 0 {
		o.Unopened = fmt.Sprintf("fewer than %d hospitals have an update", r.minSet)
	}
	r.end(o)
}

func (r *Round) end(o *Outcome) {
	r.outcome = o
	r.out.Outcome = o
	r.forget()
}

// forget erases the round's secrets and drops its large content. Only the messages remain, for hospitals that lag. Erasure is best
// effort, since the runtime may have copied the data.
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
	if d := r.own.preparing; d != nil { // a task may still be reading the update
		clear(d.seed[:])
	}
	r.own.key = nil
	r.own.deal = nil
	r.own.preparing = nil
	r.own.update = nil
	r.own.dealTask.result = nil
	r.own.openTask.result = nil
	r.own.decryptTask.result = nil
	r.result.sum = nil

	clear(r.fetched)
	clear(r.dealers[:])
	for i := range r.peers {
		p := &r.peers[i]
		p.deal = nil
		p.boxes = nil
		p.answers = nil
		p.opening = nil
	}
	if r.masking != nil {
		clear(r.masking.posts)
		r.masking.announced = Set{}
		r.masking.presum = nil
	}
	r.sums = nil
}

func truncate(s string, limit int) string {
	if len(s) > limit {
		return s[:limit]
	}
	return s
}
