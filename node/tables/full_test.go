package tables

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"consilium/internal/base/durable"
	"consilium/internal/test/require"
	"consilium/node/record"
)

func TestAnImportThatFailsAtAnyWriteLeavesNothing(t *testing.T) {
	home := t.TempDir()
	file := filepath.Join(t.TempDir(), "export.csv")
	require.NoError(t, os.WriteFile(file, []byte("age,sex\n50,f\n"), 0o600))
	first, err := Add(t.Context(), home, file)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(file, []byte("age,sex\n50,f\n61,m\n"), 0o600))

	for k := int64(1); ; k++ {
		var writes atomic.Int64
		makeRoom := durable.SimulateFull(home, func(string) bool { return writes.Add(1) >= k })
		_, failure := Add(t.Context(), home, file)
		makeRoom()

		all, current, err := Snapshots(home)
		require.NoError(t, err)
		if writes.Load() < k {
			if failure != nil || k == 1 || current == first.Table.Hash {
				t.Errorf("with room for all %d writes, the table is not replaced: %v", k-1, failure)
			}
			return
		}

		if !durable.IsFull(failure) || !strings.HasSuffix(failure.Error(), "make room") {
			t.Errorf("write %d: got %v, want the advice to make room", k, failure)
		}
		if len(all) != 1 || current != first.Table.Hash {
			t.Errorf("write %d: the home has %+v, want only the first snapshot", k, all)
		}
	}
}

func TestASnapshotIsRemovedFromAFullDisk(t *testing.T) {
	home := t.TempDir()
	file := filepath.Join(t.TempDir(), "export.csv")
	require.NoError(t, os.WriteFile(file, []byte("age,sex\n50,f\n"), 0o600))
	added, err := Add(t.Context(), home, file)
	require.NoError(t, errors.Join(err, durable.FillReserve(home)))

	defer durable.SimulateFull(home, func(string) bool {
		_, err := os.Stat(filepath.Join(home, ".reserve-1"))
		return err == nil
	})()
	require.NoError(t, added.Table.Remove(home, "L. Keller"))

	if events, err := record.Read(home); len(events) != 1 || events[0].Kind != record.Removed {
		t.Errorf("the record has %+v, %v; want the removal", events, err)
	}
}
