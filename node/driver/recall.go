package driver

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"consilium/node/health"
	"consilium/node/store"
	"consilium/protocol"
	"consilium/protocol/pacing"
)

// A home that was restored from a backup runs a pacing.Recall before each round, until it has reached one of which it has forgotten nothing.

// memoryLoss is the driver's state for detecting messages that this home has signed and forgotten.
type memoryLoss struct {
	restored     bool // the home may have forgotten messages of the next round that it enters
	mark         *store.RestoreMark
	recall       *pacing.Recall // nil unless restored
	recalling    bool           // it is asking for the messages of its round
	peersSeen    protocol.Set   // hospitals that have reported their round since this node started
	roundAtStart uint64         // the highest of their first reports
	sitOutUntil  uint64         // one more than the last round that this hospital sits out
}

// checkRestored starts the recovery if the home was restored from a backup, and this study has not completed a recall since.
func (n *Node) checkRestored() (err error) {
	if n.mark, err = store.ReadRestoreMark(n.hospital.Home, n.dir); err != nil || n.mark.State == store.Intact {
		return err
	}

	// Whether a proposed study is new was settled at its approval.
	isProposed := n.cfg.TakesPart != nil
	_, err = os.Stat(filepath.Join(n.dir, rosterFile))
	if err := n.mark.Begin(!isProposed && errors.Is(err, fs.ErrNotExist)); err != nil {
		return err
	}

	n.restored = true
	n.recall = pacing.NewRecall(n.hospital.Self, n.round, n.thresholds(), n.study.Deadlines)
	if n.mark.State == store.PresumedNew {
		n.recall.PresumeNew()
	}
	return nil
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
// result is health.ErrCopy.
func (n *Node) detectClonedHome() error {
	if n.cfg.Hooks.Outgoing != nil || n.sitOutUntil == n.round+1 { // a testnet forges its messages, or it sits out already
		return nil
	}

	last := n.roundAtStart
	if n.restored { // the home that was lost may have been a round ahead of all others
		last++
	}
	// The first round after a start is exempt, since the peers may not have reported their rounds yet.
	if n.pacer.RoundsEntered() > 1 && n.round > last {
		return health.ErrCopy
	}

	n.sitOutUntil = n.round + 1
	n.hospital.Logger.Info("this home is older than what it has said in this study, as after a restore: "+
		"it sits out a round and goes on with the next", "round", n.round)
	return nil
}

// approachRound enters the round. A restored home first asks the others for its own messages.
func (n *Node) approachRound(ctx context.Context) error {
	if n.gathering = n.awaitsLatecomers(); n.gathering {
		return nil
	}
	if !n.restored {
		return n.enterRound(ctx, nil)
	}

	n.recalling = true
	n.reportRecall()
	n.askUnanswered(ctx)
	return nil
}

// reportRecall reports whom the recall waits for.
func (n *Node) reportRecall() {
	status := protocol.Status{Waiting: n.otherParticipants().Parties()}
	if awaited := n.recall.Awaited(); awaited.Len() > 0 {
		status = protocol.Status{Waiting: awaited.Parties(), Needed: 1, Indispensable: awaited}
	}
	n.lastReported = status
	n.report(Progress{Round: n.round, Step: n.step.Name, Status: status})
}

func (n *Node) rejected() protocol.Set {
	if n.cfg.Rejected == nil {
		return protocol.Set{}
	}
	return n.cfg.Rejected()
}

func (n *Node) otherParticipants() (set protocol.Set) {
	for _, party := range n.hospital.Others() {
		if n.takesPart(party) {
			set.Add(party)
		}
	}
	return set
}

func (n *Node) askUnanswered(ctx context.Context) {
	for _, party := range n.recall.Unanswered(protocol.NewSet(n.connected()...)).Parties() {
		n.startExchange(ctx, party)
	}
}

// query returns this hospital's query for an exchange.
func (n *Node) query() protocol.Query {
	if n.recalling {
		return n.recall.Query()
	}
	return n.markSitOut(n.session.Query())
}

// collectOwn shows a message to the recall, if there is one.
func (n *Node) collectOwn(d delivery) {
	if n.recall != nil {
		n.recall.Collect(d.by, d.message)
	}
}

// countAnswer hands a completed exchange to the recall, or to the round that this hospital sits out.
func (n *Node) countAnswer(ctx context.Context, c exchangeReport) error {
	if n.recall != nil {
		n.recall.Answer(c.party, c.mine, c.theirs)
	}

	switch {
	case n.recalling:
		return n.enterIfRecalled(ctx)
	case c.sittingOut && c.mine == n.round && c.theirs == n.round && !n.openedBeforeUpgrade:
		return n.handle(ctx, 0, protocol.Recalled{From: c.party})
	}
	return nil
}

// enterIfRecalled enters the round once the recall is complete. The last recall clears the study's mark.
func (n *Node) enterIfRecalled(ctx context.Context) error {
	recall := n.recall
	recall.SetRejected(n.rejected())
	if !recall.IsComplete(n.otherParticipants().Minus(n.pacer.Absent(n.round, n.offline()))) {
		return nil
	}

	n.recalling = false
	n.lastReported = protocol.Status{}
	if recall.IsLast() {
		if err := n.mark.Clear(); err != nil {
			return err
		}
		n.restored = false
		n.recall = nil
	}
	return n.enterRound(ctx, recall)
}

// tickRecall advances the recall by one tick.
func (n *Node) tickRecall(ctx context.Context) error {
	if n.recall.Tick(1) {
		n.askUnanswered(ctx)
	}
	if n.recall.Awaited() != n.lastReported.Indispensable {
		n.reportRecall()
	}
	return n.enterIfRecalled(ctx)
}

// rejoin applies the findings of a recall, if there was one, to its round. This hospital sits the round out if it is not cleared, or if
// one of the forgotten messages is valid.
func (n *Node) rejoin(ctx context.Context, r *protocol.Round, recall *pacing.Recall) error {
	if recall == nil {
		return nil
	}

	if err := n.persist(r.Rejoin()); err != nil {
		return err
	}
	if recall.SitsOut() {
		if err := n.carryOut(ctx, r.SitOut()); err != nil {
			return err
		}
	}

	for _, m := range recall.Own() {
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
