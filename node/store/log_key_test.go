package store

import (
	"os"
	"path/filepath"
	"testing"

	"consilium/internal/test/require"
)

func TestSecretsAreErasedInAHomeWithBracketsInItsName(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "node[1]")
	require.NoError(t, os.Mkdir(dir, 0o700))
	for _, name := range []string{keyName(dir, 1), logName(dir, 1), filepath.Join(dir, "round-1.posts")} {
		require.NoError(t, os.WriteFile(name, []byte("secret"), 0o600))
	}

	require.NoError(t, EndRounds(dir, 3))
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("%v are left: %v", left, err)
	}
}
