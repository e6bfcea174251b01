package protocol

import "slices"

// ballot is the agreement on the choice of a round: Algorithm 1 of "The latest gossip on BFT consensus" (arXiv 1807.04938), for
// one height. L22 and so on are the lines of that algorithm. A round of the paper is a view here, because a round is something
// else in this package.
//
// 2f+1 of the paper is the quorum q = ⌊(n+f)/2⌋+1. It is safe for n > 3f without any clock. With f = 0 it tolerates every crash
// that leaves q hospitals.
//
// The paper keeps step_p and lockedValue_p in variables. A ballot reads them from this hospital's own votes, which are durable
// before they are sent. So a restart cannot forget a lock.
type ballot struct {
	r       *Round
	phase   Phase         // of its messages
	attests *attestations // the agreement is about these
	started bool
	view    uint32
	since   uint64 // tick at which the view began
	views   map[uint32]*ballotView
	order   []*ballotView // views in the order of their first message
	highest []int64       // highest view of a message, by party; −1 for none

	lockedView int64 // −1 for none
	locked     Hash
	validView  int64 // −1 for none
	valid      *proposalState

	decidedID Hash
	decided   *choice
}

// ballotView holds the messages of one view.
//
// A liar may propose or vote for different values at different hospitals. Its first message counts. A second one counts, too, if
// other hospitals follow it (Round.admits): the paper assumes that all correct processes receive the same messages. This alone
// decides nothing, because two quorums share more than f hospitals.
type ballotView struct {
	proposals   []*proposalState            // the first to arrive counts first
	votes       [stepPrecommit + 1][][]Hash // by step, by party
	prevotesAt  *uint64                     // when a quorum of prevotes, for any values, was first here
	precommitAt *uint64
}

type proposalState struct {
	message Message
	payload proposalPayload
	id      Hash
	checked bool
	ok      bool
}

func newBallot(r *Round, phase Phase, attests *attestations) *ballot {
	b := &ballot{
		r:          r,
		phase:      phase,
		attests:    attests,
		views:      map[uint32]*ballotView{},
		lockedView: -1,
		validView:  -1,
	}
	b.highest = make([]int64, r.t.Parties+1)
	for p := range b.highest {
		b.highest[p] = -1
	}
	return b
}

// leader returns the hospital that leads a view. It changes with each view and each round.
func (d Description) leader(view uint32) Party {
	return Party((d.Round+uint64(view))%uint64(d.Thresholds.Parties)) + 1
}

func (b *ballot) leader(view uint32) Party { return b.r.cfg.Description.leader(view) }

func (b *ballot) at(view uint32) *ballotView {
	v := b.views[view]
	if v == nil {
		v = &ballotView{}
		for step := range v.votes {
			v.votes[step] = make([][]Hash, b.r.t.Parties+1)
		}
		b.views[view] = v
		b.order = append(b.order, v)
	}
	return v
}

// keep files a message of the ballot. This hospital's own messages set its view and its lock, including those from before a
// restart.
func (b *ballot) keep(m Message, content any) {
	view := m.Slot.View
	v := b.at(view)
	b.highest[m.From] = max(b.highest[m.From], int64(view))
	switch p := content.(type) {
	case proposalPayload:
		v.proposals = append(v.proposals, &proposalState{message: m, payload: p, id: p.Choice.id(b.r.hash)})
	case votePayload:
		v.votes[m.Slot.Step][m.From] = append(v.votes[m.Slot.Step][m.From], p.Value)
	}
	if m.From != b.r.cfg.Self {
		return
	}
	b.started = true
	if view > b.view {
		b.enter(view)
	}
	if vote, ok := content.(votePayload); ok && m.Slot.Step == stepPrecommit && vote.Value != (Hash{}) && int64(view) > b.lockedView {
		b.lockedView, b.locked = int64(view), vote.Value // L38, L39
	}
}

func (b *ballot) enter(view uint32) {
	b.view, b.since = view, b.r.tick
	b.r.changed = true
}

// count returns how many hospitals cast this vote in a view. any counts all that cast a vote.
func (v *ballotView) count(step uint8, id Hash) (same, any int) {
	for _, votes := range v.votes[step] {
		if len(votes) > 0 {
			any++
		}
		if slices.Contains(votes, id) {
			same++
		}
	}
	return same, any
}

// advance applies the rules of the algorithm whose conditions hold.
func (b *ballot) advance() error {
	if b.decided != nil {
		return nil
	}
	if b.decide() {
		return b.sealForSilent()
	}
	if !b.started {
		if !b.mayStart() {
			return nil
		}
		b.started, b.since = true, b.r.tick
	}
	b.judge()
	b.catchUp()
	b.remember()
	for _, rule := range []func(*ballotView) error{b.propose, b.prevote, b.precommit, b.timeouts} {
		if err := rule(b.at(b.view)); err != nil {
			return err
		}
	}
	return nil
}

