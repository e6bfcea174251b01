package store

import (
	"path/filepath"
	"testing"
	"time"

	"consilium/internal/test/require"
)

func TestEachStudyHasItsOwnMarkForEachRestore(t *testing.T) {
	home := t.TempDir()
	expect := func(study string, want RestoreState) *RestoreMark {
		t.Helper()
		m, err := ReadRestoreMark(home, filepath.Join(home, "studies", study))
		if err != nil || m.State != want {
			t.Fatalf("%s is %q, %v, want %q", study, m.State, err, want)
		}
		return m
	}
	expect("first", Intact)

	at := time.Unix(1e9, 5)
	require.NoError(t, MarkRestored(home, at))
	require.NoError(t, expect("first", InDoubt).Begin(true))
	require.NoError(t, expect("first", InDoubt).Clear())
	expect("first", Intact)

	require.NoError(t, expect("paused", InDoubt).Begin(false))
	require.NoError(t, expect("unknown", InDoubt).Begin(true))
	require.NoError(t, expect("unknown", PresumedNew).Begin(false)) // after a restart
	require.NoError(t, expect("proposed before", InDoubt).Approve(at.Add(-time.Minute)))
	require.NoError(t, expect("proposed after", InDoubt).Approve(at.Truncate(time.Second)))
	expect("paused", InDoubt)
	expect("unknown", PresumedNew)
	expect("proposed before", InDoubt)
	expect("proposed after", Intact)

	require.NoError(t, MarkRestored(home, at.Add(time.Millisecond)))
	for _, study := range []string{"first", "unknown", "proposed after"} {
		expect(study, InDoubt)
	}
}
