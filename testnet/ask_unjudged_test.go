package testnet

import (
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/curve"
	"consilium/protocol"
	"consilium/testnet/cohort"
)

func TestADemoSaysWhichNetworkWasNotJudged(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	c, err := cohort.FromTask(t.Context(), "synthetic", "", 4, 1)
	require.NoError(t, err)
	const network = "nnet(disease ~ age + chol + thalach, rounds = 2, rate = 1"
	r, err := askAll(t, c, protocol.SchemeShamir, nil, network+")", network+", test = 0)")
	require.NoError(t, err)

	text := r.Text(c.Dictionary)
	if strings.Count(text, curve.NotCompared) != 1 || !strings.Contains(text, "Question 2. "+curve.NotCompared) {
		t.Errorf("want %q for the second question alone, in\n%s", curve.NotCompared, text)
	}
}
