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

func TestARunWithItsSavedSetsHasNoCaution(t *testing.T) {
	again := synthetic(t, 4, 1, "rounds = 2")
	again.SavedSets = finished(t, synthetic(t, 4, 1, "rounds = 2")).Sets()
	if run := finished(t, again); slices.Contains(run.Cautions, otherSetsCaution) {
		t.Errorf("the sets are %q, want %q", run.Sets(), again.SavedSets)
	}
}
