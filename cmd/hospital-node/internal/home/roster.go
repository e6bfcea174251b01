package home

import (
	"path/filepath"

	"consilium/node"
	"consilium/node/identity"
	"consilium/node/invitation"
	"consilium/node/roster"
	"consilium/node/store"
)

// SignRoster signs a roster that was made by hand, as one of its members and as a member of the epoch before. The latter fails while
// the node runs.
func SignRoster(dir string, r *roster.Roster, id *identity.Identity) error {
	if r.Before != nil {
		if _, was := r.Before.Find(id.Public()); was {
			lock, err := store.LockHome(dir) // a running node would go on computing under the epoch that this signature ends
			if err != nil {
				return &InputError{err}
			}
			defer lock.Unlock()
			// A roster may claim a jointly made key whose author knows the factors. TookPart refuses to sign that.
			if err := r.TookPart(dir); err != nil {
				return &node.NotAdmittedError{Why: err.Error()}
			}
			if err := r.Consent(dir, id); err != nil {
				return &node.NotAdmittedError{Why: err.Error()}
			}

			// A member that leaves consents to its successor, but does not sign as a member of it.
			if _, is := r.Find(id.Public()); !is {
				return nil
			}
		}
	}
	if err := r.Sign(id); err != nil {
		return &node.NotAdmittedError{Why: err.Error()}
	}
	return nil
}

// AdoptSuccessor puts a fully signed successor into force that `cluster keygen` or `cluster sign` has left in the home. Without it
// the node could not start: a hospital that has signed a successor does nothing more under the old roster. It needs the home's lock.
func AdoptSuccessor(dir string, progressf func(format string, args ...any)) error {
	current, err := Roster(dir)
	if err != nil {
		return nil // the caller reads the roster, and reports the error
	}
	if consented, err := roster.Consented(dir, current); err != nil || consented == "" {
		return nil
	}

	lock, err := store.LockHome(dir)
	if err != nil {
		return err
	}
	defer lock.Unlock()

	return changeMembership(dir, func(s *invitation.State) error {
		next, err := s.AdoptSuccessor()
		if next != nil && err == nil {
			progressf("%s has been replaced by the signed roster of epoch %d, which was found beside it.",
				filepath.Join(dir, node.RosterFile), next.Epoch)
		}
		return err
	})
}
