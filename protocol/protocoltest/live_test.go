package protocoltest

import (
	"testing"

	"consilium/internal/test/long"
)

// For a minute, messages take up to five times as long as the deadlines allow, and the most important ones take longest. A round
// whose hospitals were too late for each other ends without a result, and is retried. When the network has recovered all rounds
// complete, whatever a liar does.
func TestLiveWhenTheNetworkIs(t *testing.T) {
	unopened := 0
	thinned := long.Thin(t, 5)
	forSome(t, 8, 1, func(t *testing.T, v variant, seed uint64) {
		takes := long.Some(t, 41)
		for _, kind := range []string{"", Equivocate, WrongShare, WrongOpen, FalseUpdate} {
			for _, phase := range v.against(1, 0, seed).phases() {
				opt := v.against(1, 0, seed)
				opt.Adaptive = true
				opt.Spite = 5000
				if kind != "" {
					opt.Faults = []Fault{lieOf(kind, 1+int(seed)%opt.Thresholds.Parties, phase)}
				}
				if v.name != "packed" && v.means(kind, phase) && takes() && thinned() {
					unopened += mustStand(t, opt).Unopened
				}
			}
		}
	})
	if long.Run() && unopened == 0 {
		t.Error("no round was aborted: the test shows nothing")
	}
	t.Logf("%d rounds were aborted", unopened)
}
