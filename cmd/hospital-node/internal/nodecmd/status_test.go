package nodecmd

import (
	"io"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/test/require"
	"consilium/node/store"
)

func TestStatusWaitsForANodeThatStarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		home := t.TempDir()
		lock, err := store.LockHome(home)
		require.NoError(t, err)
		defer lock.Unlock()

		time.AfterFunc(time.Second, func() {
			if err := os.WriteFile(filepath.Join(home, "status.json"), []byte(`{"name": "bern"}`), 0o600); err != nil {
				t.Error(err)
			}
		})

		r, err := showStatus(t.Context(), &cli.App{Stdout: io.Discard}, home)
		require.NoError(t, err)
		if !r.Running || r.Name != "bern" {
			t.Errorf("status %+v", r.Status)
		}
	})
}
