package pacing

import "consilium/protocol"

// Recall is a restored hospital's search for the messages that it has signed in a round and forgotten. Signing a different one for the
// same slot would be equivocation, so the hospital enters the round only after the search, and sits it out if there are any.
type Recall struct {
	self     protocol.Party
	round    uint64
	quorum   int
	deadline int // in ticks
	waited   int

	answered protocol.Set
	ahead    bool // a peer has finished the round, so this hospital may have signed in the next, too

	own         []protocol.Message
	deliveredBy protocol.Set
}

// NewRecall begins the search in a round. The thresholds are the study's, whose quorum may exceed the roster's.
func NewRecall(self protocol.Party, round uint64, t protocol.Thresholds, d protocol.Deadlines) *Recall {
	return &Recall{self: self, round: round, quorum: t.Quorum(), deadline: int(d.Commit)}
}

// Query returns the request for every message of the round.
func (r *Recall) Query() protocol.Query { return protocol.Query{Round: r.round} }

// Collect keeps the first message from each peer that claims to be this hospital's own. One valid message is enough to sit the round out.
// Signatures are verified only later, by the round, so one peer's forgeries must not displace what another delivers.
func (r *Recall) Collect(by protocol.Party, m protocol.Message) {
	if m.From == r.self && m.Round == r.round && !r.deliveredBy.Has(by) {
		r.deliveredBy.Add(by)
		r.own = append(r.own, m)
	}
}

// Answer counts a completed exchange in which the two sides named these rounds, if the peer is in the round or the next. A peer in an
// earlier round cannot know yet what it will hold. One further ahead has discarded the messages, and this hospital will catch up with a
// quorum instead.
func (r *Recall) Answer(from protocol.Party, mine, theirs uint64) {
	if mine == r.round && (theirs == mine || theirs == mine+1) {
		r.answered.Add(from)
		r.ahead = r.ahead || theirs > mine
	}
}

// Unanswered returns those of the peers that have yet to answer.
func (r *Recall) Unanswered(peers protocol.Set) protocol.Set { return peers.Minus(r.answered) }

// Tick counts ticks that have passed, and reports whether to repeat the requests.
func (r *Recall) Tick(ticks int) bool {
	before := r.waited
	r.waited += ticks
	return r.waited/idleTicks > before/idleTicks
}

// IsComplete reports whether the hospital may enter the round: the answers make a quorum with it, and the other peers that are present
// have answered too, or have missed the deadline.
func (r *Recall) IsComplete(present protocol.Set) bool {
	return r.answered.Len()+1 >= r.quorum && (present.Within(r.answered) || r.waited >= r.deadline)
}

// Own returns the collected messages, which the round must receive before any other event.
func (r *Recall) Own() []protocol.Message { return r.own }

// IsLast reports whether later rounds need no search, since the hospital has forgotten nothing of this one and no peer has left it.
func (r *Recall) IsLast() bool { return len(r.own) == 0 && !r.ahead }
