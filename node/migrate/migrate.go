// Package migrate brings the files that earlier releases have stored in a home into today's forms, so that no other package has to
// read the older ones.
//
// Nothing records that a step has run: a backup or an earlier release could bring older files back behind such a mark. Instead, every
// step keeps these rules, which also let it survive a crash at any point:
//
//   - It finds its work by the files themselves, and is cheap when there is none.
//   - It writes each result atomically, and deletes nothing before that result is durable.
//   - It leaves a study or a table that it cannot convert as it is, and goes on with the others.
package migrate

import (
	"errors"
	"log/slog"

	"consilium/node/store"
)

// A step converts one stored form, wherever a home has it. Its error must quote no secret and no patient's value.
type step struct {
	name string // completes "could not …"
	run  func(home string) error
}

// steps run in this order.
var steps = []step{
	{"record the encodings of stored tables", Encodings},
	{"convert the files of a study", eachStudy(foldLogOf, storeAnswersOf)},
}

// Home runs all steps under the lock of a home. Call it before the home is opened, and after a restore. It fails with [store.ErrInUse] if
// another process has the lock, and leaves it to whoever opens the home to explain a folder that cannot be locked at all. A step that
// fails is logged and tried again by the next call, because one damaged study or a full disk must not keep a node from starting.
func Home(home string, log *slog.Logger) error {
	lock, err := store.LockHome(home)
	if errors.Is(err, store.ErrInUse) {
		return err
	} else if err != nil {
		return nil
	}

	for _, s := range steps {
		if err := s.run(home); err != nil && log != nil {
			log.Warn("could not "+s.name+"; the next start tries again", "error", err)
		}
	}
	return lock.Unlock()
}