// mayStart reports whether to take part. Either there is something to propose and no hospital to wait for, or an honest hospital
// has begun.
func (b *ballot) mayStart() bool {
	begun := 0
	for _, view := range b.highest {
		if view >= 0 {
			begun++
		}
	}
	if begun > b.r.t.Liars {
		return true
	}
	if _, presummed := b.presumProposal(); presummed || b.stalled() {
		return true
	}
	deadline := uint64(b.r.cfg.Description.Deadlines.Attest)
	if b.attests == b.r.attests && b.r.unasked() { // a hospital whose box was lost attests when its deadline for deals has passed
		deadline += uint64(b.r.cfg.Description.Deadlines.Deal)
	}
	if !b.attests.complete(deadline) {
		return false
	}
	if b.awaitsAnswer() && b.r.tick-b.attests.began < deadline {
		return false
	}
	_, ok := b.attests.candidate()
	return ok
}

// decide implements L49: it accepts a proposal with a quorum of precommits, in any view. A choice that all have attested needs no
// proposal.
func (b *ballot) decide() bool {
	if c, ok := b.unanimous(); ok && !b.actedOnAnother(c.id(b.r.hash)) {
		b.decided, b.decidedID = &c, c.id(b.r.hash)
		b.r.changed = true
		return true
	}
	for _, v := range b.order {
		for _, p := range v.proposals {
			if n, _ := v.count(stepPrecommit, p.id); n >= b.r.t.Quorum() && b.acceptable(p) {
				b.decided, b.decidedID = &p.payload.Choice, p.id
				b.r.changed = true
				return true
			}
		}
	}
	return false
}

// naming returns a message that names the decided choice: a proposal or, without a vote, an attestation.
func (b *ballot) naming() (Message, bool) {
	for view := range b.views {
		m, ok := b.r.messageOf(b.leader(view), Slot{Phase: b.phase, View: view, Step: stepPropose}, func(content any) bool {
			return content.(proposalPayload).Choice.id(b.r.hash) == b.decidedID
		})
		if ok {
			return m, true
		}
	}
	return b.r.messageOf(1, b.attests.slot, func(content any) bool {
		return slices.Equal(content.(attestPayload).Held, b.decided.Included)
	})
}

// catchUp implements L55: when f+1 hospitals are in later views, at least one of them is honest.
func (b *ballot) catchUp() {
	for {
		ahead, nearest := 0, int64(-1)
		for _, view := range b.highest {
			if view > int64(b.view) {
				ahead++
				if nearest < 0 || view < nearest {
					nearest = view
				}
			}
		}
		if ahead <= b.r.t.Liars {
			return
		}
		b.enter(uint32(nearest))
	}
}

// propose implements L14 to L19. A leader without a valid proposal waits until timeouts pass the lead on.
func (b *ballot) propose(v *ballotView) error {
	if b.leader(b.view) != b.r.cfg.Self || len(v.proposals) > 0 {
		return nil
	}
	slot := Slot{Phase: b.phase, View: b.view, Step: stepPropose}
	if b.validView >= 0 {
		p := b.valid.payload
		p.ValidView = uint32(b.validView) + 1
		return b.r.say(slot, p.encode())
	}
	if p, ok := b.presumProposal(); ok {
		return b.r.say(slot, p.encode())
	}
	if b.awaitsAnswer() && b.r.tick-b.since < uint64(b.r.cfg.Description.Deadlines.View)/2 {
		return nil
	}
	c, ok := b.attests.candidate()
	if !ok { // the rest is no choice, and would convict its proposer
		c = choice{}
	}
	if b.r.idle() {
		c, ok = choice{Holders: b.r.abstained}, false
	}
	if !ok && !b.stalled() || ok && b.leavesOut(c) { // a hospital that lacks what so many hold will get it
		return nil
	}
	return b.r.say(slot, b.attests.justify(c).encode())
}

// prevote implements L22 and L28: it votes for a valid proposal that does not contradict a lock.
func (b *ballot) prevote(v *ballotView) error {
	for _, p := range v.proposals {
		if v.votes[stepPrevote][b.r.cfg.Self] != nil || v.votes[stepPrecommit][b.r.cfg.Self] != nil {
			return nil
		}
		if err := b.prevoteFor(p); err != nil {
			return err
		}
	}
	return nil
}

