package durable

import (
	"os"
	"path/filepath"
	"slices"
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

func TestOnlyTheFirstAppendSyncsTheFolder(t *testing.T) {
	for origin, prepare := range map[string]func(name string) error{
		"new":                   func(string) error { return nil },
		"left empty by a crash": func(name string) error { return os.WriteFile(name, nil, 0o600) },
	} {
		dir := t.TempDir()
		name := filepath.Join(dir, "log")
		require.NoError(t, prepare(name))

		var synced []string
		stop := ObserveSyncs(dir, func(f *os.File) { synced = append(synced, f.Name()) })
		for range 3 {
			require.NoError(t, AppendFile(name, []byte("line\n"), Flush|Lines))
		}
		stop()

		if want := []string{dir, name, name, name}; !slices.Equal(synced, want) {
			t.Errorf("%s: synced %q, want %q", origin, synced, want)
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
