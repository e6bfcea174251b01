package testnet

import (
	"context"
	"errors"

	"consilium/node/roster"
	"consilium/testnet/rig"
)

// When a hospital is gone for good during a training on secret shares, the others reshare and continue as a smaller committee under a new
// roster (shares_run.go). This file restarts their nodes in it.

// committee has the hospitals that compute together. The first has all hospitals, and only a training on shares replaces it. The
// network's lock guards it.
type committee struct {
	members  []*hospital // by their number in its roster; 0 is nil
	roster   *roster.Roster
	file     string          // of the roster
	replaced context.Context // ends when it is replaced
	end      context.CancelFunc
	running  int        // nodes
	previous *committee // that it replaced
}

// partyOf returns a hospital's number in the committee, or 0.
func (c *committee) partyOf(h *hospital) int {
	for party, m := range c.members {
		if m == h {
			return party
		}
	}
	return 0
}

// parties returns the members' numbers in the first committee.
func (c *committee) parties() []int {
	return convert(c.members[1:], func(h *hospital) int { return int(h.party) })
}

func (c *committee) names() []string {
	var names []string
	for _, h := range c.members[1:] {
		names = append(names, h.name)
	}
	return names
}

// runInCommittees runs a hospital's node in one committee after the other, as long as it belongs to one.
func (n *network) runInCommittees(ctx context.Context, h *hospital) ([]byte, error) {
	for {
		n.mu.Lock()
		c := n.committee
		n.mu.Unlock()
		// A hospital that the committee has left behind idles until the run ends.
		if c.partyOf(h) == 0 {
			<-ctx.Done()
			return nil, ctx.Err()
		}

		state, err := n.runIn(ctx, h, c)
		// Only a node that was stopped because its committee was replaced starts again here. runWithRestarts handles a crash.
		if c.replaced.Err() == nil || ctx.Err() != nil || errors.Is(err, rig.ErrCrash) {
			return state, err
		}
	}
}

// runIn waits until all nodes of the earlier committee have ended, and runs a hospital's node until c is replaced at the latest.
func (n *network) runIn(ctx context.Context, h *hospital, c *committee) ([]byte, error) {
	err := n.wait(ctx, forever, func() bool {
		if c.previous != nil && c.previous.running > 0 {
			return false
		}
		c.running++
		return true
	})
	if err != nil {
		return nil, err
	}
	defer func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		c.running--
		n.signal()
	}()

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(c.replaced, cancel)()
	return n.runner.run(ctx, h, c)
}
