package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/service"
	"consilium/node/study"
)

// The file is sparse, and takes no room on the disk.
func TestAnOversizedFileIsRefusedUnread(t *testing.T) {
	long.SkipIfShort(t)

	dir := t.TempDir()
	huge, rows := filepath.Join(dir, "huge.toml"), filepath.Join(dir, "rows.csv")
	require.NoError(t, os.WriteFile(rows, []byte("age\n50\n"), 0o600))
	require.NoError(t, os.WriteFile(huge, nil, 0o600))
	require.NoError(t, os.Truncate(huge, 100<<20))
	const want = "huge.toml is over the limit of "

	for _, args := range [][]string{
		{"demo", rows, "--study", huge},
		{"sim", huge},
		{"data", "check", "--data", rows, "--dictionary", huge},
		{"predict", huge, "--model", huge},
	} {
		if out := typeCommand(t, exitInput, args...); !strings.Contains(out, want) {
			t.Errorf("%s: got %.200s, want the file and its limit", args[0], out)
		}
	}

	_, errOfRun := study.Read(huge)
	_, errOfProposal := service.ReadStudy(huge)
	for _, err := range []error{errOfRun, errOfProposal} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want the file and its limit", err)
		}
	}
}
