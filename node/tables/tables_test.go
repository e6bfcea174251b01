package tables

import (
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
