package durable

import (
	"errors"
	"os"
	"testing"

	"consilium/internal/test/require"
)

func TestOnlySharedLocksCoexist(t *testing.T) {
	for _, held := range []LockMode{Shared, Exclusive} {
		for _, wanted := range []LockMode{Shared, Exclusive} {
			dir := t.TempDir()
			release, err := OpenLocked(dir, os.O_RDONLY, held)
			require.NoError(t, err)

			other, err := OpenLocked(dir, os.O_RDONLY, wanted|NoWait)
			if want := held == Exclusive || wanted == Exclusive; errors.Is(err, ErrLocked) != want {
				t.Errorf("mode %d beside %d: %v, want ErrLocked: %t", wanted, held, err, want)
			}
			if err == nil {
				require.NoError(t, other())
			}

			require.NoError(t, release())
			release, err = OpenLocked(dir, os.O_RDONLY, Exclusive|NoWait)
			require.NoError(t, err)
			require.NoError(t, release())
		}
	}
}
