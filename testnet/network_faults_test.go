package testnet

import (
	"errors"
	"testing"

	"consilium/protocol"
	"consilium/testnet/rig"
)

// TestLateFaultEndsInTime: a fault can begin when the others have finished its round and wait at the gate of the next, in which
// this hospital is due back. It comes back at once then, and the others do not open the gate without it.
func TestLateFaultEndsInTime(t *testing.T) {
	s, err := prepare(DemoOptions{Faults: []string{"kill:east@1:open+1"}, Rounds: 3})
	if err != nil {
		t.Fatal(err)
	}
	n := newNetwork(s, Options{Tell: quiet})
	east := n.hospitals[3]
	n.latestRound = 2
	if err := east.beforePhase(t.Context(), 1, protocol.Open); !errors.Is(err, rig.ErrCrash) {
		t.Fatalf("the hospital goes on: %v", err)
	}
	if east.isAbsent() || n.allAtGate(2) {
		t.Error("the others begin round 2 without a hospital that is due back")
	}
}
