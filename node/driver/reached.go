package driver

import (
	"errors"
	"path/filepath"

	"consilium/node/store"
)

// Reached is the replicated state of a study between two rounds, identical at all hospitals. Its slices must not be modified.
type Reached struct {
	Round    uint64 // the next one
	State    []byte
	Absences []Absence
}

func (p position) public() Reached {
	return Reached{Round: p.round, State: p.state, Absences: p.absences}
}

// ReadReached returns the checkpoint that is saved in the folder of a study. found is false before the first round has ended. A
// program with a large model may have come further: see [Replay].
func ReadReached(dir string) (r Reached, found bool, err error) {
	p, found, err := readCheckpoint(dir)
	return p.public(), found, err
}

func readCheckpoint(dir string) (p position, found bool, err error) {
	_, encoded, found, err := store.ReadState(dir)
	if found {
		p, err = decodePosition(encoded)
	}
	return p, found && err == nil, err
}

// Replay returns the latest position that is saved in the folder of a study.
func Replay(dir string, replayer Replayer) (r Reached, found bool, err error) {
	p, found, err := replay(dir, replayer)
	return p.public(), found, err
}

func replay(dir string, replayer Replayer) (p position, found bool, err error) {
	if p, found, err = readCheckpoint(dir); found {
		err = store.SumLog(dir).Read(p.round, func(entry []byte) (err error) {
			p, err = p.replay(entry, replayer)
			return err
		})
	}
	return p, found && err == nil, err
}

// EndLog replaces the log of sums in the folder of a study by a checkpoint. A node does that itself when it finishes. EndLog is for
// a study that has ended otherwise, and will not be resumed here.
func EndLog(dir string, replayer Replayer) error {
	if store.SumLog(dir).IsEmpty() {
		return nil
	}

	if err := dropServedEntries(dir); err != nil {
		return err
	}
	p, found, err := replay(dir, replayer)
	if !found {
		return err
	}
	return saveCheckpoint(dir, p)
}

// FoldLog replaces the first entries of the log of sums in a study's folder by a checkpoint, as far as folds accepts them. They have to
// begin with their checksums. No node may run the study meanwhile.
func FoldLog(dir string, folds func(entry []byte) bool, apply applyFunc) error {
	p, found, err := readCheckpoint(dir)
	if !found {
		return err
	}

	from := p.round
	errKept := errors.New("the entry stays in the log")
	err = store.SumLog(dir).Read(from, func(entry []byte) (err error) {
		if !folds(entry) {
			return errKept
		}
		p, err = p.applyEntry(entry, apply)
		return err
	})
	switch {
	case err != nil && !errors.Is(err, errKept):
		return err
	case p.round == from:
		return store.SumLog(dir).Trim(from) // a crash may have followed the checkpoint
	}
	if err := dropServedEntries(dir); err != nil {
		return err
	}
	return saveCheckpoint(dir, p)
}

func dropServedEntries(dir string) error {
	parts, err := store.OpenParts(filepath.Join(dir, partsFolder))
	if err != nil {
		return err
	}
	return parts.DropEntries()
}

// ReplaceState puts another state into the checkpoint of a study that has no log of sums, and will not be resumed here.
func ReplaceState(dir string, state []byte) error {
	p, found, err := readCheckpoint(dir)
	if !found {
		return err
	}
	p.state = state
	return saveCheckpoint(dir, p)
}

// reportReached passes the current position to Config.Reached.
func (n *Node) reportReached() {
	if n.cfg.Reached != nil {
		n.cfg.Reached(n.position.public())
	}
}
