package study

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

func TestAnEndlessProgramIsRefusedUnread(t *testing.T) {
	folder := t.TempDir()
	file := filepath.Join(folder, "study.toml")
	require.NoError(t, os.WriteFile(file, []byte("name = 'a'\n[program]\nfile = 'program.toml'\n"), 0o600))
	require.NoError(t, os.Symlink("/dev/zero", filepath.Join(folder, "program.toml")))

	if _, err := Read(file); err == nil || !strings.Contains(err.Error(), "program.toml is over the limit") {
		t.Errorf("got %v, want the file's name and the limit", err)
	}
}
