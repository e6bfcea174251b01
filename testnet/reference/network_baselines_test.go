package reference

import (
	"context"
	"errors"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/testnet/cohort"
)

func TestBaselinesLearnFromTheirPatientsUntilTheyAreInterrupted(t *testing.T) {
	c, err := cohort.FromTask(t.Context(), "synthetic", "", 3, 1)
	require.NoError(t, err)
	interrupted, cancel := context.WithCancel(t.Context())
	cancel()

	for call, isPrivate := range map[string]bool{"nnet(disease ~ ., adaptive = TRUE, revision = 6)": true, "nnet(disease ~ ., rounds = 20)": false} {
		q, err := analysis.Ask(call, analysis.Context{Dictionary: c.Dictionary, Private: isPrivate})
		require.NoError(t, err)

		b, err := CompareNetwork(t.Context(), analysis.Together{q}, c.Tables)
		require.NoError(t, err)
		examples := 0
		for _, alone := range b.Alone {
			examples += alone.Examples
			if alone.Tested != b.Pooled.Tested || !(alone.Metrics["auc"] > 0.5) {
				t.Errorf("%s alone has %+v, want an AUC on the pooled model's %d patients", call, alone, b.Pooled.Tested)
			}
		}
		if holdsNobodyBack := examples == b.Pooled.Tested; examples != b.Pooled.Examples || holdsNobodyBack != isPrivate {
			t.Errorf("%s learns alone from %d patients in all, and pooled has %+v", call, examples, b.Pooled)
		}

		if b, err := CompareNetwork(interrupted, analysis.Together{q}, c.Tables); !errors.Is(err, context.Canceled) || b.Pooled.Tested > 0 {
			t.Errorf("%s has %+v and %v after an interruption, want no model", call, b.Pooled, err)
		}
	}
}
