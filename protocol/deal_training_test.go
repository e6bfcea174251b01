package protocol

import (
	"testing"

	"consilium/internal/test/require"
)

// TestTrainingHospitalIsAwaited: one hospital trains for longer than the others wait for missing ones. It says that it still
// trains, so none is left out.
func TestTrainingHospitalIsAwaited(t *testing.T) {
	d := testDescription(4)
	d.Deadlines.Training = 200
	w := newWorldOf(t, d)
	for p := Party(1); p <= 3; p++ {
		require.NoError(t, w.step(p, Trained{Vector{1, 2}}))
	}
	w.until(150, nil)
	if s := w.rounds[1].Status(); s.Phase != Commit || NewSet(s.Waiting...) != NewSet(4) || s.Training != NewSet(4) {
		t.Fatalf("after 15 deadlines: %+v", s)
	}
	require.NoError(t, w.step(4, Trained{Vector{3, 4}}))
	w.until(20, nil)
	for p := 1; p <= 4; p++ {
		if o := w.rounds[p].Outcome(); o == nil || len(o.Included) != 4 {
			t.Errorf("hospital %d: %+v", p, o)
		}
	}
}

// TestWaitForTrainingIsBounded: a training hospital is waited for until its own deadline, and a silent one for a shorter time.
func TestWaitForTrainingIsBounded(t *testing.T) {
	for _, silent := range []bool{true, false} {
		d := testDescription(4)
		d.Deadlines.Training = 100
		w := newWorldOf(t, d)
		for p := Party(1); p <= 3; p++ {
			require.NoError(t, w.step(p, Trained{Vector{1, 2}}))
		}
		carries := func(_ Party, m *Message) bool { return !silent || m.From != 4 || m.Slot.Phase == Describe }
		w.until(60, carries)
		if done := w.rounds[1].Phase() > Commit; done != silent {
			t.Errorf("silent %v: after 60 ticks in phase %v", silent, w.rounds[1].Phase())
		}
		w.until(100, carries)
		if w.rounds[1].Phase() <= Commit {
			t.Errorf("silent %v: it waits for ever", silent)
		}
	}
}
