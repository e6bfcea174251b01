package store

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"consilium/internal/base/durable"
	"consilium/protocol"
)

// SumLog is the log of sums in a study's folder, given by that folder's path. Its entries lead from the state file, the checkpoint,
// to a later round. Each entry is a file with the layout of a state file, and is named after the round that it ends. Like all files
// of rounds, entries stay out of backups.
type SumLog string

// entrySuffix ends the name of an entry, and follows the root in the name of a link to it.
const entrySuffix = ".sum"

func (l SumLog) name(round uint64) string {
	return filepath.Join(string(l), fmt.Sprintf("round-%06d%s", round, entrySuffix))
}

// File returns the file for the entry of a round.
func (l SumLog) File(round uint64, entry []byte) durable.File {
	f := State{Body: entry}.File(string(l), round)
	f.Name = l.name(round)
	return f
}

// rounds returns the rounds that have an entry, in ascending order.
func (l SumLog) rounds() (rounds []uint64, err error) {
	files, err := os.ReadDir(string(l))
	for _, f := range files {
		var round uint64
		if _, err := fmt.Sscanf(f.Name(), "round-%d", &round); err == nil && f.Name() == filepath.Base(l.name(round)) {
			rounds = append(rounds, round)
		}
	}
	slices.Sort(rounds)
	return rounds, err
}

// IsEmpty reports whether there is no entry.
func (l SumLog) IsEmpty() bool {
	rounds, _ := l.rounds() // a study that has not begun has no folder
	return rounds == nil
}

// Read passes the entries from a round on to visit, in their order. A gap is damage: a hospital that went back to it would sign
// again in rounds that it has finished.
func (l SumLog) Read(from uint64, visit func(entry []byte) error) error {
	rounds, err := l.rounds()
	if err != nil {
		return err
	}

	next := from
	for _, round := range rounds {
		if round < from { // a crash has come between a checkpoint and Trim
			continue
		}
		named, entry, found, err := readStateFile(l.name(next))
		if err == nil && (!found || named != next) {
			err = &DamagedError{l.name(next), 0, "the sum of that round is missing"}
		}
		if err == nil {
			err = visit(entry)
		}
		if err != nil {
			return err
		}
		next++
	}
	return nil
}

// Trim removes the entries of all rounds before one.
func (l SumLog) Trim(before uint64) error {
	rounds, err := l.rounds()
	for _, round := range rounds {
		if round < before {
			err = errors.Join(err, os.Remove(l.name(round)))
		}
	}
	return err
}

// PutEntry serves the entry of a round, which is on the disk, as PutState serves a state.
func (s *Parts) PutEntry(l SumLog, round uint64, entry []byte) (protocol.Ref, error) {
	ref, err := s.putLinked(l.name(round), entrySuffix, State{Body: entry})
	if _, unlinked := os.Stat(s.name(ref.Root) + entrySuffix); err == nil && unlinked == nil { // the link exists
		_ = os.Remove(s.name(ref.Root)) // the copy of an entry that was fetched, if there is one
	}
	return ref, err
}

// DropEntries removes the links from which entries are served. Without a running node nobody can read them.
func (s *Parts) DropEntries() error {
	files, err := os.ReadDir(s.dir)
	for _, f := range files {
		if filepath.Ext(f.Name()) == entrySuffix {
			err = errors.Join(err, os.Remove(filepath.Join(s.dir, f.Name())))
		}
	}
	return err
}
