package report

import (
	"slices"
	"testing"
)

func TestAttendanceInSentences(t *testing.T) {
	a := &Attendance{Rounds: 306, Missing: []Absence{
		{Hospital: "bern", From: 3, To: 3}, {Hospital: "chur", From: 87, To: 305},
		{Hospital: "bern", From: 90, To: 99, FirstTrained: 81, LastTrained: 90},
	}}
	for round := range uint64(5) {
		a.Missing = append(a.Missing, Absence{Hospital: "dresden", From: 100 + 2*round, To: 100 + 2*round})
	}

	want := []string{
		"Bern was missing in step 4 and in steps 91 to 100 (11 of 306 steps). That includes rounds 81 to 90 of the training.",
		"Chur was missing from step 88 on (219 of 306 steps). " +
			"Its patients are not in the last totals, such as those that test the model.",
		"Dresden was missing in step 101 and 4 more times (5 of 306 steps).",
	}
	if got := a.Sentences(); !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}
