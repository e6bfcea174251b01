package protocol

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
)

// Session runs one hospital's rounds of a study in sequence. It routes messages to their round, buffers those of the next round
// until that begins, serves hospitals that lag behind, and detects when this hospital lags itself. Like a Round, it is a pure state
// machine.
type Session struct {
	cfg      SessionConfig
	next     uint64           // the round to begin next
	current  *Round           // nil before the first
	previous archive          // posts of the last round, for slower hospitals
	future   []futureMessages // by party
	lagTicks uint64           // ticks for which a quorum has been in a later round
	stranded uint64           // ticks for which no quorum has described the current round
}

// SessionConfig holds what stays the same in all rounds of a study.
type SessionConfig struct {
	Self       Party
	Federation string
	Epoch      uint64
	Thresholds Thresholds
	Signer     Signer
	// Patience is the timeout, in ticks, for finishing a round that a quorum has just left. It counts from the last
	// Ticked.Progress. When it expires, this hospital abandons the round and catches up with the others.
	Patience uint64
	// Stranded is the timeout, in ticks, for a round that no quorum has begun. When it expires, this hospital also follows fewer
	// hospitals than a quorum into the next round, where they may be waiting for it. 0 means never.
	Stranded uint64
	// Restarted reports whether an upgrade has restarted a round, and limits Stranded to such rounds. awaited has the hospitals that
	// may have opened or finished the round before the upgrade. The round stands still until all of them have described it again, and
	// this hospital follows those that have finished it. Nil means all rounds, with nobody awaited.
	Restarted func(round uint64) (awaited Set, restarted bool)
	// Past reports whether a description belongs to a finished round of another study. Peers may retransmit messages that were
	// signed then, and these are ignored. Nil means that there was no other study.
	Past func(Description) bool
}

// archive holds the posts of a finished round.
type archive struct {
	round uint64
	posts *postIndex
}

// futureMessages holds one peer's messages for rounds that this hospital has not begun.
type futureMessages struct {
	description *Message // of the latest round that the peer has begun
	payload     describePayload
	earlier     *Message  // its description of the round before that one, if known
	buffered    []Message // of the next round
}

// isNews reports whether the peer's description of a round would be kept.
func (f *futureMessages) isNews(round uint64) bool {
	return f.description == nil || round > f.description.Round || f.earlier == nil && round+1 == f.description.Round
}

// record keeps a description for which isNews holds.
func (f *futureMessages) record(m *Message, payload describePayload) {
	switch latest := f.description; {
	case latest != nil && m.Round < latest.Round:
		f.earlier = m
		return
	case latest != nil && m.Round == latest.Round+1:
		f.earlier = latest
	default:
		f.earlier = nil
	}
	f.description = m
	f.payload = payload
}

// maxBuffered limits the messages of one peer that are buffered for the next round. An honest peer sends only a few in each phase
// before the slowest hospital has begun.
const maxBuffered = 32

// NewSession makes a session whose first round will be next.
func NewSession(cfg SessionConfig, next uint64) *Session {
	return &Session{
		cfg:      cfg,
		next:     next,
		previous: archive{posts: &postIndex{}},
		future:   make([]futureMessages, cfg.Thresholds.Parties+1),
	}
}

// Begin makes r the current round and replays the messages that were buffered for it. It returns the errors of those steps.
func (s *Session) Begin(r *Round) (Effects, []error) {
	if s.current != nil && s.current.outcome != nil {
		s.previous = archive{s.current.cfg.Description.Round, s.current.index}
	}
	s.current = r
	s.next = r.cfg.Description.Round + 1
	s.lagTicks = 0
	s.stranded = 0

	early := []Message{}
	for p := range s.future {
		early = append(early, s.future[p].buffered...)
		s.future[p].buffered = nil
	}

	var out Effects
	var errs []error
	for _, m := range early {
		if m.Round != r.cfg.Description.Round {
			continue
		}
		effects, err := s.Step(Received{m})
		out.add(effects)
		if err != nil {
			errs = append(errs, err)
		}
	}
	return out, errs
}

// Recall restores the posts of a finished round after a restart. A hospital that finished the round serves them to slower ones, and
// may be the only one that can, so the caller must store them, with the parts that they refer to, until the next round has ended
// too.
func (s *Session) Recall(round uint64, posts []Message) {
	s.previous = archive{round, &postIndex{}}
	for rank, m := range posts {
		s.previous.posts.add(post{m, m.id()}, rank)
	}
}

// Round returns the current round, or nil before the first.
func (s *Session) Round() *Round { return s.current }

