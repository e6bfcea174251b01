package memory

import (
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/holdout"
	"consilium/model/table"
	"consilium/node/policy"
)

func TestTheSidesOfAReleasedNetworkAreCompared(t *testing.T) {
	home := t.TempDir()
	secrets, err := policy.Secrets(home)
	require.NoError(t, err)
	m, err := Open(home)
	require.NoError(t, err)

	// Release 0.11.0 has stored all patients together, and each of them stands for two equal rows.
	all := patients(0, 400)
	released := []Group{{Study: "old", Question: "Q", Patients: all}, {Study: "old", Question: "Q", Condition: table.RecordedCondition("age"), Patients: all}}
	require.NoError(t, m.Keep("1", released))

	sides := func(fewerTrained, fewerTested int) []Group {
		groups := []Group{{Study: "new", Question: "Q"}}
		for i, fewer := range []int{fewerTrained, fewerTested} {
			side := Group{Study: "new", Question: "Q", Condition: holdout.Side(i == 1)}
			for _, p := range slices.DeleteFunc(slices.Clone(all), func(p uint64) bool { return secrets.HeldBack(p) != (i == 1) })[fewer:] {
				side.Patients = append(side.Patients, p, holdout.Repetition(p, 1))
				groups[0].Patients = append(groups[0].Patients, p)
			}
			groups = append(groups, side)
		}
		return groups
	}

	for _, fewer := range []int{0, 10} {
		if near := m.Compare("2", sides(fewer, fewer)); near != nil {
			t.Errorf("with %d fewer on each side: %v", fewer, near)
		}
	}
	const want = `"Q, where patients are held back for testing," leaves out 3 of your patients`
	if near := m.Compare("2", sides(12, 3)); len(near) != 1 || !strings.Contains(near[0].String(), want) {
		t.Errorf("got %v, want %s", near, want)
	}

	// A study that the same release has begun goes on as it was approved.
	require.NoError(t, m.Keep("2", sides(12, 3)[:1]))
	require.NoError(t, m.Keep("2", sides(12, 3)))
	if near := m.Compare("2", sides(12, 3)); near != nil {
		t.Errorf("a study that has begun gets %v", near)
	}
}
