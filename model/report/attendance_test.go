package report

import (
	"slices"
	"testing"
)

func TestAttendanceInSentences(t *testing.T) {
	a := &Attendance{Rounds: 306, Missing: []Absence{{"bern", 3, 3}, {"chur", 87, 305}, {"bern", 90, 99}}}
	for round := range uint64(5) {
		a.Missing = append(a.Missing, Absence{"dresden", 100 + 2*round, 100 + 2*round})
	}

	want := []string{
		"Bern was missing in round 3 and in rounds 90 to 99 (11 of 306 rounds).",
		"Chur was missing from round 87 on (219 of 306 rounds). Its patients are not in the last totals, such as those that test the model.",
		"Dresden was missing in round 100 and 4 more times (5 of 306 rounds).",
	}
	if got := a.Sentences(); !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}
