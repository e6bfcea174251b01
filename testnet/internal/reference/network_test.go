package reference

import (
	"testing"

	"gonum.org/v1/gonum/floats"

	"consilium/internal/test/require"
	"consilium/internal/testnet/cohort"
	"consilium/model/analysis"
)

func TestABaselineTakesTheStepsOfAFederation(t *testing.T) {
	c, err := cohort.FromTask(t.Context(), "synthetic", "", 4, 1)
	require.NoError(t, err)
	const call = `nnet(disease ~ age + chol + thalach, decay = 1, missing = "typical", simplify = TRUE, optimiser = "lbfgs", rounds = 4)`
	q, err := analysis.Ask(call, analysis.Context{Dictionary: c.Dictionary, Exact: true})
	require.NoError(t, err)
	network := analysis.Together{q}

	joint := analysis.Known{}
	for joint != nil && network.Next(joint) > 0 {
		joint = TakeSum(network, joint, c.Tables...)
	}

	want := network.Answer(joint)[0].Network.Weights
	if got := network.Answer(Train(t.Context(), network, c.Tables...))[0].Network.Weights; !floats.EqualApprox(got, want, 0.01) {
		t.Errorf("the pooled baseline has the weights %v, want %v", got, want)
	}
}