func (b *ballot) prevoteFor(p *proposalState) error {
	free := b.lockedView < 0 || b.locked == p.id
	if leans := int64(p.payload.ValidView) - 1; leans >= 0 {
		if n, _ := b.at(uint32(leans)).count(stepPrevote, p.id); leans >= int64(b.view) || n < b.r.t.Quorum() {
			return nil // L28 waits for the prevotes that the proposal refers to
		}
		free = free || b.lockedView <= leans
	} else if c := p.payload.Choice; c.presummed() { // it leaves out no hospital that joined, so only a proved liar speaks against it
		free = free && (b.locked == p.id || c.set().And(b.r.liars) == (Set{}))
	} else if b.hasty(p.payload.Choice) {
		return nil // objections may still arrive
	} else if b.locked != p.id && b.excludes(p.payload.Choice) {
		free = false // nothing is certified yet, and all hospitals will hold the objections
	}
	if free && b.r.cfg.admits(p.payload.Choice.set()) && b.acceptable(p) {
		return b.vote(stepPrevote, p.id)
	}
	return b.vote(stepPrevote, Hash{})
}

// remember implements L42 and L43, for every view up to this one. Votes do not contain valid values, so a restart has to find these
// again.
func (b *ballot) remember() {
	for view, v := range b.views {
		if int64(view) <= b.validView || view > b.view || view == b.view && v.votes[stepPrevote][b.r.cfg.Self] == nil {
			continue
		}
		for _, p := range v.proposals {
			if n, _ := v.count(stepPrevote, p.id); n >= b.r.t.Quorum() && b.acceptable(p) {
				b.valid, b.validView = p, int64(view)
				break
			}
		}
	}
}

// precommit implements L36 and L44.
func (b *ballot) precommit(v *ballotView) error {
	self := b.r.cfg.Self
	if v.votes[stepPrevote][self] == nil {
		return nil
	}
	for _, p := range v.proposals {
		if n, _ := v.count(stepPrevote, p.id); n >= b.r.t.Quorum() && v.votes[stepPrecommit][self] == nil &&
			b.r.cfg.admits(p.payload.Choice.set()) && b.acceptable(p) {
			return b.vote(stepPrecommit, p.id)
		}
	}
	if n, _ := v.count(stepPrevote, Hash{}); n >= b.r.t.Quorum() && v.votes[stepPrecommit][self] == nil {
		return b.vote(stepPrecommit, Hash{})
	}
	return nil
}

// timeouts implements L34, L47 and L57 to L67.
func (b *ballot) timeouts(v *ballotView) error {
	r, self := b.r, b.r.cfg.Self
	patience := uint64(r.cfg.Description.Deadlines.View) * (1 + uint64(min(b.view, 15)))
	mark := func(at **uint64, any int) bool { // when a quorum of votes was first here
		if *at == nil && any >= r.t.Quorum() {
			now := r.tick
			*at = &now
		}
		return *at != nil && r.tick-**at >= patience
	}
	_, prevotes := v.count(stepPrevote, Hash{})
	nils, precommits := v.count(stepPrecommit, Hash{})
	prevotesOver := mark(&v.prevotesAt, prevotes)
	precommitsOver := mark(&v.precommitAt, precommits)
	switch {
	case (precommitsOver || nils >= r.t.Quorum()) && b.view < maxView: // after a quorum of nils this view can decide nothing
		b.enter(b.view + 1)
	case v.votes[stepPrevote][self] == nil:
		if r.absent.Has(b.leader(b.view)) || r.tick-b.since >= patience {
			return b.vote(stepPrevote, Hash{})
		}
	case v.votes[stepPrecommit][self] == nil:
		if prevotesOver {
			return b.vote(stepPrecommit, Hash{})
		}
	}
	return nil
}

func (b *ballot) vote(step uint8, id Hash) error {
	if step == stepPrevote && id != (Hash{}) {
		if err := b.sealForSilent(); err != nil {
			return err
		}
	}
	return b.r.say(Slot{Phase: b.phase, View: b.view, Step: step}, votePayload{id}.encode())
}

// acceptable implements valid(v) of the paper: enough holders, enough deals, and signed attestations that every holder holds every
// included deal. It depends only on the proposal, so all honest hospitals agree.
func (b *ballot) acceptable(p *proposalState) bool {
	if !p.checked {
		p.checked, p.ok = true, b.justified(p.payload)
		if !p.ok {
			b.r.accuse(UnjustifiedProposal, p.message.From, p.message)
		}
	}
	return p.ok
}

func (b *ballot) justified(p proposalPayload) bool {
	return p.justified(b.r.cfg.Description, b.r.hash, b.phase, b.r.signed)
}

// signed verifies a message, unless this hospital holds it already.
func (r *Round) signed(m Message) bool {
	if r.holds(&m) {
		return true
	}
	return r.cfg.Signer.Verify(m.From, m.signedBytes(r.cfg.Description.Federation, r.cfg.Description.Epoch), m.Signature)
}