// Step passes an event to its round. Errors are those of Round.Step.
func (s *Session) Step(e Event) (Effects, error) {
	if m, ok := e.(Received); ok && (s.current == nil || m.Message.Round != s.current.cfg.Description.Round) {
		return Effects{}, s.receiveOtherRound(m.Message)
	}

	if out, held := s.holdAfterUpgrade(e); held {
		return out, nil
	}

	var out Effects
	var err error
	if s.current != nil {
		out, err = s.current.Step(e)
	}

	if tick, ok := e.(Ticked); ok && err == nil {
		// Finishing the round, over a slow line or on a slow processor, is cheaper than fetching the next state.
		if tick.Progress || s.current != nil && s.current.own.decryptTask.running() {
			s.lagTicks = 0
		}
		out.Behind = cmp.Or(s.catchUpTarget(), s.minorityTarget())
	}
	return out, err
}

// receiveOtherRound handles a message for another round than the current one. It records the sender's latest description, and
// buffers the message if it belongs to the next round.
func (s *Session) receiveOtherRound(m Message) error {
	if m.From < 1 || int(m.From) >= len(s.future) {
		return &Refusal{Why: fmt.Sprintf("sender %d is not in a roster of %d", m.From, s.cfg.Thresholds.Parties)}
	}
	// Of this hospital's own messages only a description counts. It has forgotten that one, and a bare quorum is incomplete without it.
	if m.Round < s.next || m.From == s.cfg.Self && m.Slot != (Slot{Phase: Describe}) {
		return nil
	}

	if !s.cfg.Signer.Verify(m.From, m.signedBytes(s.cfg.Federation, s.cfg.Epoch), m.Signature) {
		return badSignature(m)
	}

	a := &s.future[m.From]
	if m.Slot == (Slot{Phase: Describe}) && a.isNews(m.Round) {
		p, err := decodeDescribe(m.Payload)
		if err != nil || Digest("consilium/description/1", p.Description) != m.Description {
			return &Refusal{From: m.From, Lie: true, Why: "the description is not the one that the message is signed for"}
		}
		if s.cfg.Past != nil {
			if d, err := DecodeDescription(p.Description); err != nil || s.cfg.Past(d) {
				return nil
			}
		}
		a.record(&m, p)
	}

	if m.Round == s.next && len(a.buffered) < maxBuffered &&
		!slices.ContainsFunc(a.buffered, func(e Message) bool { return e.isSame(&m) }) {
		a.buffered = append(a.buffered, m)
	}
	return nil
}

// catchUpTarget returns the description of a round that a quorum has begun and that this hospital cannot reach by itself, or nil.
// It is called once a tick, and counts how long this hospital has lagged.
func (s *Session) catchUpTarget() *Description {
	m := s.describedByQuorum()
	if m == nil {
		return nil
	}

	if m.Round == s.next && (s.current == nil || s.current.outcome != nil) {
		return nil // this hospital is about to begin it
	}
	// A hospital that has lost its log may lack its own attestation, and with it the certificate, however long it waits.
	s.lagTicks++
	if s.lagTicks <= s.cfg.Patience && m.Round == s.next && !s.current.own.lostLog {
		return nil // the missing messages of the current round may still arrive
	}

	p, _ := decodeDescribe(m.Payload) // receiveOtherRound has decoded it
	d, err := DecodeDescription(p.Description)
	if err != nil {
		return nil
	}
	return &d
}

// describedByQuorum returns a description of a later round that a quorum has signed, or nil. It prefers the peers' latest rounds.
func (s *Session) describedByQuorum() *Message {
	needed := s.cfg.Thresholds.Quorum()
	if r := s.current; r != nil && r.outcome == nil && r.own.lostLog {
		needed = r.t.leadersAfterLostLog()
	}

	votes := map[Hash]int{}
	completes := func(m *Message) bool {
		if m == nil || m.Round < s.next {
			return false
		}
		votes[m.Description]++
		return votes[m.Description] >= needed
	}

	for _, peer := range s.future {
		if completes(peer.description) {
			return peer.description
		}
	}
	for _, peer := range s.future {
		if completes(peer.earlier) {
			return peer.earlier
		}
	}
	return nil
}

