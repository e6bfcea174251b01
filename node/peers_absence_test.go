package node_test

import (
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/require"
	"consilium/node/nodetest"
)

func TestAnAbsenceKeepsItsDateAcrossARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := nodetest.Honest(t, 3)
		f.Simulate()
		run := func() time.Time {
			h, err := f.Open(0, f.Options(0))
			require.NoError(t, err)
			require.NoError(t, h.Listen())
			time.Sleep(time.Minute)
			defer func() { require.NoError(t, h.Close()) }()
			return h.Status().Away["h2"]
		}

		if first, second := run(), run(); first.IsZero() || !second.Equal(first) {
			t.Errorf("after a restart h2 is away since %v, want %v", second, first)
		}
	})
}
