package driver

import (
	"errors"
	"testing"
	"time"

	"consilium/node"
	"consilium/node/roster"
)

// "--serve makes it stay for good": also when every hospital is known to have
// finished.
func TestServingStays(t *testing.T) {
	for _, serve := range []bool{false, true} {
		n := &Node{
			cfg:      Config{Serve: serve, Linger: time.Hour},
			hospital: &node.Hospital{Self: 1, Roster: &roster.Roster{Members: make([]roster.Member, 1)}},
		}
		n.finished = true
		n.done = time.Now()
		n.reached = make([]uint64, 2)
		var err error
		for range farewellTicks + 1 {
			if err = n.linger(t.Context()); err != nil {
				break
			}
		}
		if left := errors.Is(err, errFinished); left == serve {
			t.Errorf("serve %v: %v", serve, err)
		}
	}
}
