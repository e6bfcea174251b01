package testnet

import (
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

// The test lists kinds of faults that need a separate process.
func TestVirtualFaults(t *testing.T) {
	long.SkipIfShort(t)

	manifest := `
hospitals = 5
tolerate_dropouts = 2
faults = [
  "slow:north@1:commit+1", "lossy:south@1:commit+2", "corrupt:east@2:deal+1", "duplicate:west@2:describe+1",
  "disk-full:river@3:agree+1", "disconnect:north@4:attest+1", "pause:south@4:deal+1", "kill:east@5:combine+1", "kill:west@6:open",
]
[study]
task = "synthetic"
rounds = 6
test_fraction = 0
[links]
latency = "30ms"
bandwidth = "20mbit"
loss = 0.01
`
	r, err := Run(t.Context(), write(t, manifest, nil), Virtual, silent())
	require.NoError(t, err)
	passed(t, r)
	if len(r.Recoveries) != 4 || r.VirtualSeconds == nil || *r.VirtualSeconds < 1 {
		t.Errorf("recoveries %+v in %v virtual seconds", r.Recoveries, r.VirtualSeconds)
	}
}

// The links are as in the manifest. With four times the latency, or a narrow line, a round takes longer.
func TestVirtualLinks(t *testing.T) {
	long.SkipIfShort(t)

	took := map[string]float64{}
	some := long.Some(t, 2)
	for _, links := range []string{"latency = \"50ms\"", "latency = \"200ms\"", "latency = \"50ms\"\nbandwidth = \"256kbit\""} {
		if len(took) > 0 && !some() { // one of the two that are slower
			continue
		}
		r, err := Run(t.Context(), write(t, study4+untested+"[links]\n"+links+"\n", nil), Virtual, silent())
		require.NoError(t, err)
		took[links] = r.Rounds[1].Seconds
	}
	near := took["latency = \"50ms\""]
	far := took["latency = \"200ms\""]
	narrow := took["latency = \"50ms\"\nbandwidth = \"256kbit\""]
	if far > 0 && far < 2.5*near || narrow > 0 && narrow < 1.5*near {
		t.Errorf("a round took %.2f s near, %.2f s far, %.2f s over a narrow line", near, far, narrow)
	}
}

// A hospital that misses the last round returns when the others have finished. Over these links it needs seconds to fetch the result.
func TestFinishedHospitalsStayForOneThatReturnsSlowly(t *testing.T) {
	long.SkipIfShort(t)

	manifest := `
hospitals = 4
faults = ["kill:east@1:deal+1"]
[study]
task = "synthetic"
rounds = 1
test_fraction = 0
[links]
latency = "900ms"
`
	r, err := Run(t.Context(), write(t, manifest, nil), Virtual, silent())
	require.NoError(t, err)
	passed(t, r)
	if len(r.Recoveries) != 1 || r.Recoveries[0].Seconds < 1.8 {
		t.Errorf("recoveries %+v, want one that takes at least a round trip", r.Recoveries)
	}
}
