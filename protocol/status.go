package protocol

// Status describes the state of a round, for people and for faults at a phase.
type Status struct {
	Phase   Phase
	View    uint32  // of the agreement
	Waiting []Party // hospitals whose messages the phase waits for
	Needed  int     // how many of them the round needs to continue

	Training  Set // those in Waiting that say that they still train; when the round is done, those that never said more
	Abstained Set // when the round is done: those that have said that they have no update
}

// Phase returns the phase that this hospital is in.
func (r *Round) Phase() Phase {
	switch {
	case r.outcome != nil:
		return Done
	case r.said(Slot{Phase: Combine}), r.sums != nil && (r.said(sumSlot(0)) || r.sums.addUp != nil && r.ballot.decided.presummed()):
		return Combine
	case r.ballot.decided != nil:
		return Open
	case r.ballot.started:
		return Agree
	case r.masking != nil && (r.masking.join.started || r.masking.join.decided != nil):
		return Mask
	case r.attests.own() != nil:
		return Attest
	case r.own.listed:
		return Deal
	case r.hasDealt():
		return Commit
	}
	return Describe
}

// Owing returns the hospitals whose deal has come without the box for this one. No other hospital can send that box. So a
// hospital that compares its messages with some others also does it with these. The same holds for dealers that do not answer a
// complaint: a liar may have sent them different messages, and they may have opened a set without a vote.
func (r *Round) Owing() (owing Set) {
	r.eachComplaint(func(_, about Party, _, _ bool) { owing.Add(about) })
	owing = owing.Minus(NewSet(r.cfg.Self))
	for _, p := range r.described.Minus(NewSet(r.cfg.Self)).Parties() {
		if d := r.peers[p].deal; r.private && d != nil && d.status == dealPending && len(r.peers[p].boxes) == 0 {
			owing.Add(p)
		}
	}
	return owing
}

// Status returns the current state of the round.
func (r *Round) Status() Status {
	s := Status{Phase: r.Phase(), View: r.ballot.view}
	n, q := r.t.Parties, r.t.Quorum()
	waiting := func(of, have Set, need int) {
		missing := of.Minus(have)
		s.Waiting, s.Needed = missing.Parties(), max(0, need-of.And(have).Len())
	}
	switch s.Phase {
	case Describe:
		waiting(r.all, r.described, q)
	case Commit:
		if r.committed == r.all { // too few hospitals have an update
			waiting(r.all, r.committed.Minus(r.abstained), r.smallest)
			break
		}
		waiting(r.all, r.committed, max(n-r.t.Missing(), r.smallest+r.abstained.Len()))
		s.Training = r.training.Minus(r.committed)
	case Deal:
		if !r.settled() {
			waiting(r.described, r.listed, q)
		} else {
			expected := r.expectedDeals()
			waiting(expected, r.dealers(dealHeld), max(r.smallest, expected.Len()-r.t.Missing()))
		}
	case Attest:
		waiting(r.described, r.attests.said, n-r.t.Missing())
	case Mask:
		if c := r.masking.join.decided; c == nil {
			waiting(r.all, r.masking.join.voters(), q)
		} else {
			_, held := r.masking.held()
			if r.masking.presum.sparesCopies() {
				held = r.masking.presum.delivered(c.set())
			}
			waiting(c.set(), held, max(r.smallest, c.set().Len()-r.t.Missing()))
		}
	case Agree:
		waiting(r.all, r.ballot.voters(), q)
	case Open:
		openers, needed := r.scheme.Openers()
		waiting(openers, r.openers(), needed)
	case Combine:
		waiting(r.all, r.resulted(), q)
		if r.sums != nil && r.result.hash == (Hash{}) {
			s.Waiting, s.Needed = r.sums.waiting().Parties(), 1
		}
	case Done:
		s.Training, s.Abstained = r.training.Minus(r.committed), r.abstained
	}
	return s
}

// voters returns the hospitals that have cast the latest kind of vote in this view.
func (b *ballot) voters() Set {
	var s Set
	v := b.at(b.view)
	step := stepPrevote
	if v.votes[stepPrecommit][b.r.cfg.Self] != nil {
		step = stepPrecommit
	}
	for p, votes := range v.votes[step] {
		if len(votes) > 0 {
			s.Add(Party(p))
		}
	}
	return s
}

// openers returns the hospitals whose opening of the certified set is here.
func (r *Round) openers() Set {
	var s Set
	for p, peer := range r.peers {
		if o := peer.opening; o != nil && o.held != nil && o.bad == "" && o.payload.Set == r.ballot.decidedID {
			s.Add(Party(p))
		}
	}
	return s
}

func (r *Round) resulted() Set {
	var s Set
	for p, peer := range r.peers {
		if len(peer.results) > 0 {
			s.Add(Party(p))
		}
	}
	return s
}

// Evidence lists the proofs against hospitals, with only the first one against each in the round.
func (r *Round) Evidence() []Evidence { return r.evidence }

// Certified returns the set whose sum is opened, or an empty one before the agreement.
func (r *Round) Certified() Set {
	if c := r.ballot.decided; c != nil {
		return c.set()
	}
	return Set{}
}

// Described returns the description of the round.
func (r *Round) Described() Description { return r.cfg.Description }

// Outcome returns how the round ended, or nil before.
func (r *Round) Outcome() *Outcome { return r.outcome }
