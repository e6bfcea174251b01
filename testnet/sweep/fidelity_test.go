package sweep

import (
	"slices"
	"testing"
)

func TestARunSaysThatItLeavesOutTheWaitForTheStart(t *testing.T) {
	for absence, want := range map[string]bool{",0s,1m": true, ",1s,1m": false} {
		f := synthetic(t, 4, 1, "rounds = 2")
		run := finished(t, f.trace(t, f.Hospitals[0].Name+absence))
		if got := slices.Contains(run.Cautions, startCaution); got != want {
			t.Errorf("with the absence %q the cautions are %q, want one on the start: %v", absence, run.Cautions, want)
		}
	}
}

func TestARepeatedRunSaysWhyItMissesItsSavedState(t *testing.T) {
	first := finished(t, synthetic(t, 4, 1, "rounds = 2"))
	for state, want := range map[string][]string{first.State: nil, "another": {"the saved state is not reached: why"}} {
		again := synthetic(t, 4, 1, "rounds = 2")
		again.Saved = &Saved{Sets: first.Sets(), State: state, WhyOtherState: "why"}
		if got := finished(t, again).Cautions; !slices.Equal(got, slices.Concat(want, first.Cautions)) {
			t.Errorf("with the saved state %s, the cautions are %q, want %q", state, got, want)
		}
	}
}
