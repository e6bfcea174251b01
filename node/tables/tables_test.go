package tables

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/table"
)

func TestAStudyKeepsTheReaderThatBeganIt(t *testing.T) {
	home := t.TempDir()
	study := filepath.Join(home, "study")
	file := filepath.Join(t.TempDir(), "rows.csv")
	require.NoError(t, os.WriteFile(file, []byte("age,weight\n60,70\n61,80\n"), 0o600))

	added, err := Add(t.Context(), home, file)
	require.NoError(t, err)
	require.NoError(t, added.Table.Begin(study))

	for reader, want := range map[string][2]bool{"1": {true, true}, "2": {false, true}, "4": {false, false}} {
		require.NoError(t, os.WriteFile(filepath.Join(study, readerFile), []byte(reader), 0o600))
		begun, _, err := For(t.Context(), home, study, "")
		require.NoError(t, err)
		m, err := begun.Mapping()
		require.NoError(t, err)

		if got := [2]bool{m.Options.Rules.Lack(table.ByCloseness), m.Options.Rules.Lack(table.Corrections)}; got != want {
			t.Errorf("reader %s lacks the second and the third rules: %v, want %v", reader, got, want)
		}
	}
}

func TestAnImportSettlesThePatientsColumn(t *testing.T) {
	home := t.TempDir()
	add := func(mapping string, rowsEach int) Table {
		t.Helper()
		text := "who,sex,age\n"
		for row := range 300 {
			patient := row / rowsEach
			text += fmt.Sprintf("k%d,%d,%d\n", patient, patient%2, 20+patient*37%70)
		}
		file := filepath.Join(t.TempDir(), table.MappingFile)
		require.NoError(t, os.WriteFile(filepath.Join(filepath.Dir(file), "rows.csv"), []byte(text), 0o600))
		require.NoError(t, os.WriteFile(file, []byte("file = 'rows.csv'\n"+mapping), 0o600))
		added, err := Add(t.Context(), home, file)
		require.NoError(t, err)
		return added.Table
	}
	expect := func(when string, snapshot Table, column string, patients int) {
		t.Helper()
		report, err := Check(t.Context(), snapshot, &table.Dictionary{})
		require.NoError(t, err)
		if a := report.Account; a.Column != column || a.Patients != patients {
			t.Errorf("%s: %s, want %d patients by %q", when, a, patients, column)
		}
	}

	first := add("", 3)
	expect("at first", first, "who", 100)
	expect("in an export that does not show it", add("", 1), "who", 300)
	expect("overruled", add("patient = 'none'", 3), "", 300)

	first.Cut.Reader, first.Cut.Patient = checkingReader, ""
	expect("in an earlier release's snapshot", first, "", 300)
}
