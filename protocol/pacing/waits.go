package pacing

import (
	"time"

	"consilium/protocol"
)

// waitTimer measures how long a round waits for each hospital. Its zero value is ready.
type waitTimer struct {
	waited  map[protocol.Party]time.Duration
	awaited protocol.Set
	since   time.Duration // when awaited last changed
}

// await charges the time since the last change to the hospitals that were awaited, and goes on with these.
func (s *waitTimer) await(set protocol.Set, now time.Duration) {
	if set == s.awaited {
		return
	}

	if s.waited == nil {
		s.waited = map[protocol.Party]time.Duration{}
	}
	for _, party := range s.awaited.Parties() {
		s.waited[party] += now - s.since
	}
	s.awaited = set
	s.since = now
}

// Await times the wait that a status shows. The driver calls it whenever the status may have changed, and before End. trained reports
// whether the hospital has supplied its own update.
func (p *Pacer) Await(status protocol.Status, trained bool, now time.Duration) {
	p.waits.await(p.holdingUp(status, trained), now)
}

// Waited returns how long the round has waited for each hospital, not counting a wait that still lasts.
func (p *Pacer) Waited() map[protocol.Party]time.Duration { return p.waits.waited }

// holdingUp returns the hospitals that delay a round. There are none while this hospital is itself behind, or waits for most of the
// others: that is the ordinary latency of a phase, or the fault of its own line.
func (p *Pacer) holdingUp(status protocol.Status, trained bool) protocol.Set {
	awaited := protocol.NewSet(status.Waiting...)
	if !trained || awaited.Has(p.self) {
		return protocol.Set{}
	}

	// A round waits for a hospital that it takes for absent only if those present are too few.
	expected := len(p.others) + 1
	if present := awaited.Minus(p.notAwaited); present.Len() >= status.Needed {
		awaited = present
		expected -= p.notAwaited.Len()
	}
	if 2*awaited.Len() > expected {
		return protocol.Set{}
	}
	return awaited
}
