package noticelog

import (
	"crypto/sha256"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"consilium/internal/base/durable"
	"consilium/node/roster"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// These suffixes name files beside the notices.
const (
	damagedSuffix    = ".damaged-"   // with a hash: a damaged file, as it was found
	incompleteSuffix = ".incomplete" // a mark: see Log.IsIncomplete
)

// Log is the open file of an epoch's notices, one on each line. Only the holder of the home's lock opens it, and one goroutine uses it.
//
// Notices are signed, and the peers have copies. So this file may repair itself after any damage, even in its middle.
type Log struct {
	Book *proposal.Book

	name       string
	file       *os.File
	orphans    []*proposal.Notice // statements whose proposal was lost to damage
	incomplete bool

	damaged, repaired []byte // the file before and after Repair; nil if none is due
}

// Open loads the notices of a settled roster in which this hospital is self, and compacts their file if the disk has room for that.
func Open(home string, r *roster.Roster, self protocol.Party) (*Log, error) {
	l, size, err := load(home, r, self)
	if err != nil {
		return nil, err
	}

	if live := encode(l.notices()); l.damaged != nil {
		l.repaired = live
	} else if len(live) < size {
		if err := durable.WriteFile(l.name, live, 0o600); err != nil && !durable.IsFull(err) {
			return nil, err
		}
	}

	if err := durable.WithReserve(home, l.reopen); err != nil {
		return nil, err
	}
	return l, nil
}

// load reads a log, and returns it with the size of its file. It writes nothing, so it needs no lock.
func load(home string, r *roster.Roster, self protocol.Party) (l *Log, size int, err error) {
	l = &Log{Book: proposal.NewBook(r.Thresholds(), r.Hash(), r.Keys()), name: File(home, r)}
	text, err := durable.ReadFile(l.name)
	if err != nil {
		return nil, 0, err
	}
	_, err = os.Lstat(l.Mark())
	l.incomplete = !errors.Is(err, fs.ErrNotExist)

	notices, fragments := salvage(text)
	_, invalid := l.Book.Restore(notices...)
	isDamaged := len(fragments) > 0 || len(invalid) > 0 || len(text) > 0 && text[len(text)-1] != '\n'
	isOwnTorn := slices.ContainsFunc(fragments, func(f fragment) bool { return f.mayBeOwn(self) && !f.mayBeUnsynced(notices, self) })

	// Without damage, a statement without its proposal belongs to a study that has been replaced.
	if isDamaged || WasDamaged(home) {
		l.orphans = slices.DeleteFunc(notices, func(n *proposal.Notice) bool { return n.Statement == nil || l.Book.Holds(n) })
	}

	if isDamaged {
		l.damaged = text
		l.incomplete = l.incomplete || isOwnTorn || l.lacksRecorded(home, r, self)
	}
	return l, len(text), nil
}

func (l *Log) reopen() error {
	file, err := durable.OpenAppend(l.name)
	if err != nil {
		return err
	}

	if l.file != nil {
		_ = l.file.Close() // it has been replaced
	}
	l.file = file
	return durable.SyncDir(filepath.Dir(l.name))
}

func (l *Log) notices() []*proposal.Notice { return append(l.Book.Notices(), l.orphans...) }

func encode(notices []*proposal.Notice) (lines []byte) {
	for _, n := range notices {
		lines = append(append(lines, n.Encode()...), '\n')
	}
	return lines
}

// Repair replaces a damaged file by the notices that Open has salvaged, and returns the path of a copy of it. It returns "" if the file
// is intact. It must have succeeded before the first Append.
func (l *Log) Repair() (aside string, err error) {
	if l.damaged == nil {
		return "", nil
	}

	// The mark comes first, since the repaired file no longer shows what may be lost.
	if l.incomplete {
		if err := durable.WriteFile(l.Mark(), nil, 0o600); err != nil {
			return "", err
		}
	}

	aside = l.name + damagedSuffix + protocol.Hash(sha256.Sum256(l.damaged)).Short()
	if err := durable.WriteFiles(0o600, durable.File{Name: aside, Data: l.damaged}, durable.File{Name: l.name, Data: l.repaired}); err != nil {
		return "", err
	}
	if err := l.reopen(); err != nil {
		return "", err
	}

	l.damaged = nil
	l.repaired = nil
	return aside, nil
}

// WasDamaged reports whether a home still has a file that Repair has set aside.
func WasDamaged(home string) bool {
	aside, _ := durable.Glob(home, "notices-*"+damagedSuffix+"*") // only a wrong pattern is an error
	return len(aside) > 0
}

// Receive is Book.Add for a peer's notices, and stores nothing. With a lost proposal, the book also gets back the stored statements
// about it, even if that peer has never seen them.
func (l *Log) Receive(notices ...*proposal.Notice) (news []*proposal.Notice, errs []error) {
	news, errs = l.Book.Add(slices.Concat(l.orphans, notices)...)
	news = slices.DeleteFunc(news, func(n *proposal.Notice) bool { return slices.Contains(l.orphans, n) })
	l.orphans = slices.DeleteFunc(l.orphans, l.Book.Holds)
	return news, errs
}

// Append makes all of the notices durable, or none.
func (l *Log) Append(notices ...*proposal.Notice) error {
	return durable.Append(l.file, encode(notices), durable.Flush|durable.Lines)
}

// IsIncomplete reports whether damage may have cost a notice that this hospital has signed. It stays true, across restarts, until
// Complete is called.
func (l *Log) IsIncomplete() bool { return l.incomplete }

// Mark returns the path of the file that exists while the log is incomplete.
func (l *Log) Mark() string { return l.name + incompleteSuffix }

// Complete records that the file has all notices that the peers know.
func (l *Log) Complete() error {
	if err := os.Remove(l.Mark()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	l.incomplete = false
	return nil
}

// Close closes the file. Notices are durable without it.
func (l *Log) Close() error { return l.file.Close() }
