package node_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/node"
)

func TestSettingsAreWrittenThroughALink(t *testing.T) {
	home := t.TempDir()
	managed := t.TempDir()
	require.NoError(t, node.Settings{Name: "before"}.Write(managed))
	require.NoError(t, os.Symlink(filepath.Join(managed, node.SettingsFile), filepath.Join(home, node.SettingsFile)))

	require.NoError(t, node.Settings{Name: "after"}.Write(home))
	if s, err := node.ReadSettings(managed); err != nil || s.Name != "after" {
		t.Errorf("the linked file has the name %q: %v", s.Name, err)
	}
}

func TestSettingsAreChangedInPlace(t *testing.T) {
	home := t.TempDir()
	file := filepath.Join(home, node.SettingsFile)
	require.NoError(t, os.WriteFile(file, []byte("# Ticket 4711\nlisten = [\n  \"a\", # old\n]\ndata = 'export.csv' # nightly"), 0o600))
	s, err := node.ReadSettings(home)
	require.NoError(t, err)

	s.Name = "bern"
	s.Listen = []string{"b"}
	require.NoError(t, s.Write(home))
	const want = "# Ticket 4711\nlisten = [\"b\"]\ndata = 'export.csv' # nightly\nname = \"bern\"\n"
	if got, err := os.ReadFile(file); err != nil || string(got) != want {
		t.Errorf("%q, %v; want %q", got, err, want)
	}

	require.NoError(t, os.Chmod(file, 0o400))
	require.NoError(t, s.Write(home))
	s.Proxy = "a:hunter2@proxy:3128"
	if err := s.Write(home); !errors.Is(err, fs.ErrPermission) || !strings.Contains(err.Error(), "set `proxy = ") ||
		strings.Contains(err.Error(), "hunter2") || strings.Contains(err.Error(), "listen") {
		t.Errorf("a change of a read-only file: %v", err)
	}
}
