package store

import (
	"errors"
	"syscall"
	"testing"

	"consilium/internal/test/require"
)

func TestSecondStartIsRefused(t *testing.T) {
	home := t.TempDir()
	first, err := LockHome(home)
	require.NoError(t, err)
	if _, err := LockHome(home); !errors.Is(err, ErrInUse) {
		t.Fatalf("a second start on one home: %v", err)
	}
	require.NoError(t, first.Unlock())
	again, err := LockHome(home)
	require.NoError(t, err)
	again.Unlock()
}

func TestUnlockReleasesALockThatAChildHasInherited(t *testing.T) {
	home := t.TempDir()
	lock, err := LockHome(home)
	require.NoError(t, err)
	inherited, err := syscall.Dup(int(lock.file.Fd())) // as fork does
	require.NoError(t, err)
	defer syscall.Close(inherited)

	require.NoError(t, lock.Unlock())
	again, err := LockHome(home)
	require.NoError(t, err)
	require.NoError(t, again.Unlock())
}
