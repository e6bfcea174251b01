package training

import (
	"strings"
	"testing"
	"time"

	"consilium/internal/test/require"
	"consilium/model/curve"
)

func TestAReasonIsGivenOnlyWhereItIsKnown(t *testing.T) {
	for seen, want := range map[observation]string{
		{}:                                    "",
		{overdue: true}:                       "", // another hospital may have made the round long
		{training: true}:                      "",
		{training: true, overdue: true}:       "it began to train, and no update came within 5 minutes",
		{outside: true, overdue: true}:        "it was not taking part in the study",
		{disconnected: true, training: true}:  "it was not connected",
		{disconnected: true, abstained: true}: "it reported that it had no update, and its own log says why",
	} {
		if got := seen.reason(5 * time.Minute); got != want {
			t.Errorf("%+v: %q, want %q", seen, got, want)
		}
	}
}

func TestEachAbsenceHasItsOwnReason(t *testing.T) {
	dir := t.TempDir()
	for _, e := range []entry{
		{Hospital: "north", Reason: "a guess of release 0.3.0"},
		{Hospital: "west", Reason: "it was not connected", Round: 2},
		{Hospital: "east", Reason: "it was not connected", Round: 3},
		{Hospital: "west", Reason: "it was not connected", Round: 3},
		{Hospital: "west", Reason: "it was not connected", Round: 3}, // again, after a restart
		{Hospital: "west", Reason: "it had no update", Round: 7},
	} {
		require.NoError(t, appendEntry(dir, e))
	}
	j, err := readJournal(dir)
	require.NoError(t, err)

	r := curve.Report{Hospitals: []string{"north", "east", "west"}}
	r.Points = []curve.Point{{Round: 9}}
	r.AddAbsence("north", 1, 1, false)
	r.AddAbsence("east", 3, 3, false)
	r.AddAbsence("west", 2, 4, false)
	r.AddAbsence("west", 7, 7, false)
	j.complete(&r)

	const want = `
North was in 8 of 9 rounds, and missing in round 1.
East was in 8 of 9 rounds, and missing in round 3: it was not connected.
West was in 5 of 9 rounds, and missing in rounds 2 to 4 and 7.
In rounds 2 to 3, it was not connected.
In round 7, it had no update.
`
	if got := r.Text(); !strings.HasSuffix(got, want) || len(r.Reasons) != 1 || strings.Contains(r.Joint().Text(), "connected") {
		t.Errorf("%v\n%s", r.Reasons, got)
	}
}
