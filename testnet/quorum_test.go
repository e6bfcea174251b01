package testnet

import (
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

func TestAManifestHasTheSafeQuorumUnasked(t *testing.T) {
	long.SkipIfShort(t)

	const manifest = `
hospitals = 5
faults = ["kill:west@1:deal"]
[study]
task = "synthetic"
rounds = 2
test_fraction = 0
`
	r, err := Run(t.Context(), write(t, manifest, nil), Virtual, silent())
	require.NoError(t, err)
	passed(t, r)
	if r.Dropouts != 1 {
		t.Errorf("five hospitals with the safe quorum tolerate %d dropouts", r.Dropouts)
	}
}

func TestASimulationHasAMajorityOnlyIfItAsks(t *testing.T) {
	for head, want := range map[string]int{"": 1, "# One run of a sweep by release 0.17.0. \n": 1, "tolerate_dropouts = 2\n": 2} {
		r, err := Run(t.Context(), write(t, head+"hospitals = 5\n[study]\ntask = 'synthetic'\nrounds = 1\n", nil), Sim, silent())
		require.NoError(t, err)
		if r.Dropouts != want {
			t.Errorf("after %q, five hospitals tolerate %d dropouts, want %d", head, r.Dropouts, want)
		}
	}
}
