package driver

import (
	"context"
	"errors"
	"time"

	"consilium/node/health"
)

// This file holds this hospital's answer back while its program may recover: see [health.OutageWait].

// holdBack reports whether the round is to wait for another attempt at an update that has failed.
func (n *Node) holdBack(failure error) bool {
	cause, isOutage := errors.AsType[*health.OutageError](failure)
	isKnown := n.cfg.Outages.Cause() != nil
	if !isOutage || !n.mayHold(cause) {
		return false
	}

	if !isKnown {
		n.hospital.Logger.Error("no update yet: the study waits, and this hospital keeps trying", "round", n.round, "error", cause)
	}
	n.heldBack = cause
	n.updates = nil
	return true
}

// mayHold reports whether the study needs this hospital's update, and may still wait for it.
func (n *Node) mayHold(cause *health.OutageError) bool {
	if !n.pacedStep().HasFailed(int(n.tries)) {
		return false
	}

	round := n.session.Round()
	dealers := round.Dealers()
	othersSuffice := dealers.Len() >= round.Described().SmallestSet() && n.rule.Required.Within(dealers)
	return !othersSuffice && n.cfg.Outages.Hold(cause, n.round-uint64(n.tries), time.Now())
}

// tickOutage tries again when that is due, and abstains when the wait is over.
func (n *Node) tickOutage(ctx context.Context) error {
	switch cause := n.heldBack; {
	case cause == nil:
	case !n.mayHold(cause):
		n.updates = nil // an attempt may be running
		return n.answer(ctx, update{err: cause})
	case n.updates == nil && !time.Now().Before(cause.Retry):
		cause.IsHeld.Store(true)
		n.train()
	}
	return nil
}
