//go:build long

package driver

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"consilium/internal/core/liveness"
	"consilium/internal/test/churn"
	"consilium/internal/test/long"
	"consilium/protocol"
)

// play runs the schedule, and returns the exception under which it stands still, if it does.
func (c *churning) play() (exception liveness.Exception) {
	began := time.Now()
	for _, e := range c.schedule.Events {
		<-time.After(e.At - time.Since(began))
		c.apply(e.Hospital, e.Kind)
	}

	staying := c.schedule.Staying
	if c.advances(staying, 10*time.Minute) {
		return liveness.None
	}
	c.locked(func() {
		exception = c.oracle.Excuse(staying)
		namesOne := func(p protocol.Party) bool { return c.statuses[p-1].Indispensable != protocol.Set{} }
		if exception == liveness.None || !slices.ContainsFunc(staying.Parties(), namesOne) {
			c.t.Errorf("%v stand still under the exception %q\n%v\n%+v", staying, exception, c.schedule.Events, c.statuses)
		}
	})
	return exception
}

// Nodes do not replay from a seed, so this search runs only by hand. progress_test.go has fixed cases.
func TestAQuorumOfNodesAdvances(t *testing.T) {
	schemes := []string{protocol.SchemeShamir, protocol.SchemeMasked, protocol.SchemePaillier}
	counts := map[liveness.Exception]int{}
	for seed := range long.Seeds(t, 16, 200) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			withChurn(t, churn.Draw(seed, 20*time.Second), schemes[seed%3], func(c *churning) { counts[c.play()]++ })
		})
	}
	t.Logf("schedules by exception: %#v", counts)
}
