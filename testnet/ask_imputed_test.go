package testnet

import (
	"reflect"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

// TestImputationWaitsForWhoIsAway fills in values over many steps. A hospital that is away for one of them, in any phase, returns
// to the same patients, and the answer is the same.
func TestImputationWaitsForWhoIsAway(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	m := asking(t, "ward", "pool(with(mice(m = 2, seed = 1), lm(age ~ hba1c)))")
	plain, err := askNodes(t, m, Options{})
	require.NoError(t, err)
	m.Faults = []string{"kill:bern@3:commit+1", "kill:chur@6:open+1", "disconnect:dresden@8:deal+1"}
	faulted, err := askNodes(t, m, Options{})
	require.NoError(t, err)
	if a := plain.Answers[0]; a.Refused != "" || a.Filled["hba1c"] != 19 || !reflect.DeepEqual(faulted.Answers, plain.Answers) {
		t.Errorf("%+v\nwithout faults %+v", faulted.Answers, plain.Answers)
	}
	away := 0
	for _, r := range faulted.Rounds {
		away += len(r.Dropped)
	}
	if away < 2 {
		t.Errorf("nobody was away: %+v", faulted.Rounds)
	}
}
