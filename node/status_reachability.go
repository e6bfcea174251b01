package node

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"consilium/node/store"
)

// Look diagnoses which hospitals this one can reach. If a node runs on the home, Look reads its status without disturbing it.
// Otherwise it dials every hospital once, in a way that the others do not mistake for a node that has started and stopped. Errors
// are those of Open.
func Look(ctx context.Context, home string, o Options) (Status, error) {
	h, err := Open(home, o)
	if errors.Is(err, store.ErrInUse) {
		return awaitRunningStatus(ctx, home)
	}
	if err != nil {
		return Status{}, err
	}

	// Without Listen no handler of clockProtocol is registered, by which the others tell this visit from a node.
	defer context.AfterFunc(ctx, h.cancel)()
	var all sync.WaitGroup
	for _, party := range h.Others() {
		all.Go(func() { h.peers.dial(party) })
	}
	all.Wait()

	s := h.Status()
	s.Running = false
	return s, errors.Join(ctx.Err(), h.Close())
}

// awaitRunningStatus returns the status of a running node, after waiting for the first dials of one that has just started.
func awaitRunningStatus(ctx context.Context, home string) (Status, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout+lookupTimeout)
	defer cancel()
	tick := time.NewTicker(statusInterval / 4)
	defer tick.Stop()

	for {
		s, err := ReadStatus(home)
		if err != nil || !s.Running || !slices.Contains(slices.Collect(maps.Values(s.Unreachable)), noAnswerYet) {
			return s, err
		}
		select {
		case <-ctx.Done():
			return s, nil
		case <-tick.C:
		}
	}
}
