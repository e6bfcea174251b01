package budget

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"consilium/internal/base/durable"
	"consilium/internal/base/memo"
	"consilium/model/disclosure"
	"consilium/model/table"
	"consilium/node/policy"
	"consilium/node/record"
	"consilium/node/store"
	"consilium/node/tables"
)

// A home remembers who was in each snapshot that was charged or declared, even after the snapshot is removed. It keeps a keyed hash of
// each identifier and of each row, and nothing else of the patient.

// membersFolder, in a home, has a file of identifiers for each such snapshot, named by its hash, and one of rows beside it. A file is
// written once, and has words of 8 bytes: a head, and then the sorted hashes.
const membersFolder = "cohorts"

// headWords is the length of that head. It has the hash of the empty identifier, which shows a change of key, the file's number of words,
// and the number of rows without an identifier.
const headWords = 3

// members are the patients of a table. A table without identifiers has none.
type members struct {
	hashes  []uint64 // sorted
	unnamed int      // rows without an identifier
}

func hashOf(key disclosure.Secrets, identifier string) uint64 {
	digest := key.Draw("cohort "+identifier, 0)
	return binary.BigEndian.Uint64(digest[:])
}

// identify reads a table's patients. bySubject has their hashes by their numbers in [table.Table.Subjects].
func identify(ctx context.Context, home string, m *table.Mapping) (_ members, bySubject map[uint64]uint64, err error) {
	rows, err := m.Load(ctx)
	if err != nil {
		return members{}, nil, err
	}
	return identifyIn(rows, home, m)
}

// identifyIn is identify for a table that has been loaded.
func identifyIn(rows []byte, home string, m *table.Mapping) (_ members, bySubject map[uint64]uint64, err error) {
	ids, err := table.ReadIdentifiers(rows, m)
	if err != nil {
		return members{}, nil, err
	}
	key, err := policy.Secrets(home)
	if err != nil {
		return members{}, nil, err
	}

	bySubject = make(map[uint64]uint64, len(ids.Texts))
	for subject, text := range ids.Texts {
		bySubject[subject] = hashOf(key, text)
	}
	return members{slices.Compact(slices.Sorted(maps.Values(bySubject))), ids.Unnamed}, bySubject, nil
}

// hashList is a kind of file in membersFolder.
type hashList struct {
	suffix string // of its name
	derive func(ctx context.Context, home string, m *table.Mapping) (members, error)
}

var identifierList = hashList{"", func(ctx context.Context, home string, m *table.Mapping) (members, error) {
	patients, _, err := identify(ctx, home, m)
	return patients, err
}}

// recentMembers spares a view that is refreshed the reading of its table. It is keyed by the file that would have the hashes.
var recentMembers = memo.Table[string, members]{Size: 8}

// read returns the hashes of a snapshot, from their file or else from the snapshot. found is false if both are gone.
func (h hashList) read(home, snapshot string) (m members, found bool, err error) {
	if snapshot == "" {
		return members{}, false, nil
	}
	file := filepath.Join(home, membersFolder, snapshot+h.suffix)
	data, err := os.ReadFile(file)
	if !errors.Is(err, fs.ErrNotExist) {
		if err == nil {
			m, err = decodeMembers(home, file, data)
		}
		return m, true, err
	}

	t, found := tables.Find(home, snapshot)
	if !found {
		return members{}, false, nil
	}
	m, err = recentMembers.Get(file, func() (members, error) {
		mapping, err := t.Mapping()
		if err != nil {
			return members{}, err
		}
		return h.derive(context.Background(), home, mapping) // a snapshot is a file, and runs no command
	})
	if err != nil {
		err = fmt.Errorf("read the identifiers of snapshot %.12s: %w", snapshot, err)
	}
	return m, true, err
}

func decodeMembers(home, file string, data []byte) (members, error) {
	key, err := policy.Secrets(home)
	if err != nil {
		return members{}, err
	}

	words := make([]uint64, len(data)/8)
	size, _ := binary.Decode(data, binary.BigEndian, words) // the length is checked below
	if size != len(data) || len(words) < headWords || words[0] != hashOf(key, "") || words[1] != uint64(len(words)) {
		return members{}, fmt.Errorf("%s is damaged, or %s has changed, so returning patients cannot be recognised: restore both from a "+
			"backup", file, policy.SecretsFile)
	}
	return members{hashes: words[headWords:], unnamed: int(words[2])}, nil
}

// keep is read, and writes the file if there is none.
func (h hashList) keep(home, snapshot string) (members, error) {
	m, found, err := h.read(home, snapshot)
	file := filepath.Join(home, membersFolder, snapshot+h.suffix)
	if _, missing := os.Stat(file); err != nil || !found || missing == nil {
		return m, err
	}

	key, err := policy.Secrets(home)
	if err != nil {
		return m, err
	}
	words := append([]uint64{hashOf(key, ""), uint64(headWords + len(m.hashes)), uint64(m.unnamed)}, m.hashes...)
	data, _ := binary.Append(nil, binary.BigEndian, words) // they have a fixed size
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), durable.SyncDir(home)); err != nil {
		return m, err
	}
	return m, durable.WriteFile(file, data, 0o600)
}

// keepHashes writes both files of a snapshot.
func keepHashes(home, snapshot string) error {
	_, errIdentifiers := identifierList.keep(home, snapshot)
	_, errRows := rowList.keep(home, snapshot)
	return errors.Join(errIdentifiers, errRows)
}

// RememberPatients keeps the hashes of snapshots that may be about to be removed: of those that recalled studies have matched, and of
// the named ones that have been charged, or that a restored home may yet learn were.
func RememberPatients(home string, snapshots ...string) error {
	l, err := readLedger(home)
	if err != nil {
		return err
	}

	origins, err := l.origins()
	for _, o := range origins {
		err = errors.Join(err, keepHashes(home, o.snapshot))
	}
	isRestored, _ := store.IsRestored(home)
	for _, snapshot := range snapshots {
		if isRestored || slices.ContainsFunc(l.lines, func(e record.Event) bool { return e.Table == snapshot }) {
			err = errors.Join(err, keepHashes(home, snapshot))
		}
	}
	return err
}
