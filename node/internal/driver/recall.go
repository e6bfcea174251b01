package driver

import (
	"context"
	"errors"

	"consilium/node/store"
	"consilium/protocol"
)

// A home that was restored from a backup may have signed messages in this study that it no longer has, and signing a different one
// for the same slot would be equivocation. So before it enters a round it asks the others for its own messages, and stays silent in
// any round for which they have some.

// memoryLoss is the driver's state for detecting messages that this home has signed and forgotten.
type memoryLoss struct {
	recovery     *recovery    // nil unless the home was restored from a backup
	peersSeen    protocol.Set // hospitals that have reported their round since this node started
	roundAtStart uint64       // the highest of their first reports
	sitOutUntil  uint64       // one more than the last round that this hospital sits out
}

// recovery is the search for this home's own messages in one round.
type recovery struct {
	asking   bool // the round has not been entered yet
	answered protocol.Set
	ahead    bool               // a peer has finished the round, so this home may have signed in the next, too
	waited   int                // ticks
	own      []protocol.Message // this hospital's messages of the round, as others hold them
}

// askTicks is the interval at which a restored home repeats its requests.
const askTicks = 10

// maxRecovered limits the collected messages. One valid message is enough to sit a round out.
const maxRecovered = 16

// errCopied reports that two running nodes share one identity.
var errCopied = errors.New("another node runs with this home's key: stop one of the two, and never run a copy of a home. " +
	"If you know of no copy, somebody has the key: warn the other hospitals, and give this one a new key")

// checkRestored starts the recovery if the home is marked as restored from a backup.
func (n *Node) checkRestored() error {
	restored, err := store.IsRestored(n.hospital.Home)
	if restored {
		n.recovery = &recovery{}
	}
	return err
}

// recordPeerRound records the first round that a peer reports after this node's start. Messages that this home has merely forgotten
// cannot belong to a later round than the highest of these.
func (n *Node) recordPeerRound(party protocol.Party, round uint64) {
	if !n.peersSeen.Has(party) {
		n.peersSeen.Add(party)
		n.roundAtStart = max(n.roundAtStart, round)
	}
}

// detectClonedHome handles a message that was signed with this home's key but not by this node. If it may stem from before a
// rollback of the home, the hospital sits the round out. If its round is too recent for that, a second node is running, and the
// result is errCopied.
func (n *Node) detectClonedHome() error {
	if n.cfg.Hooks.Outgoing != nil || n.sitOutUntil == n.round+1 { // a testnet forges its messages, or it sits out already
		return nil
	}

	last := n.roundAtStart
	if n.recovery != nil { // the home that was lost may have been a round ahead of all others
		last++
	}
	// The first round after a start is exempt, since the peers may not have reported their rounds yet.
	if n.pacer.RoundsEntered() > 1 && n.round > last {
		return errCopied
	}

	n.sitOutUntil = n.round + 1
	n.hospital.Logger.Info("this home is older than what it has said in this study, as after a restore: "+
		"it sits out a round and goes on with the next", "round", n.round)
	return nil
}

// approachRound enters the round. A restored home first asks the others for its own messages.
func (n *Node) approachRound(ctx context.Context) error {
	if n.recovery == nil {
		return n.enterRound(ctx)
	}

	*n.recovery = recovery{asking: true}
	n.report(Progress{Round: n.round, Step: n.step.Name, Status: protocol.Status{Waiting: n.unanswered().Parties()}})
	n.askUnanswered(ctx)
	return nil
}

// unanswered returns the participants that have not yet delivered their messages of this round.
func (n *Node) unanswered() (set protocol.Set) {
	for _, party := range n.hospital.Others() {
		if n.takesPart(party) {
			set.Add(party)
		}
	}
	return set.Minus(n.recovery.answered)
}

func (n *Node) askUnanswered(ctx context.Context) {
	for _, party := range n.unanswered().And(protocol.NewSet(n.connected()...)).Parties() {
		n.startExchange(ctx, party)
	}
}

// isRecovering reports whether this hospital is still asking for its own messages.
func (n *Node) isRecovering() bool { return n.recovery != nil && n.recovery.asking }

// query returns this hospital's query for an exchange. During the recovery it asks for every message of the round.
func (n *Node) query() protocol.Query {
	if n.isRecovering() {
		return protocol.Query{Round: n.round}
	}
	return n.markSitOut(n.session.Query())
}

// collectOwn keeps a message of this round that claims to be this hospital's. The round verifies the signature later.
func (n *Node) collectOwn(m protocol.Message) {
	if n.isRecovering() && m.From == n.hospital.Self && m.Round == n.round && len(n.recovery.own) < maxRecovered {
		n.recovery.own = append(n.recovery.own, m)
	}
}

// countAnswer counts a completed exchange towards the recovery, if the peer is in this round or the next. A peer in an earlier
// round cannot know yet what it will hold. One further ahead has discarded the messages, and this hospital will catch up with a
// quorum instead.
func (n *Node) countAnswer(ctx context.Context, c exchangeReport) error {
	if !n.isRecovering() || c.mine != n.round || c.theirs < c.mine || c.theirs > c.mine+1 {
		return nil
	}
	n.recovery.answered.Add(c.party)
	n.recovery.ahead = n.recovery.ahead || c.theirs > c.mine
	return n.enterIfRecovered(ctx)
}

// enterIfRecovered enters the round once a quorum has answered, and so has every hospital that is not absent; for those it waits up
// to the commit deadline. The first round without forgotten messages ends the recovery, and clears the home's mark.
func (n *Node) enterIfRecovered(ctx context.Context) error {
	r := n.recovery
	enough := r.answered.Len()+1 >= n.hospital.Roster.Thresholds().Quorum()
	if !enough || !n.unanswered().Within(n.pacer.Absent(n.round, n.offline())) && r.waited < int(n.study.Deadlines.Commit) {
		return nil
	}

	r.asking = false
	if len(r.own) > 0 || r.ahead {
		return n.enterRound(ctx)
	}

	if err := store.ForgetRestored(n.hospital.Home); err != nil {
		return err
	}
	n.recovery = nil
	return n.enterRound(ctx)
}

// tickRecovery advances the recovery by one tick, and repeats its requests every askTicks.
func (n *Node) tickRecovery(ctx context.Context) error {
	if n.recovery.waited++; n.recovery.waited%askTicks == 0 {
		n.askUnanswered(ctx)
	}
	return n.enterIfRecovered(ctx)
}

// replayOwn feeds the recovered messages to a round, which then sends nothing more.
func (n *Node) replayOwn(ctx context.Context, r *protocol.Round) error {
	if n.recovery == nil {
		return nil
	}

	for _, m := range n.recovery.own {
		effects, refused := r.Step(protocol.Received{Message: m})
		if err := n.handleRefusal(ctx, 0, refused); err != nil {
			return err
		}
		if err := n.carryOut(ctx, effects); err != nil {
			return err
		}
	}
	return nil
}
