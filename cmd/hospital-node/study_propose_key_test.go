package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/invitation"
	"consilium/node/nodetest"
)

func TestADraftAdvisesANewKeyOnlyIfNoneIsComing(t *testing.T) {
	f := nodetest.Honest(t, 3)
	text, err := f.Roster.Encode()
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(f.Homes[0], node.RosterFile), text, 0o600))

	for want, progress := range map[string]invitation.KeyProgress{
		"keys make":    {},
		"still making": {Request: "1", Line: "Searching.", Running: true},
		"how to agree": {Proposals: map[string]invitation.Terms{"h2": {Bits: 2048}}},
	} {
		progress.Roster = f.Roster.Hash().String()
		require.NoError(t, progress.Write(f.Homes[0]))
		if got := adviseOnKey(f.Homes[0]); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
