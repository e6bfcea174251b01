package protocoltest_test

import (
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
	"consilium/protocol/scheme"
)

// The network is split into halves for 90 seconds, in any phase. Neither half completes a sum, and all hospitals have the same
// one within 30 seconds after it.
func TestAPartitionInHalvesHeals(t *testing.T) {
	long.SkipIfShort(t)

	takes := long.Some(t, 3)
	names := []string{"north", "south", "east", "west"}
	for _, name := range []string{protocol.SchemeShamir, protocol.SchemeMasked, protocol.SchemePaillier} {
		phases, err := scheme.Phases(name)
		require.NoError(t, err)
		for i, phase := range phases {
			if !takes() {
				continue
			}
			f, err := protocoltest.ParseFault("partition:north,east@1:"+phase.String()+"+90s", names)
			require.NoError(t, err)
			r, err := protocoltest.Run(protocoltest.Options{
				Thresholds: protocol.Thresholds{Parties: 4, Dropouts: 1},
				Scheme:     name,
				Values:     5,
				Rounds:     3,
				Hardship:   protocoltest.Hardship{Coarse: true},
				Seed:       uint64(i),
				Faults:     []protocoltest.Fault{f},
			})
			require.NoError(t, err)
			if !r.Completed || r.Split || r.Wrong || r.Virtual > 120_000 {
				t.Errorf("%s, %s: %+v", name, phase, r)
			}
		}
	}
}
