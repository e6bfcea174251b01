package testnet

import (
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/curve"
)

func TestADemoSaysWhichNetworkWasNotJudged(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	const network = "nnet(disease ~ age + chol + thalach, rounds = 2, rate = 1"
	r, err := askNodes(t, asking(t, "synthetic", network+")", network+", test = 0)"), Options{})
	require.NoError(t, err)

	text := r.Text(false)
	second := strings.LastIndex(text, "Question 2\n") // the title of its training
	if strings.Count(text, curve.NotCompared) != 1 || second < 0 || !strings.Contains(text[second:], curve.NotCompared) {
		t.Errorf("want %q for the second question alone, in\n%s", curve.NotCompared, text)
	}
}
