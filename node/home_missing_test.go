package node_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/nodetest"
)

// TestNodeStopsWhenHomeDisappears: a disk is removed from a running node, or its folder is emptied. The node notices. It writes nothing into
// the mount point, which people would take for a damaged home.
func TestNodeStopsWhenHomeDisappears(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	f := nodetest.Honest(t, 3)
	h, err := f.Open(0, f.Options(0))
	require.NoError(t, err)
	away := f.Homes[0] + "-away"
	require.NoError(t, os.Rename(f.Homes[0], away))
	require.NoError(t, os.Mkdir(f.Homes[0], 0o700))
	if err := h.AwaitLoss(t.Context()); err == nil || !strings.Contains(err.Error(), f.Homes[0]+" disappeared") {
		t.Errorf("it goes on: %v", err)
	}
	require.NoError(t, h.Close())
	if left, err := filepath.Glob(filepath.Join(f.Homes[0], "*")); err != nil || len(left) > 0 {
		t.Errorf("it leaves %v, %v", left, err)
	}
}