// minorityTarget returns, to a hospital that is stranded, the next round of its study if max(2, f+1) others describe it alike, so that
// neither a liar nor one faulty machine can have made it up. Without that rule, hospitals that were stopped in different rounds might
// never form a quorum again: an upgrade that changes a round's sum keeps them from finishing it with the posts of those ahead. The rule
// goes no further than that purpose, because two colluding members can describe any state.
func (s *Session) minorityTarget() *Description {
	r := s.current
	t := s.cfg.Thresholds
	if s.cfg.Stranded == 0 || r == nil || r.outcome != nil || r.described.Len() >= t.Quorum() {
		return nil
	}
	if s.stranded++; s.stranded < s.cfg.Stranded {
		return nil
	}

	own := r.cfg.Description
	votes := map[Hash]int{}
	for _, a := range s.future {
		if a.description == nil || a.description.Round != s.next {
			continue
		}
		if votes[a.description.Description]++; votes[a.description.Description] < max(2, t.Liars+1) {
			continue
		}

		d, err := DecodeDescription(a.payload.Description)
		if err == nil && d.Round == s.next && d.Study == own.Study && d.Roster == own.Roster && s.mayBeStranded(own.Round) {
			return &d
		}
	}
	return nil
}

// Query is an anti-entropy request. Digest lists the IDs of the messages that the sender holds of that round, in ascending order.
type Query struct {
	Round  uint64
	Digest []byte
}

// MaxQuery returns the maximum size of an encoded query among that many hospitals. It has room for all messages that a round
// stores, whatever Byzantine hospitals send.
func MaxQuery(parties int) int {
	return 8 + len(messageID{})*parties*Thresholds{Parties: parties}.maxPosts()
}

// Encode returns the canonical encoding of q.
func (q Query) Encode() []byte {
	return append(binary.BigEndian.AppendUint64(nil, q.Round), q.Digest...)
}

// DecodeQuery is the inverse of Encode, and accepts nothing else.
func DecodeQuery(data []byte) (Query, error) {
	if len(data) > MaxQuery(MaxParties) || len(data) < 8 || (len(data)-8)%len(messageID{}) != 0 {
		return Query{}, fmt.Errorf("decode query: %d bytes is not a valid length", len(data))
	}
	return Query{binary.BigEndian.Uint64(data), data[8:]}, nil
}

// Query returns the anti-entropy request for the current round. Between rounds it names the next one, with an empty digest.
func (s *Session) Query() Query {
	if s.current == nil || s.current.outcome != nil {
		return Query{Round: s.next}
	}
	return Query{s.current.cfg.Description.Round, slices.Clone(s.current.index.digest())}
}

// Answer returns the messages of the query's round that its sender lacks. If this hospital is in a later round, it adds the
// descriptions of that round, from which the sender learns that it must catch up. Private messages are included only if they are
// addressed to one of the recipients, which should be the sender and the hospitals that this one cannot reach itself.
func (s *Session) Answer(q Query, recipients Set) ([]Message, error) {
	if s.current != nil && q.Round == s.current.cfg.Description.Round {
		return s.current.index.missingFrom(q.Digest, recipients)
	}

	answer := s.bufferedFrom(q, recipients)
	if q.Round == s.previous.round {
		missing, err := s.previous.posts.missingFrom(q.Digest, recipients)
		if err != nil {
			return nil, err
		}
		answer = append(answer, missing...)
	} else if q.Round < s.previous.round && s.showsPrevious() {
		answer = s.previous.posts.descriptions()
	}

	if s.current == nil || q.Round > s.current.cfg.Description.Round {
		return answer, nil
	}
	for _, peer := range s.current.peers {
		if m, ok := peer.posts[Slot{Phase: Describe}.key()]; ok {
			answer = append(answer, m.message)
		}
	}
	return answer, nil
}

// bufferedFrom returns the buffered messages that the recipients have signed, if the sender of the query has not begun their round either.
// It may have been restored since it sent them. Otherwise it would sign again, and the buffer would become evidence against it.
func (s *Session) bufferedFrom(q Query, recipients Set) (own []Message) {
	if q.Round != s.next || len(q.Digest) > 0 {
		return nil
	}

	for party, peer := range s.future {
		for _, m := range peer.buffered {
			if recipients.Has(Party(party)) && (m.For() == 0 || recipients.Has(m.For())) {
				own = append(own, m)
			}
		}
	}
	return own
}

// showsPrevious reports whether a hospital that is far behind gets the descriptions of the previous round, with which it can catch up
// and then finish that round from its posts. That is needed while no quorum vouches for the current round, which may be waiting for
// this very hospital. It is useless after an upgrade, since the new release would describe the previous round differently.
func (s *Session) showsPrevious() bool {
	if s.current == nil {
		return true
	}
	if s.cfg.Restarted != nil {
		if _, restarted := s.cfg.Restarted(s.current.cfg.Description.Round); restarted {
			return false
		}
	}
	return s.current.described.Len() < s.cfg.Thresholds.Quorum()
}
