package testnet

import (
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

func TestAManifestAsksForTheSafeQuorum(t *testing.T) {
	long.SkipIfShort(t)

	const manifest = `
hospitals = 5
faults = ["kill:west@1:deal"]
[study]
task = "synthetic"
rounds = 2
test_fraction = 0
quorum = "safe"
`
	r, err := Run(t.Context(), write(t, manifest, nil), Virtual, silent())
	require.NoError(t, err)
	passed(t, r)
	if r.Dropouts != 1 {
		t.Errorf("five hospitals with the safe quorum tolerate %d dropouts", r.Dropouts)
	}
}
