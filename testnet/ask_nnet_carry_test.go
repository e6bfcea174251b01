package testnet

import (
	"fmt"
	"math"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// A run fails unless every sum is that of the training in the clear, and all hospitals end in its state.
func TestCarriedGradientsSurviveAKillInEveryPhase(t *testing.T) {
	long.SkipIfShort(t)

	takes := long.Some(t, 12)
	for _, name := range []string{protocol.SchemeShamir, protocol.SchemeMasked, protocol.SchemePaillier} {
		phases, err := scheme.Phases(name)
		require.NoError(t, err)

		for _, phase := range phases {
			if !takes() || name == protocol.SchemePaillier && !long.Run() {
				continue
			}
			t.Run(fmt.Sprint(name, "/", phase), func(t *testing.T) {
				runChecked(t, fmt.Sprintf(`hospitals = 4
faults = ["kill:east@4:%v+2"]
[study]
scheme = %q
carry = true
[study.analysis]
net = "nnet(sex ~ age, hidden = 1, rounds = 6, test = 0)"
`, phase, name))
			})
		}
	}
}

func TestTheExactSweepOfTheManual(t *testing.T) {
	long.SkipUnlessLong(t)

	dir := t.TempDir()
	sweepInto(t, dir, "../examples/dropouts/sweep.toml")

	const seeds = 10
	means := map[float64]float64{}
	rates := column(t, dir, "runs.csv", "away")
	for i, loss := range column(t, dir, "runs.csv", "loss") {
		means[rates[i]] += loss / seeds
	}
	if !(math.Abs(means[0]-0.377) <= 0.005 && math.Abs(means[0.3]-means[0]) <= 0.03) {
		t.Errorf("the losses by rate are %v, want 0.377 with nobody away, and at most 0.03 more at 0.3", means)
	}
}
