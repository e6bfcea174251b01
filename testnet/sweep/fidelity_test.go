package sweep

import (
	"slices"
	"testing"
	"time"

	"consilium/node/study"
)

func TestARunStatesTheWaitForTheStartBesideItsDuration(t *testing.T) {
	for name, c := range map[string]struct {
		first, second string // the absences of two hospitals
		want          time.Duration
	}{
		"all are online":        {",1s,1m", ",1s,1m", 0},
		"one is away":           {",0s,1h", ",2h,3h", time.Hour},
		"they take turns":       {",50m,2h", ",0s,1h", 2 * time.Hour},
		"the study's wait ends": {",0s,100h", ",200h,201h", study.DefaultWait},
	} {
		f := synthetic(t, 4, 1, "rounds = 2")
		run := finished(t, f.trace(t, f.Hospitals[0].Name+c.first+"\n"+f.Hospitals[1].Name+c.second))
		if run.StartWait != c.want || !(run.Duration < 30*time.Minute) {
			t.Errorf("%s: a wait of %v and a duration of %v, want %v and a few minutes", name, run.StartWait, run.Duration, c.want)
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
