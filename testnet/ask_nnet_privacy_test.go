package testnet

import (
	"log/slog"
	"strings"
	"testing"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/protocol"
	"consilium/testnet/cohort"
)

// TestAPrivateNetworkTrainsUnderEveryScheme: each revealed sum is that of the hospitals' samples and noise, which follow from their keys,
// also after a crash within a round.
func TestAPrivateNetworkTrainsUnderEveryScheme(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	takes := long.Some(t, 3)
	for _, scheme := range []string{protocol.SchemeShamir, protocol.SchemeMasked, protocol.SchemePaillier} {
		if !takes() {
			continue
		}
		c, err := cohort.FromTask(t.Context(), "synthetic", "", 4, 1)
		require.NoError(t, err)
		q, err := analysis.Ask("nnet(sex ~ age, rounds = 4)", analysis.Context{Dictionary: c.Dictionary, Private: true})
		require.NoError(t, err)

		ctx, cancel := await.Context(t)
		defer cancel()
		faults := []string{"kill:south@1:attest+1", "kill:north@3:commit"}
		ask := AskOptions{Cohort: c, Questions: analysis.Together{q}, Scheme: scheme, Epsilon: 8, Faults: faults}
		r, err := Ask(ctx, ask, Options{Logger: slog.New(slog.DiscardHandler), Tell: quiet})
		require.NoError(t, err)

		a := r.Answers[0]
		if r.AggregateError != 0 || !r.Noise || a.Model == nil || !strings.Contains(a.Note, "with privacy, and accuracy") {
			t.Errorf("%s: the sums are off by %d. %s%s", scheme, r.AggregateError, a.Refused, a.Note)
		}
		if absences := r.Training[0].Absences; len(absences) == 0 || absences[len(absences)-1].To != 4 {
			t.Errorf("%s: %+v", scheme, absences)
		}
	}
}
