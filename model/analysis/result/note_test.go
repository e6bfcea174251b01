package result

import "testing"

func TestOnlyTheSentencesOnMethodAreLeftOut(t *testing.T) {
	f := NoteFacts{Method: []string{"It is the best.", "It expects 12 events."}}

	got := f.OnRun("It is the best. It expects 12 events: too many. It expects 12 events.\n\nA study would refuse it.")
	if want := "It expects 12 events: too many.\n\nA study would refuse it."; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
