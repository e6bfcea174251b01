package modelcmd

import (
	"testing"
	"time"

	"consilium/node/service"
	"consilium/node/study/proposal"
)

func TestOnlyANodeThatHasJustResumedIsAwaited(t *testing.T) {
	now := time.Unix(1000, 0)
	for name, c := range map[string]struct {
		service.Listed
		want bool
	}{
		"not begun again":      {service.Listed{State: proposal.Running}, true},
		"just resumed":         {service.Listed{State: proposal.Running, Started: now.Add(-time.Second)}, true},
		"fetching the result":  {service.Listed{State: proposal.Finished}, true},
		"in step":              {service.Listed{State: proposal.Running, Started: now, Included: []string{"bern"}}, false},
		"alone for long":       {service.Listed{State: proposal.Running, Started: now.Add(-time.Hour)}, false},
		"unable to take part":  {service.Listed{State: proposal.Running, Troubled: true}, false},
		"with the full result": {service.Listed{State: proposal.Finished, Results: "results/net"}, false},
	} {
		c.Mine = "yes"
		if isCatchingUp(&c.Listed, now) != c.want {
			t.Errorf("%s: want %v", name, c.want)
		}
	}
}
