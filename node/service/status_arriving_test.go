package service

import (
	"testing"

	"consilium/node/proposal"
)

// TestArriving: only a hospital that takes part waits for results, and only until it has them.
func TestArriving(t *testing.T) {
	for _, c := range []struct {
		state   proposal.State
		mine    string
		results string
		want    bool
	}{
		{proposal.Finished, "yes", "", true}, {proposal.Finished, "yes", "results/trial", false}, {proposal.Finished, "no", "", false},
		{proposal.Over, "yes", "", false}, {proposal.Asked, "yes", "", false},
	} {
		if got := (Listed{State: c.state, Mine: c.mine, Results: c.results}).Arriving(); got != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}
