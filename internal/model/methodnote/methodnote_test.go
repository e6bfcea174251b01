package methodnote

import (
	"fmt"
	"testing"
)

func TestOnlyRoutineSentencesAreSplitOff(t *testing.T) {
	chosen := fmt.Sprintf(BestRound, 12, 40, "loss") + " " + Optimism
	rest := fmt.Sprintf(ExpectedEvents+" "+RehearsalSplit+" "+StudySplit, "training", 80.25, 80.0, 12.5, 34, 34)
	const warning = "In the test set the model expects 120.0 events, and 80 were observed: its risks are too high."

	particular, method := Split(chosen + " " + warning + " " + rest)
	if want := chosen + " " + rest; particular != warning || method != want {
		t.Errorf("got %q and %q, want %q and %q", particular, method, warning, want)
	}
}
