package tables

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/base/durable"
	"consilium/internal/test/require"
	"consilium/model/table"
)

// exportOf writes a table of that many patients.
func exportOf(t testing.TB, file string, patients int) {
	t.Helper()
	text := "number,age,sex\n"
	for i := range patients {
		text += fmt.Sprintf("%d,%d,%s\n", i, 40+i*i%47, []string{"f", "m"}[i%2])
	}
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
}

// TestATableIsTakenWhole: the next study reads each export with all its rows, whatever its file is called. People are warned when
// few patients differ from the table that studies have used. Before the first study there is no warning.
func TestATableIsTakenWhole(t *testing.T) {
	home := t.TempDir()
	add := func(patients int) Added {
		t.Helper()
		file := filepath.Join(t.TempDir(), fmt.Sprint(patients, ".csv"))
		exportOf(t, file, patients)
		seen, _, err := Look(t.Context(), home, "", &table.Mapping{File: file})
		require.NoError(t, err)
		a, err := Add(t.Context(), home, file)
		require.NoError(t, err)
		if seen.Cut.Before != a.Table.Cut.Before || seen.Cut.Few() != a.Table.Cut.Few() || seen.Rows() != file {
			t.Errorf("a look at %s shows %+v, and it is taken in as %+v", file, seen, a.Table)
		}
		now, err := Current(t.Context(), home)
		require.NoError(t, err)
		rows, err := os.ReadFile(now.Rows())
		require.NoError(t, err)
		if got := strings.Count(string(rows), "\n") - 1; got != patients {
			t.Errorf("studies read %d patients of %d", got, patients)
		}
		return a
	}
	add(300)
	first := add(301)
	if !first.New || first.Table.Cut.Few() != "" {
		t.Errorf("nothing was opened yet: %+v", first)
	}
	require.NoError(t, first.Table.Begin(filepath.Join(home, "studies", "x")))
	for _, more := range []int{1, 9, 10, 100, -1} { // each is compared with the table that studies used, and not with the one before it
		few := add(301 + more).Table.Cut.Few()
		if want := fmt.Sprintf("Compared with the table that earlier studies used, %d of your patients are new, changed or gone.",
			max(more, -more)); strings.HasPrefix(few, want) != (more < 10) {
			t.Errorf("%d patients more: %q", more, few)
		}
	}
	if back := add(301); back.New || back.Table.Cut.Few() != "" {
		t.Errorf("%+v", back)
	}
}

// TestADamagedListIsNamed: the list says which rows studies have read, so no command continues without it.
func TestADamagedListIsNamed(t *testing.T) {
	home := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(home, Folder), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(home, Folder, cutsFile), []byte(`{"`), 0o600))
	if _, err := readCuts(home); err == nil || !strings.Contains(err.Error(), cutsFile) {
		t.Errorf("a damaged %s: %v", cutsFile, err)
	}
}

// TestAMixedCutIsTakenInAnew: release 0.1.0 mixed rows of two exports, and left out patients. The next study reads the table as
// it is, or the mixed rows if the table is gone.
func TestAMixedCutIsTakenInAnew(t *testing.T) {
	for _, there := range []bool{true, false} {
		home := t.TempDir()
		file := filepath.Join(t.TempDir(), "export.csv")
		exportOf(t, file, 300)
		a, err := Add(t.Context(), home, file)
		require.NoError(t, err)
		require.NoError(t, os.Rename(a.Table.Rows(), filepath.Join(a.Table.Folder, cutRows)))
		exportOf(t, file, 304)
		if !there {
			require.NoError(t, os.Remove(file))
		}
		now, err := Current(t.Context(), home)
		require.NoError(t, err)
		rows, err := os.ReadFile(now.Rows())
		require.NoError(t, err)
		if got, want := strings.Count(string(rows), "\n")-1, map[bool]int{true: 304, false: 300}[there]; got != want {
			t.Errorf("the table is there: %v; studies read %d patients, not %d", there, got, want)
		}
	}
}

// TestSnapshotOfEarlierRelease removes from a home what releases up to 0.2.0 did not write. A study that such a release began keeps its
// row of totals, and one that begins now does not, even after a restart.
func TestSnapshotOfEarlierRelease(t *testing.T) {
	home := t.TempDir()
	file := filepath.Join(t.TempDir(), "export.csv")
	require.NoError(t, os.WriteFile(file, []byte("SUBJID,age\n1,50\n1,51\n2,60\n2,61\n3,70\n3,71\nTotal,363\n"), 0o600))
	d, err := table.ParseDictionary([]byte("variable.age = { range = [0, 999] }"))
	require.NoError(t, err)
	open := func(study string) (rows, undecided int) {
		t.Helper()
		found, _, err := For(t.Context(), home, filepath.Join(home, "studies", study), "")
		require.NoError(t, err)
		m, err := found.Mapping()
		require.NoError(t, err)
		_, report, err := table.Open(t.Context(), m, d)
		require.NoError(t, err)
		return report.Rows, report.Undecided()
	}

	added, err := Add(t.Context(), home, file)
	require.NoError(t, err)
	if rows, undecided := open("new"); rows != 6 || undecided != 1 {
		t.Errorf("a snapshot of this release has %d rows, and %d questions", rows, undecided)
	}

	earlier := added.Table
	earlier.Cut.Reader = 0
	require.NoError(t, durable.WriteJSON(filepath.Join(earlier.Folder, cutFile), earlier.Cut))
	require.NoError(t, earlier.Begin(filepath.Join(home, "studies", "new")))
	require.NoError(t, earlier.Begin(filepath.Join(home, "studies", "old")))
	require.NoError(t, os.Remove(filepath.Join(home, "studies", "old", readerFile)))
	require.NoError(t, earlier.Begin(filepath.Join(home, "studies", "old"))) // as after a restart

	for study, want := range map[string]int{"old": 7, "new": 6, "future": 6} {
		if rows, undecided := open(study); rows != want || undecided != 0 {
			t.Errorf("study %s has %d rows, and %d questions", study, rows, undecided)
		}
	}
}

func TestDamagedSnapshotOfEarlierReleaseIsReplaced(t *testing.T) {
	home := t.TempDir()
	file := filepath.Join(t.TempDir(), "export.csv")
	exportOf(t, file, 30)
	first, err := Add(t.Context(), home, file)
	require.NoError(t, err)
	require.NoError(t, first.Table.Begin(filepath.Join(home, "studies", "old")))

	first.Table.Cut.Reader = 0
	require.NoError(t, durable.WriteJSON(filepath.Join(first.Table.Folder, cutFile), first.Table.Cut))
	require.NoError(t, os.WriteFile(first.Table.Rows(), []byte("PK\x03\x04 and nothing of a workbook"), 0o600))

	exportOf(t, file, 50)
	second, err := Add(t.Context(), home, file)
	require.NoError(t, err)
	if !second.New || second.Table.Cut.Before != first.Table.Hash {
		t.Errorf("%+v", second)
	}
}
