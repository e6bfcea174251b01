package protocoltest

import (
	"consilium/protocol"
	"consilium/protocol/pacing"
)

// This file has three things through which a caller configures and observes a run: its updates, its links, and its notes.

// Work supplies the updates of the rounds from 0 on, in place of random values.
type Work interface {
	// Last returns the last round of a run without retries. It replaces Options.Rounds.
	Last() uint64
	// Over reports whether the study ends before this round, which a hospital has reached. That may be before Last.
	Over(round uint64) bool
	// Shape returns the number of values in a round's updates, and the largest |value|.
	Shape(round uint64) (values int, limit int64)
	// Update returns the update of one hospital, in a round that some hospital has begun.
	Update(p protocol.Party, round uint64) (protocol.Vector, error)
}

// over reports whether the study ends before a round. Each earlier round without a result has been retried under a new number, so the
// run lasts one round longer for it.
func (s *sim) over(round uint64, state protocol.Hash) bool {
	return round > uint64(s.opt.Rounds)+s.unopened[state] || s.opt.Work != nil && s.opt.Work.Over(round)
}

// pacedStep returns the kind of sum that a round attempts.
func (s *sim) pacedStep(round uint64) pacing.Step {
	if steps, ok := s.opt.Work.(pacing.Steps); ok {
		return steps.PacedStep(round)
	}
	return pacing.Step{RaisesMinimum: s.opt.impatient}
}

func (s *sim) shape(round uint64) (values int, limit int64) {
	if s.opt.Work != nil {
		return s.opt.Work.Shape(round)
	}
	return s.opt.Values, s.opt.Limit()
}

// Links describe the connections between any two hospitals.
type Links struct {
	Latency int64   // milliseconds, one way
	Bits    int64   // per second, of each hospital's uplink; above 0
	Loss    float64 // share of messages
	// Between, if set, replaces Latency and Loss.
	Between func(a, b protocol.Party) (latency int64, loss float64)
}

func (l *Links) between(a, b *hospital) (latency int64, loss float64) {
	if l.Between != nil {
		return l.Between(a.party, b.party)
	}
	return l.Latency, l.Loss
}

// Note is an event of a run, for Options.Watch.
type Note struct {
	At       int64 // milliseconds of virtual time
	Hospital protocol.Party
	Round    uint64
	What     string
	Status   protocol.Status   // with Stepped
	Outcome  *protocol.Outcome // with Summed and Ended
	Fault    *Fault            // with Struck and Recovered
	Early    bool              // with Recovered: the fault was cut short, because the study had ended or could not go on
	Sent     int64             // bytes that the hospital has sent so far, as in Result.Sent
}

// Values of Note.What.
const (
	Arrived   = "arrived"   // a hospital has come to the gate of a round
	Began     = "began"     // a hospital begins a round, or resumes it
	Stepped   = "stepped"   // it has processed an event of the round
	Summed    = "summed"    // it holds the sum
	Ended     = "ended"     // the study has ended early
	Struck    = "struck"    // a fault was injected
	Recovered = "recovered" // the fault has ended
	Completed = "completed" // it has finished the last round
)

// note passes a note to Watch.
func (h *hospital) note(n Note) {
	if h.sim.opt.Watch == nil || n.What == Stepped && h.session.Round() == nil {
		return
	}
	n.At = h.sim.now
	n.Hospital = h.party
	n.Round = h.disk.round
	n.Sent = h.sim.res.Sent[h.party-1]
	if n.What == Stepped {
		n.Status = h.session.Round().Status()
	}
	h.sim.opt.Watch(n)
}
