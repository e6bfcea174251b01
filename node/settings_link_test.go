package node_test

import (
	"os"
	"path/filepath"
	"testing"

	"consilium/internal/test/require"
	"consilium/node"
)

func TestSettingsAreWrittenThroughALink(t *testing.T) {
	home, managed := t.TempDir(), t.TempDir()
	require.NoError(t, node.Settings{Name: "before"}.Write(managed))
	require.NoError(t, os.Symlink(filepath.Join(managed, node.SettingsFile), filepath.Join(home, node.SettingsFile)))

	require.NoError(t, node.Settings{Name: "after"}.Write(home))
	if s, err := node.ReadSettings(managed); err != nil || s.Name != "after" {
		t.Errorf("the linked file has the name %q: %v", s.Name, err)
	}
}
