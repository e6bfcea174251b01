package tables

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"consilium/internal/test/mounting"
	"consilium/internal/test/require"
	"consilium/node/record"
)

func TestTablesContinueAfterARemoval(t *testing.T) {
	home := t.TempDir()
	file := filepath.Join(t.TempDir(), "export.csv")
	add := func(patients int) Table {
		t.Helper()
		exportOf(t, file, patients)
		a, err := Add(t.Context(), home, file)
		require.NoError(t, err)
		return a.Table
	}
	used := add(300)
	study := filepath.Join(home, "studies", "x")
	require.NoError(t, used.Begin(study))

	require.NoError(t, add(350).Remove(home, "Eva"))
	if _, err := Current(t.Context(), home); err == nil || !strings.Contains(err.Error(), "data add") {
		t.Errorf("a study finds a table after the current one was removed: %v", err)
	}
	if next := add(301); next.Cut.Changed != 1 || next.Cut.Name != used.Cut.Name {
		t.Errorf("the next snapshot is not compared with the one that a study used: %+v", next.Cut)
	}

	require.NoError(t, used.Remove(home, "Eva"))
	if _, _, err := For(t.Context(), home, study, ""); err == nil || !strings.Contains(err.Error(), "removed") {
		t.Errorf("a study goes on without its snapshot: %v", err)
	}
	if next := add(302); next.Cut.Changed == 0 {
		t.Errorf("no warning of a small difference: %+v", next.Cut)
	}

	left, err := filepath.Glob(used.Folder + "*")
	require.NoError(t, err)
	events, err := record.Read(home)
	require.NoError(t, err)
	if len(left) > 0 || len(events) != 2 || events[1].Kind != record.Removed || events[1].Table != used.Hash {
		t.Errorf("left %v, recorded %+v", left, events)
	}
	_, err = os.Stat(file)
	require.NoError(t, err)
}

func TestARemovalNamesALinkAndCrossesNoMount(t *testing.T) {
	if !mounting.Isolate(t) {
		return
	}

	home, archive := t.TempDir(), t.TempDir()
	scan := filepath.Join(archive, "export.csv")
	var folders []string
	for _, rows := range []string{"age\n50\n", "age\n61\n"} {
		require.NoError(t, os.WriteFile(scan, []byte(rows), 0o600))
		added, err := Add(t.Context(), home, scan)
		require.NoError(t, err)
		folders = append(folders, added.Table.Folder)
	}

	moved := filepath.Join(t.TempDir(), "moved")
	point := filepath.Join(folders[0], "images")
	mounting.Mount(t, point, "--bind", archive)
	require.NoError(t, errors.Join(os.Rename(folders[1], moved), os.Symlink(moved, folders[1])))

	all, _, err := Snapshots(home)
	if len(all) != 2 {
		t.Fatalf("got %d snapshots and the error %v, want 2", len(all), err)
	}
	named := map[string]string{folders[0]: point, folders[1]: moved}
	for _, snapshot := range all {
		if err := snapshot.Remove(home, "L. Keller"); err == nil || !strings.Contains(err.Error(), named[snapshot.Folder]) {
			t.Errorf("got %v, want a refusal that names %s", err, named[snapshot.Folder])
		}
	}

	// The mount is in a snapshot that no study has used, and which is old enough to be removed unasked.
	require.NoError(t, os.Chtimes(folders[0], time.Time{}, time.Now().Add(-2*unusedAfter)))
	require.NoError(t, removeUnused(home, &cuts{}))
	if _, err := os.Stat(scan); err != nil {
		t.Errorf("the archive has lost its file: %v", err)
	}
}
