package tables

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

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
