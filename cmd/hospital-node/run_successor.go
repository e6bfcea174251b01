package main

import (
	"context"
	"errors"
	"path/filepath"
	"time"

	"consilium/node"
	"consilium/node/invitation"
	"consilium/node/roster"
	"consilium/node/store"
)

// This file has two steps of a node's start: waiting for the home's lock, and adopting the roster of the next epoch.

// homeLockTimeout is how long a starting node waits for its home. The previous process may still be ending, and commands hold the lock
// for a moment to see whether a node runs.
const homeLockTimeout = 5 * time.Second

// retryWhileInUse calls open until it returns anything but store.ErrInUse, for at most homeLockTimeout.
func retryWhileInUse(ctx context.Context, open func() error) error {
	for end := time.Now().Add(homeLockTimeout); ; {
		if err := open(); !errors.Is(err, store.ErrInUse) || time.Now().After(end) || !awaitNextPoll(ctx) {
			return err
		}
	}
}

// adoptSuccessor puts a fully signed successor into force that `cluster keygen` or `cluster sign` has left in the home. Without it
// the node could not start: a hospital that has signed a successor does nothing more under the old roster.
func adoptSuccessor(a *app, home string) error {
	current, err := homeRoster(home)
	if err != nil {
		return nil // the caller reads the roster, and reports the error
	}
	if consented, err := roster.Consented(home, current); err != nil || consented == "" {
		return nil
	}
	settings, err := node.ReadSettings(home)
	if err != nil {
		return &usageError{err}
	}

	lock, err := store.LockHome(home)
	if err != nil {
		return err
	}
	defer lock.Unlock()

	return changeMembership(home, settings, func(s *invitation.State) error {
		next, err := s.AdoptSuccessor()
		if next != nil && err == nil {
			a.progressf("%s has been replaced by the signed roster of epoch %d, which was found beside it.",
				filepath.Join(home, node.RosterFile), next.Epoch)
		}
		return err
	})
}
