package reference

import (
	"slices"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/testnet/cohort"
)

func TestABaselineTakesTheStepsOfAFederation(t *testing.T) {
	c, err := cohort.FromTask(t.Context(), "synthetic", "", 4, 1)
	require.NoError(t, err)

	// With local steps, a hospital's share of the penalty depends on the count of all rows.
	for _, options := range []string{`missing = "typical", simplify = TRUE, optimiser = "carried-lbfgs"`, "local_steps = 3"} {
		call := "nnet(disease ~ age + chol + thalach, decay = 50, rounds = 4, " + options + ")"
		q, err := analysis.Ask(call, analysis.Context{Dictionary: c.Dictionary})
		require.NoError(t, err)
		network := analysis.Together{q}

		joint := analysis.Known{}
		for joint != nil && network.Next(joint) > 0 {
			joint = TakeSum(network, joint, c.Tables...)
		}
		want := network.Answer(joint)[0].Network.Weights

		baseline := network.Baseline()
		if got := baseline.Answer(Train(t.Context(), baseline, c.Tables...))[0].Network.Weights; !slices.Equal(got, want) {
			t.Errorf("with %s the pooled baseline has the weights %v, want %v", options, got, want)
		}
	}
}

func TestARehearsalAndANodeTrainAHospitalAloneAlike(t *testing.T) {
	c, err := cohort.FromTask(t.Context(), "synthetic", "", 4, 1)
	require.NoError(t, err)
	const tooLarge = `nnet(disease ~ ., hidden = 16, decay = 1, missing = "typical", simplify = TRUE, optimiser = "carried-lbfgs")`
	q, err := analysis.Ask(tooLarge, analysis.Context{Dictionary: c.Dictionary})
	require.NoError(t, err)
	baseline := analysis.Together{q}.Baseline()

	for i, rows := range c.Tables {
		scored, _ := analysis.Together{q}.ScoreAlone(t.Context(), rows)
		want := scored.Metrics["accuracy"]
		if got, ok := baseline.Right(baseline.TrainAlone(t.Context(), rows), rows); !ok || got != want {
			t.Errorf("hospital %d alone has the accuracy %v in a rehearsal, and %v at its node", i+1, got, want)
		}
	}
}
