package node

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"consilium/internal/base/durable"
	"consilium/internal/test/require"
)

func TestLeftoversOfACrashAreRemovedAndNothingElse(t *testing.T) {
	home := filepath.Join(t.TempDir(), "a [home]")
	removed := map[string]bool{
		"studies/ab/.state.123456":                true,
		"studies/ab/.round-000003.sum.4294967295": true,
		"studies/ab/.round-000004.key.7":          true,
		"studies/ab/parts/.part-99":               true,
		"results/trial/.model.safetensors.81":     true,
		"results/trial/.other-1.json.82":          true,
		".versions.json.83":                       true,
		".paillier.share.12":                      true,
		".config.toml.1":                          true,

		".config.toml.2":                     false, // a command is writing it
		".config.toml.swp":                   false,
		".patients.csv.20240101":             false,
		"results/trial/.notes.txt.1":         false,
		"scans/.state.123456":                false,
		"studies/ab/program/.checkpoint.100": false,
		"studies/ab/state":                   false,
		"studies/ab/round-000002.sum":        false,
	}
	for name := range removed {
		file := filepath.Join(home, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o700))
		require.NoError(t, os.WriteFile(file, []byte("content"), 0o600))
	}
	require.NoError(t, os.Chtimes(filepath.Join(home, ".config.toml.1"), time.Time{}, time.Now().Add(-time.Hour)))
	require.NoError(t, os.Symlink("state", filepath.Join(home, "studies/ab/.link.key.1")))

	if _, err := Open(home, Options{}); err == nil { // it takes the lock first
		t.Fatal("a home without an identity is opened")
	}
	for name, want := range removed {
		if content, _ := os.ReadFile(filepath.Join(home, name)); (content == nil) != want || !want && string(content) != "content" {
			t.Errorf("%s has %q, and is to be removed: %v", name, content, want)
		}
	}
}

// The folder is cleaned while a write waits for the disk, which is when a crash would leave its temporary file.
func TestTheTemporaryFileOfAWriteCountsAsALeftover(t *testing.T) {
	home := t.TempDir()
	dir := filepath.Join(home, "studies", "ab")
	require.NoError(t, os.MkdirAll(dir, 0o700))

	durable.Synced = func() { _ = removeLeftovers(home) }
	defer func() { durable.Synced = nil }()
	if err := durable.WriteFile(filepath.Join(dir, "state"), nil, 0o600); err == nil {
		t.Error("the temporary file was not recognised")
	}
}
