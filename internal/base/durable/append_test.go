package durable

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"consilium/internal/test/require"
)

func TestAFailedAppendLeavesNothing(t *testing.T) {
	for mode, want := range map[AppendMode]string{0: "one\ntwthree\n", Flush | Lines: "one\nthree\n"} {
		dir := t.TempDir()
		name := filepath.Join(dir, "log")
		require.NoError(t, os.WriteFile(name, []byte("one\ntw"), 0o600))

		makeRoom := SimulateFull(dir, func(string) bool { return true })
		if err := AppendFile(name, []byte("failed\n"), mode); !IsFull(err) {
			t.Errorf("mode %d: got %v, want a full disk", mode, err)
		}
		makeRoom()

		require.NoError(t, AppendFile(name, []byte("three\n"), mode))
		if got, err := os.ReadFile(name); string(got) != want {
			t.Errorf("mode %d: got %q, %v; want %q", mode, got, err, want)
		}
	}
}

func TestTheReserveIsSpentOnlyAsFarAsNeeded(t *testing.T) {
	dir := t.TempDir()
	for _, c := range []struct {
		cause          error
		failures, left int
		succeeds       bool
	}{
		{syscall.ENOSPC, 0, reserveFiles, true},
		{syscall.EDQUOT, 1, reserveFiles - 1, true},
		{syscall.ENOSPC, 100, 0, false},
		{syscall.EIO, 1, reserveFiles, false},
	} {
		require.NoError(t, FillReserve(dir))
		calls := 0
		err := WithReserve(dir, func() error {
			if calls++; calls <= c.failures {
				return c.cause
			}
			return nil
		})

		if files, _ := os.ReadDir(dir); len(files) != c.left || (err == nil) != c.succeeds {
			t.Errorf("%+v: %d files are left, and the error is %v", c, len(files), err)
		}
	}
}
