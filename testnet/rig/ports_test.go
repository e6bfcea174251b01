package rig

import (
	"testing"

	"consilium/internal/test/require"
)

// Independent draws would repeat one of so many ports almost surely.
func TestNoPortIsHandedOutTwice(t *testing.T) {
	seen := map[int]bool{}
	for range 500 {
		two, err := FreePorts(2)
		require.NoError(t, err)
		seen[two[0]] = true
		seen[two[1]] = true
	}

	if len(seen) != 1000 {
		t.Errorf("%d different ports of 1000", len(seen))
	}
}
