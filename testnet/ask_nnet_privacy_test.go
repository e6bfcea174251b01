package testnet

import (
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/protocol"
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
		m := asking(t, "synthetic", "nnet(sex ~ age, rounds = 4)")
		m.Study.Scheme = scheme
		m.Study.Privacy = privacyOf(8)
		m.Faults = []string{"kill:south@1:attest+1", "kill:north@3:commit"}
		r, err := askNodes(t, m, Options{})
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
