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
	"consilium/node/tables"
)

// A home remembers who was in each snapshot that was charged or declared, even after the snapshot is removed. It keeps a keyed hash of
// each identifier, and nothing else of the patient.

// membersFolder, in a home, has a file for each such snapshot, named by its hash. The file is written once, and has words of 8 bytes:
// a head, and then the sorted hashes.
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

// recentMembers spares a view that is refreshed the reading of its table. It is keyed by home and snapshot.
var recentMembers = memo.Table[[2]string, members]{Size: 4}

// readMembers returns the patients of a snapshot, from their file or else from the snapshot. found is false if both are gone.
func readMembers(home, snapshot string) (m members, found bool, err error) {
	if snapshot == "" {
		return members{}, false, nil
	}
	file := filepath.Join(home, membersFolder, snapshot)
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
	m, err = recentMembers.Get([2]string{home, snapshot}, func() (members, error) {
		mapping, err := t.Mapping()
		if err != nil {
			return members{}, err
		}
		m, _, err := identify(context.Background(), home, mapping) // a snapshot is a file, and runs no command
		return m, err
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

// keepMembers is readMembers, and writes their file if there is none.
func keepMembers(home, snapshot string) (members, error) {
	m, found, err := readMembers(home, snapshot)
	file := filepath.Join(home, membersFolder, snapshot)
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

// RememberPatients keeps the hashes of a snapshot that is about to be removed, if an earlier release has charged it.
func RememberPatients(home, snapshot string) error {
	l, err := readLedger(home)
	if err == nil && slices.ContainsFunc(l.lines, func(e record.Event) bool { return e.Table == snapshot }) {
		_, err = keepMembers(home, snapshot)
	}
	return err
}
