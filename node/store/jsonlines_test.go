package store

import (
	"os"
	"path/filepath"
	"testing"

	"consilium/internal/test/require"
)

// TestAppendDropsATornLine: another process may still be writing a line without an end. A reader leaves it there, and the
// next append removes it.
func TestAppendDropsATornLine(t *testing.T) {
	file := filepath.Join(t.TempDir(), "lines")
	decode := func(line []byte) (string, error) { return string(line), nil }
	require.NoError(t, appendLine(file, 1))
	f, err := os.OpenFile(file, os.O_APPEND|os.O_WRONLY, 0)
	require.NoError(t, err)
	_, err = f.WriteString("hal")
	require.NoError(t, err)
	require.NoError(t, f.Close())
	for _, want := range []string{"1\nhal", "1\n2\n"} {
		all, err := readLines(file, decode)
		require.NoError(t, err)
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		if string(text) != want || len(all) != 1 && want == "1\nhal" || len(all) != 2 && want == "1\n2\n" {
			t.Fatalf("%q, %q instead of %q", all, text, want)
		}
		if want == "1\nhal" {
			require.NoError(t, appendLine(file, 2))
		}
	}
}

func TestOnlyTheLastUsedLineMayLoseItsBeginning(t *testing.T) {
	for zeroed, wantError := range []bool{true, false} {
		home := t.TempDir()
		file := filepath.Join(home, usedFile)
		used := Used{Hash: "study", Patients: []byte{1}}
		require.NoError(t, AppendUsed(home, used))
		require.NoError(t, AppendUsed(home, used))
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		clear(text[zeroed*len(text)/2:][:10])
		require.NoError(t, os.WriteFile(file, text, 0o600))

		for want := 1; want <= 2; want++ {
			if all, err := ReadUsed(home); (err != nil) != wantError || err == nil && len(all) != want {
				t.Errorf("with zeros in line %d: got %d lines and %v", zeroed+1, len(all), err)
			}
			require.NoError(t, AppendUsed(home, used))
		}
	}
}
