package protocol

import (
	"testing"

	"consilium/internal/test/require"
)

// Hospital 4 has its update only after it has opened the others' sum, and then restarts.
func TestALateUpdateDoesNotChangeAnOpening(t *testing.T) {
	w := paillierWorld(t)
	for p := range AllOf(3).members {
		require.NoError(t, w.step(p, Trained{Update: Vector{1, 2}}))
	}
	w.among(AllOf(4), 80, func(_ Party, m Message) bool { return m.Slot.Phase >= Open })
	r := w.rounds[4]
	if !r.hasPosted(Slot{Phase: Open}) {
		t.Fatalf("hospital 4 has not opened: %+v", r.Status())
	}
	require.NoError(t, w.step(4, Trained{Update: Vector{1, 2}}))

	var err error
	w.rounds[4], err = Restore(r.cfg, r.scheme, w.saved[4])
	require.NoError(t, err)
	w.among(AllOf(4), 5, nil)
	w.haveSum(AllOf(4), AllOf(3))
}
