package budget

import (
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/privacy"
)

func TestOnlyOneExampleForEachPatientCountsInTheBudget(t *testing.T) {
	h := newHome(t)
	h.allow(3.4)
	sgd, err := privacy.Calibrate(privacy.Settings{Epsilon: 3, Delta: Delta, Noises: 2, Rounds: 20})
	require.NoError(t, err)
	bill := func(name string) Bill { return Bill{Study: name, Hash: name, Charge: sgd.Charge, PerExample: true} }
	pay := func(name string, examples int) error {
		require.NoError(t, State(h.dir, name, name, "Anna", examples))
		return bill(name).Pay(h.dir, h.folder(name), Whole())
	}
	expect := func(low, high float64, apart int, text string) {
		t.Helper()
		b, err := ReadBalance(h.dir)
		if err != nil || !(low <= b.Spent && b.Spent <= high) || len(b.Apart) != apart || !strings.Contains(b.String(), text) {
			t.Fatalf("got %s (%v), want from %v to %v, %d apart, and %q", b, err, low, high, apart, text)
		}
	}

	require.NoError(t, pay("slices", 5))
	expect(0, 0, 1, "slices has epsilon = 2.99 for each example. A patient with 5 examples has about 20.5")
	require.NoError(t, pay("scans", 1))
	expect(2.9, 3, 1, "")
	if err := pay("more", 1); !isSpent(err) {
		t.Errorf("got %v, want a refusal for the budget", err)
	}
	require.NoError(t, pay("beats", 2))
	expect(2.9, 3, 2, "in all 2 studies, a patient has about 22.")

	// The next approver reads of them, too.
	h.allow(8)
	for _, next := range []Bill{bill("next"), {Charge: privacy.Charge{Rho: 0.01}}} {
		if long, short, _ := next.Describe(h.dir, 0); !strings.Contains(long, "slices has") || !strings.Contains(short, "slices has") {
			t.Errorf("approvers read %q and %q", long, short)
		}
	}

	// A correction lists the study, and frees nothing.
	require.NoError(t, pay("scans", 3))
	expect(2.9, 3, 3, "scans has epsilon")

	// A restored home that has lost its statement pays, and claims nothing for its patients.
	require.NoError(t, bill("forgotten").Recall(h.dir, t.TempDir()))
	expect(3.5, 4.5, 4, "forgotten protects each example")
}
