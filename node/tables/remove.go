package tables

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"consilium/internal/base/durable"
	"consilium/node/record"
	"consilium/node/store/studyfiles"
)

// removedSuffix marks the folder of a snapshot that is being deleted, so that a crash leaves no half of one under its hash.
const removedSuffix = ".removed"

// Snapshots returns the snapshots of a home, the oldest first, and the hash of the one that future studies read, which may be empty.
func Snapshots(home string) (all []Table, current string, err error) {
	known, err := readCuts(home)
	if err != nil {
		return nil, "", err
	}
	entries, err := os.ReadDir(filepath.Join(home, Folder))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, "", err
	}

	for _, entry := range entries {
		if entry.IsDir() || entry.Type() == fs.ModeSymlink { // somebody may have moved a snapshot to another disk
			t, _ := openSnapshot(home, entry.Name()) // what a crash has left holds patients too, and has a name and a folder
			all = append(all, t)
		}
	}
	slices.SortStableFunc(all, func(a, b Table) int { return a.Cut.Date.Compare(b.Cut.Date) })
	return all, known.Latest[known.Current], nil
}

// Remove deletes a snapshot, after it has written into the record that a person did so. The caller makes sure that no study needs the
// snapshot. Studies that begin later have no table until the next [Add], if this was the one that they would have read. It refuses a
// snapshot whose folder is a symbolic link or has a mount point.
//
// The table keeps its name, under which the home remembers the hospitals in earlier sums.
func (t Table) Remove(home, person string) error {
	if err := checkRemovable(t.Folder); err != nil {
		return err
	}
	known, err := readCuts(home)
	if err != nil {
		return err
	}
	if err := durable.WithReserve(home, func() error { return t.recordRemoval(home, person) }); err != nil {
		return err
	}

	maps.DeleteFunc(known.Latest, func(_, hash string) bool { return hash == t.Hash })
	if err := durable.WithReserve(home, func() error { return known.write(home) }); err != nil {
		return err
	}

	aside := t.Folder + removedSuffix
	if err := errors.Join(os.RemoveAll(aside), os.Rename(t.Folder, aside)); err != nil {
		return err
	}
	return errors.Join(os.RemoveAll(aside), durable.SyncDir(filepath.Join(home, Folder)))
}

// checkRemovable refuses a folder whose removal would leave its rows behind a link, or erase what is mounted in it.
func checkRemovable(folder string) error {
	spared := studyfiles.SparedAt(folder)
	switch {
	case len(spared) == 0:
		return nil
	case spared[0].Target != "":
		return fmt.Errorf("%s is a symbolic link, so the rows in %s are not erased: put that folder back in place of the link, and "+
			"repeat the command", folder, spared[0].Target)
	}
	return fmt.Errorf("%s is a mount point, so the snapshot is not erased: unmount it, and repeat the command", spared[0].Path)
}

func (t Table) recordRemoval(home, person string) error {
	r, err := record.Open(home)
	if err != nil {
		return err
	}
	defer r.Close()
	return r.Append(record.Event{Kind: record.Removed, Table: t.Hash, Person: person})
}
