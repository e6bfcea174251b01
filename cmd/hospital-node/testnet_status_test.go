package main

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/test/require"
)

// writerFunc is an io.Writer that passes on each text.
type writerFunc func(string)

func (f writerFunc) Write(p []byte) (int, error) {
	f(string(p))
	return len(p), nil
}

func TestAFollowedLogShowsEachLineOnce(t *testing.T) {
	log := filepath.Join(t.TempDir(), "west.log")
	require.NoError(t, os.WriteFile(log, []byte("first\n"), 0o600))
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()

	shown := ""
	screen := writerFunc(func(text string) {
		if shown += text; shown == "first\n" {
			require.NoError(t, os.WriteFile(log, []byte("first\nsecond\n"), 0o600))
		} else {
			interrupt()
		}
	})
	require.NoError(t, followLog(ctx, &cli.App{Stdout: screen, Stderr: screen}, log))
	if want := "first\nsecond\n"; shown != want {
		t.Errorf("got %q, want %q", shown, want)
	}
}
