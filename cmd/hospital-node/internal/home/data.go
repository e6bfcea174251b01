package home

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"consilium/internal/base/words"
	"consilium/node/budget"
	"consilium/node/store"
	"consilium/node/store/studyfiles"
	"consilium/node/tables"
)

// ShortHash is the number of digits by which snapshots and studies are listed.
const ShortHash = 12

// minHash is the number of digits that names a snapshot.
const minHash = 6

// Snapshot is a stored version of the hospital's table.
type Snapshot struct {
	Table    string    `json:"table"` // SHA-256, as in the record
	Taken    time.Time `json:"taken"`
	Current  bool      `json:"current"`   // future studies read it
	NeededBy []string  `json:"needed_by"` // studies that have not ended
	Removed  bool      `json:"removed"`

	stored tables.Table
}

// Name returns the beginning of the snapshot's checksum.
func (s *Snapshot) Name() string { return s.Table[:min(len(s.Table), ShortHash)] }

// Removal says what RemoveData erases.
type Removal struct {
	Names   []string // snapshots, by the beginning of their checksums
	All     bool     // every snapshot, and the working folders of programs
	Abandon []string // studies that were started by hand and will never be resumed; the node must not be running
	Person  string   // for the record

	Printf func(format string, args ...any) // gets a line about each working folder
}

// Removed is the result of RemoveData, and the output of `data remove --json`.
type Removed struct {
	Snapshots []*Snapshot `json:"snapshots"`        // all that the home had, the oldest first
	Erased    []string    `json:"erased,omitempty"` // working folders and logs of programs

	Spared []studyfiles.Spared `json:"spared,omitempty"` // mount points and links among those
}

// NeededError refuses to remove a snapshot that an open study reads.
type NeededError struct{ Snapshot *Snapshot }

func (e *NeededError) Error() string {
	return fmt.Sprintf("snapshot %s is needed by %s, so nothing was removed", e.Snapshot.Name(), words.And(e.Snapshot.NeededBy))
}

// RemoveData erases snapshots, and the copies that studies have made of them. If r selects none, it only lists them. After an error
// the result says what has been removed, or is nil.
func RemoveData(ctx context.Context, dir string, r Removal) (*Removed, error) {
	if len(r.Abandon) > 0 { // the study must not be running
		lock, err := store.LockHome(dir)
		if err != nil {
			return nil, err
		}
		defer lock.Unlock()
	}

	studies, err := readStudies(ctx, dir, r.Abandon)
	if err != nil {
		return nil, err
	}
	for _, s := range studies {
		if !s.proposed && slices.Contains(r.Abandon, s.name) {
			if err := budget.Abandon(dir, s.hash, r.Person); err != nil {
				return nil, err
			}
		}
	}
	all, err := listSnapshots(dir, studies)
	if err != nil {
		return nil, err
	}

	done := &Removed{Snapshots: all}
	chosen := all
	if !r.All {
		if chosen, err = chooseSnapshots(all, r.Names); err != nil {
			return done, &InputError{err}
		}
		if len(chosen) == 0 {
			return done, nil
		}
	}
	for _, s := range chosen {
		if len(s.NeededBy) > 0 {
			return done, &NeededError{s}
		}
	}

	// The copies go first, so that the same command can be repeated after a crash.
	if err := r.eraseCopies(done, studies, chosen); err != nil {
		return done, err
	}

	var errs []error
	for _, s := range chosen {
		// Patients must be removable from a full disk too. Without their hashes, the current table stands for them.
		_ = budget.RememberPatients(dir, s.Table)

		err := s.stored.Remove(dir, r.Person)
		if s.Removed = err == nil; !s.Removed {
			errs = append(errs, fmt.Errorf("remove snapshot %s: %w", s.Name(), err))
		}
	}
	return done, errors.Join(errs...)
}

// chooseSnapshots returns the snapshots whose checksums begin with the names.
func chooseSnapshots(all []*Snapshot, names []string) (chosen []*Snapshot, err error) {
	for _, name := range names {
		if len(name) < minHash {
			return nil, fmt.Errorf("%q: name a snapshot by at least %d digits of its checksum", name, minHash)
		}
		if !slices.ContainsFunc(all, func(s *Snapshot) bool { return strings.HasPrefix(s.Table, name) }) {
			return nil, fmt.Errorf("there is no snapshot %q: without arguments, this command lists them", name)
		}
	}

	for _, s := range all {
		if slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(s.Table, name) }) {
			chosen = append(chosen, s)
		}
	}
	return chosen, nil
}

func listSnapshots(dir string, studies []*recordedStudy) ([]*Snapshot, error) {
	stored, current, err := tables.Snapshots(dir)
	if err != nil {
		return nil, err
	}

	all := []*Snapshot{}
	for _, t := range stored {
		s := &Snapshot{Table: t.Hash, Taken: t.Cut.Date, Current: t.Hash == current, NeededBy: []string{}, stored: t}
		for _, study := range studies {
			// A study that has not begun will read the current snapshot.
			if study.open && (study.table == t.Hash || !study.began && s.Current) {
				s.NeededBy = append(s.NeededBy, study.name)
			}
		}
		all = append(all, s)
	}
	return all, nil
}
