package testnet

import (
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/trainer"
	"consilium/node/trainer/trainertest"
	"consilium/protocol"
	"consilium/testnet/cohort"
)

// The model is best after round 3, and the joint loss jumps up by 2 while hospital 4 is away.
func TestFitKeepsItsBestModelUnderADropout(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	for i, c := range []struct {
		scheme, fault string
		votes         int
	}{
		{protocol.SchemeMasked, "kill:hospital-4@5:commit", 1},   // the best model comes after the jump
		{protocol.SchemeShamir, "kill:hospital-4@9:commit", 3},   // it comes before
		{protocol.SchemePaillier, "kill:hospital-4@9:commit", 3}, // ballots are negative numbers
	} {
		if i > 0 && !long.Run() {
			break
		}
		settings := trainer.Settings{Optimiser: trainer.Average, Rate: 1, EvaluateEvery: 1}
		settings.Settings = map[string]any{"how": "overfits", "at": "hospital-4", "rows": 2}
		o := TrainOptions{Cohort: cohort.NoTables(4), Command: trainertest.Command(), Program: settings, Rounds: 6, Scheme: c.scheme}
		o.Faults = []string{c.fault}

		report, err := Train(t.Context(), o, quietOptions())
		require.NoError(t, err)
		if r := report.Training[0]; r.Chosen != 3 || r.Votes != c.votes || r.Unequal > 0 || !strings.Contains(r.Text(), "hospitals' votes") {
			t.Errorf("%s, %s: %s", c.scheme, c.fault, r.Text())
		}
	}
}
