package pacing

import "consilium/protocol"

// Recall is a restored hospital's search for the messages that it has signed and forgotten. Signing a different one for the same slot
// would be equivocation, so the hospital enters a round only after the search, and sits it out if there are any.
//
// Dishonest peers can withhold these messages, and keep them from the honest ones. Where [protocol.Thresholds.GuardsRestores] holds, the
// hospital therefore takes part in a round only once a quorum of the others has cleared it, by showing that they had neither attested nor
// voted in it. A forgotten vote or opening took such messages of q−1 others, and any q others include an honest one of those.
//
// One Recall serves all rounds until [Recall.IsLast]. It is lost at a restart.
type Recall struct {
	self     protocol.Party
	others   protocol.Set
	quorum   int
	guarded  bool
	deadline int // in ticks

	isNew    bool
	rejected protocol.Set
	// untouched has, for each peer that has answered, the first round in which it had neither attested nor voted.
	untouched map[protocol.Party]uint64

	search
}

// search is the part of a Recall that concerns one round.
type search struct {
	round  uint64
	waited int

	answered protocol.Set
	engaged  protocol.Set // have shown an attestation or a later message of their own
	ahead    bool         // a peer has finished the round, so this hospital may have signed in the next, too

	own         []protocol.Message
	deliveredBy protocol.Set
}

// NewRecall begins the search in a round. The thresholds are the study's, whose quorum may exceed the roster's.
func NewRecall(self protocol.Party, round uint64, t protocol.Thresholds, d protocol.Deadlines) *Recall {
	return &Recall{
		self:      self,
		others:    protocol.AllOf(t.Parties).Minus(protocol.NewSet(self)),
		quorum:    t.Quorum(),
		guarded:   t.GuardsRestores(),
		deadline:  int(d.Commit),
		untouched: map[protocol.Party]uint64{},
		search:    search{round: round},
	}
}

// TurnTo continues the search in another round.
func (r *Recall) TurnTo(round uint64) { r.search = search{round: round} }

// PresumeNew says that the study has probably begun after the restore, so that its first round need not be cleared.
func (r *Recall) PresumeNew() { r.isNew = true }

// SetRejected names the peers of [protocol.Ticked.Rejected], which clear every round without answering.
func (r *Recall) SetRejected(peers protocol.Set) { r.rejected = peers.And(r.others) }

// Query returns the request for every message of the round.
func (r *Recall) Query() protocol.Query { return protocol.Query{Round: r.round} }

// Collect notes a message that a peer has delivered. It keeps the first from each peer that claims to be this hospital's own, since one valid
// message is enough to sit the round out. Signatures are verified only later, by the round, so one peer's forgeries must not displace what
// another delivers, and a peer speaks only for itself.
func (r *Recall) Collect(by protocol.Party, m protocol.Message) {
	switch {
	case m.Round != r.round:
	case m.From == by && m.Slot.Phase >= protocol.Attest:
		r.engaged.Add(by)
	case m.From == r.self && !r.deliveredBy.Has(by):
		r.deliveredBy.Add(by)
		r.own = append(r.own, m)
	}
}

// Answer notes a completed exchange in which the two sides named these rounds. It counts as an answer if the peer is in the round or the
// next. A peer in an earlier round cannot know yet what it will hold. One further ahead has discarded the messages, and this hospital will
// catch up with a quorum instead.
func (r *Recall) Answer(from protocol.Party, mine, theirs uint64) {
	if mine == r.round && (theirs == mine || theirs == mine+1) {
		r.answered.Add(from)
		r.ahead = r.ahead || theirs > mine
	}

	// What a peer signs after its first answer cannot have reached the home that was lost. Otherwise rounds that are shorter than an
	// exchange would never be cleared.
	if _, known := r.untouched[from]; !known {
		r.untouched[from] = theirs + 1
	}
	if mine == r.round && theirs == mine && !r.engaged.Has(from) {
		r.untouched[from] = min(r.untouched[from], theirs)
	}
}

// clearedBy returns the peers that are known to have neither attested nor voted in the round before the restore.
func (r *Recall) clearedBy() protocol.Set {
	peers := r.rejected
	for p, first := range r.untouched {
		if first <= r.round {
			peers.Add(p)
		}
	}
	return peers
}

// SitsOut reports whether the hospital must sit the round out even if none of [Recall.Own] is valid.
func (r *Recall) SitsOut() bool {
	return r.guarded && !(r.isNew && r.round == 0) && r.clearedBy().Len() < r.quorum
}

// isUndecided reports whether the round is not cleared, although no answer so far speaks against it.
func (r *Recall) isUndecided() bool {
	return r.SitsOut() && len(r.own) == 0 && r.answered.Within(r.clearedBy())
}

// Unanswered returns those of the peers that have yet to answer.
func (r *Recall) Unanswered(peers protocol.Set) protocol.Set { return peers.Minus(r.answered) }

// Awaited returns the peers of which one more must answer, once that is all that the hospital has lacked until the deadline.
func (r *Recall) Awaited() protocol.Set {
	if r.waited < r.deadline || r.answered.Len()+1 < r.quorum || !r.isUndecided() {
		return protocol.Set{}
	}
	return r.others.Minus(r.clearedBy())
}

// Tick counts ticks that have passed, and reports whether to repeat the requests.
func (r *Recall) Tick(ticks int) bool {
	before := r.waited
	r.waited += ticks
	return r.waited/idleTicks > before/idleTicks
}

// IsComplete reports whether the hospital may enter the round: the answers make a quorum with it and settle whether it sits out, and the
// other peers that are present have answered too, or have missed the deadline.
func (r *Recall) IsComplete(present protocol.Set) bool {
	return r.answered.Len()+1 >= r.quorum && !r.isUndecided() && (present.Within(r.answered) || r.waited >= r.deadline)
}

// Own returns the collected messages, which the round must receive before any other event.
func (r *Recall) Own() []protocol.Message { return r.own }

// IsLast reports whether later rounds need no search, since the hospital has forgotten nothing of this one and no peer has left it.
func (r *Recall) IsLast() bool { return len(r.own) == 0 && !r.ahead && !r.SitsOut() }
