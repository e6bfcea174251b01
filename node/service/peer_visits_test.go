package service

import (
	"testing"
	"time"

	"consilium/protocol"
)

func TestAReconnectedHospitalIsNotInformedAtOnce(t *testing.T) {
	var v visits
	now := time.Unix(1e9, 0)
	for i, step := range []struct {
		after     time.Duration
		reachable int
		want      bool
	}{{0, 3, false}, {time.Minute, 3, true}, {time.Minute, 1, false}, {48 * time.Hour, 3, false}, {exchangeTimeout, 3, true}} {
		now = now.Add(step.after)
		v.observe(protocol.AllOf(step.reachable), 3, now)
		if got := v.isInformed(); got != step.want {
			t.Errorf("step %d: informed: %v, want %v", i, got, step.want)
		}
	}
}
