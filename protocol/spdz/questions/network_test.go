package questions_test

import (
	"math"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/model/table"
	"consilium/protocol/protocoltest/interactivetest"
)

// TestNetworksOnShares checks that a network that is trained on shares predicts as the one from summed gradients does, beside a
// helper and a regression, and that no round in between is revealed.
func TestNetworksOnShares(t *testing.T) {
	long.SkipIfShort(t)

	d, hospitals := smallWard(t, 50)
	closed := analysis.Context{Dictionary: d, Coefficients: true, Closed: true}

	for _, c := range []struct {
		text      string
		tolerance float64 // root mean square difference of the predictions
	}{
		{"nnet(died ~ age + sex, rounds = 10, rate = 1, decay = 5)", 0.04},
		{"nnet(bmi ~ age + hba1c, rounds = 5, rate = 0.5)", 0.01},
		{"nnet(readmitted ~ age, hidden = 1, rounds = 20, rate = 1)", 0.05},
	} {
		all := ask(t, closed, c.text, "lm(days ~ visits)") // which shares no variable, so that their patients may differ
		results, report := helped(all, hospitals, table.Empty(d))
		require.NoError(t, report.Err())
		answers := all.Answer(results[1].Known)
		if answers[0].Refused != "" || answers[1].Refused != "" || !all.SharesRecords() {
			t.Fatalf("%s: %+v", c.text, answers)
		}
		if points := len(all.Trainings(results[1].Known)[0].Curve); points > 2 {
			t.Errorf("%s: %d rounds were revealed", c.text, points)
		}

		want := bySums(t, analysis.Context{Dictionary: d}, hospitals, c.text).Model.Predict(hospitals[0])
		var squares, patients float64
		for i, got := range answers[0].Model.Predict(hospitals[0]) {
			if !math.IsNaN(got) {
				squares += (got - want[i]) * (got - want[i])
				patients++
			}
		}
		t.Logf("%s: predictions differ by %.4f; %v bytes", c.text, math.Sqrt(squares/patients), report.Sent[2])
		if !(math.Sqrt(squares/patients) < c.tolerance) {
			t.Errorf("%s: predictions differ by more than %v", c.text, c.tolerance)
		}
	}
}

// TestATooLargeNetworkIsRefusedAlone checks that the next question is still answered.
func TestATooLargeNetworkIsRefusedAlone(t *testing.T) {
	d, hospitals := tables(t, "ward")
	all := ask(t, analysis.Context{Dictionary: d, Coefficients: true, Closed: true}, "nnet(died ~ age, hidden = 30, rounds = 10000)",
		"lm(bmi ~ age)")

	results, report := run(all, hospitals, interactivetest.Options{Seed: 1})
	require.NoError(t, report.Err())
	if answers := all.Answer(results[0].Known); !strings.Contains(answers[0].Refused, "too large") || answers[1].Refused != "" {
		t.Errorf("refusals: %q, %q", answers[0].Refused, answers[1].Refused)
	}
}
