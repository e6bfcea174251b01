package protocoltest_test

import (
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
)

// No hospital forwards a late message earlier, so a view without its votes lasts until they arrive.
func TestWhatIsLateIsLateOnEveryWay(t *testing.T) {
	s := protocoltest.Schedule{
		Hospitals: 4,
		Simulation: protocoltest.Simulation{
			Seed:      1,
			Scheme:    protocol.SchemePaillier,
			Values:    3,
			Rounds:    1,
			Late:      1,
			LateBy:    8000,
			LatePhase: "agree",
		},
	}
	opt, err := s.Options()
	require.NoError(t, err)
	r, err := protocoltest.Run(opt)
	require.NoError(t, err)
	if !r.Completed || r.Virtual < 8000 || s.Strikes() != 1 {
		t.Errorf("over after %d ms, with %d strikes: %+v", r.Virtual, s.Strikes(), r)
	}
}

func TestABlackoutIsEverybodys(t *testing.T) {
	s := protocoltest.Schedule{
		Hospitals: 4,
		Simulation: protocoltest.Simulation{
			Seed:         1,
			Scheme:       protocol.SchemePaillier,
			Values:       3,
			Rounds:       1,
			RestartAfter: 50,
			PowerCuts:    []protocoltest.PowerCut{{Hospital: 3, Records: 30, Everyone: true}},
		},
	}
	opt, err := s.Options()
	require.NoError(t, err)
	var back protocol.Set
	opt.Log = func(_ int64, p protocol.Party, what string) {
		if strings.HasPrefix(what, "restarts") {
			back.Add(p)
		}
	}
	r, err := protocoltest.Run(opt)
	require.NoError(t, err)
	if !r.Completed || back != protocol.AllOf(4) {
		t.Errorf("%v restarted: %+v", back, r)
	}
}
