package driver

import "context"

// mayLeave reports whether Config.Leave has been closed, and every connected hospital has finished the rounds that this one had
// finished by then. Until they have, they may need its messages, since it may be one of a bare quorum.
func (n *Node) mayLeave(ctx context.Context) bool {
	select {
	case <-n.cfg.Leave:
	default:
		return false
	}

	if n.leavesAt == nil {
		n.leavesAt = new(n.round)
	}
	needed := false
	for _, party := range n.connected() {
		if n.reached[party] < *n.leavesAt {
			needed = true
			n.startExchange(ctx, party) // in which it reports its round
		}
	}
	return !needed
}
