package protocoltest_test

import (
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
)

// Schedules that a federation tolerates break nothing.
func TestDrawnSchedulesBreakNothing(t *testing.T) {
	long.SkipIfShort(t)

	seeds := uint64(100)
	if long.Run() {
		seeds = 3_000
	}
	for seed := range seeds {
		s := protocoltest.Draw(seed)
		what, err := s.Broke(nil)
		require.NoError(t, err)
		if what != protocoltest.BrokeNothing {
			t.Errorf("seed %d: %s: %+v", seed, what, s)
		}
	}
}

// Each of these schedules once broke something. testnet explore found them.
func TestFoundSchedulesBreakNothing(t *testing.T) {
	for _, s := range []protocoltest.Schedule{
		// One hospital's clock is so fast that it votes before any hospital has attested anything.
		{Hospitals: 5, Dropouts: 2, Faults: []string{"clock-skew:4@1:commit+2", "disk-full:5@1:attest+1"},
			Simulation: protocoltest.Simulation{
				Seed:         1310,
				Scheme:       protocol.SchemeShamir,
				Values:       4,
				Packing:      1,
				Rounds:       1,
				RestartAfter: 64,
				PowerCuts:    []protocoltest.PowerCut{{Hospital: 3, Records: 23}},
			}},
		protocoltest.Draw(7_008_703), // half of them lacked a vote for a liar's proposal, and did not notice the lie
		protocoltest.Draw(1105),      // two lists overtook the commitment of a hospital that had reported its training
	} {
		what, err := s.Broke(nil)
		require.NoError(t, err)
		if what != protocoltest.BrokeNothing {
			t.Errorf("%s: %+v, want %v", what, s, protocoltest.BrokeNothing)
		}
	}
}
