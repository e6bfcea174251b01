//go:build long

package driver

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"consilium/internal/test/churn"
	"consilium/internal/test/long"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
)

// play runs the schedule, and returns the exception under which it stands still, if it does.
func (c *churning) play() (exception protocoltest.Exception) {
	began := time.Now()
	for _, e := range c.schedule.Events {
		<-time.After(e.At - time.Since(began))
		c.apply(e.Hospital, e.Kind)
	}

	staying := c.schedule.Staying
	if c.advances(staying, 10*time.Minute) {
		return protocoltest.NoException
	}

	exception = c.excuse(staying)
	var named protocol.Set
	c.locked(func() {
		for _, p := range staying.Parties() {
			named = named.Or(c.statuses[p-1].Indispensable)
		}
		if exception == protocoltest.NoException || named.Len() == 0 {
			c.t.Errorf("%v stand still under the exception %q\n%v\n%+v", staying, exception, c.schedule.Events, c.statuses)
		}
	})

	// One return must end the wait, unless the shares of a particular holder are still missing.
	if absent := named.Minus(staying).Parties(); len(absent) > 0 {
		staying.Add(absent[0])
		c.apply(absent[0], churn.Return)
		if !c.advances(staying, 10*time.Minute) && c.excuse(staying) != protocoltest.HolderLeft {
			c.locked(func() {
				c.t.Errorf("the return of %d has not helped\n%v\n%+v", absent[0], c.schedule.Events, c.statuses)
			})
		}
	}
	return exception
}

// excuse asks the oracle about a standstill of these hospitals.
func (c *churning) excuse(online protocol.Set) (exception protocoltest.Exception) {
	for _, p := range online.Parties() {
		n := c.nodes[p-1]
		reply := make(chan []protocol.Message, 1)
		if sendOrDone(n.life, n.requests, request{p, protocol.Query{Round: n.Progress().Round}, reply}) {
			held := <-reply
			c.locked(func() { c.oracle.RecordHeld(held) })
		}
	}
	c.locked(func() { exception = c.oracle.Excuse(online) })
	return exception
}

// Nodes do not replay from a seed, so this search runs only by hand. progress_test.go has fixed cases.
func TestAQuorumOfNodesAdvances(t *testing.T) {
	schemes := []string{protocol.SchemeShamir, protocol.SchemeMasked, protocol.SchemePaillier}
	counts := map[string]int{}
	for seed := range long.Search(t, 16) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			withChurn(t, churn.Draw(seed, 20*time.Second), schemes[seed%3], func(c *churning) {
				counts["n = "+c.schedule.Federation()+": "+cmp.Or(string(c.play()), "advanced")]++
			})
		})
	}
	for _, key := range slices.Sorted(maps.Keys(counts)) {
		t.Logf("%s: %d", key, counts[key])
	}
}
