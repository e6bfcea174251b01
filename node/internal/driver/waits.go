package driver

import (
	"time"

	"consilium/protocol"
)

// waitTimer measures how long a round waits for each hospital. Its zero value is ready.
type waitTimer struct {
	waited  map[protocol.Party]time.Duration
	awaited protocol.Set
	since   time.Time // when awaited last changed
}

// await charges the time since the last change to the hospitals that were awaited, and goes on with these.
func (s *waitTimer) await(set protocol.Set, now time.Time) {
	if set == s.awaited {
		return
	}

	if s.waited == nil {
		s.waited = map[protocol.Party]time.Duration{}
	}
	for _, party := range s.awaited.Parties() {
		s.waited[party] += now.Sub(s.since)
	}
	s.awaited = set
	s.since = now
}

// holdingUp returns the hospitals that delay a round. There are none while this hospital is itself behind, or waits for most of the
// others: that is the ordinary latency of a phase, or the fault of its own line.
func (n *Node) holdingUp(status protocol.Status) protocol.Set {
	awaited := protocol.NewSet(status.Waiting...)
	if !n.trained || awaited.Has(n.hospital.Self) {
		return protocol.Set{}
	}

	// A round waits for a hospital that it takes for absent only if those present are too few.
	expected := n.hospital.Parties()
	if present := awaited.Minus(n.notAwaited); present.Len() >= status.Needed {
		awaited = present
		expected -= n.notAwaited.Len()
	}
	if 2*awaited.Len() > expected {
		return protocol.Set{}
	}
	return awaited
}
