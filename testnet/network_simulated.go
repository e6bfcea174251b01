package testnet

import (
	"context"
	"fmt"
	"time"

	"consilium/model"
	"consilium/node"
	"consilium/node/rounds"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
	"consilium/testnet/sim"
)

// simulate is mode sim. It runs only the protocol's state machine for each hospital, in the simulator of package protocoltest, without
// nodes or connections. Equal seeds give equal runs, bit for bit. As in every mode, the study's trainer makes the updates from the
// hospitals' rows.
func (n *network) simulate(ctx context.Context) error {
	s := n.scenario
	work := sim.NewTraining(s.program, s.workload.lastRound(), func(state model.State, p protocol.Party) (protocol.Vector, error) {
		return s.plain().SumAt(state, []protocol.Party{p})
	})
	opt := protocoltest.Options{
		Thresholds: s.t,
		Scheme:     s.study.Scheme,
		Hybrid:     s.study.Hybrid,
		Packing:    int(s.study.Packing),
		Faults:     s.faults,
		Seed:       s.study.Seed,
		Work:       work,
		Gate:       true,
		Stall:      s.study.Deadlines.Stall,
	}
	if s.key != nil {
		opt.Key = s.key.Of
	}
	if s.study.Scheme == protocol.SchemeMasked {
		opt.Sliced = func(values int, limit int64) bool {
			sliced, _ := s.study.Slices(s.t, uint64(values), uint64(limit))
			return sliced
		}
	}
	if err := s.defaultLinks(); err != nil {
		return err
	}
	opt.Links = s.simulatedLinks()

	// setting up took real time: equal seeds have equal timelines
	start := n.timeline[0].Time
	at := int64(0)
	n.now = func() time.Time { return start.Add(time.Duration(at) * time.Millisecond) }
	var failed error
	var nextCheck int64
	opt.Evidence = func(e protocol.Evidence) { n.recordEvidence(e.Liar, nil) }
	opt.Watch = func(note protocoltest.Note) {
		at = note.At
		if failed == nil {
			failed = n.handleSimNote(work, note)
		}

		// The quorum is checked as often as that of real nodes. While all hospitals are down, only faults make notes.
		if at >= nextCheck || note.Fault != nil {
			nextCheck = at + checkEvery.Milliseconds()
			n.trackPause()
		}
	}
	opt.Stop = func() error {
		if failed != nil {
			return failed
		}
		return ctx.Err()
	}

	res, err := protocoltest.Run(opt)
	switch {
	case err != nil:
		return err
	case failed != nil: // with the last event
		return failed
	case res.Wrong || res.Split || res.Hung || res.Slandered || res.Unproved:
		return fmt.Errorf("the simulator found a broken invariant: wrong %v, split %v, hung %v, named %v", res.Wrong, res.Split,
			res.Hung, res.Named)
	case !res.Completed && n.ended() == nil:
		phase, _ := n.quorumLacking()
		return n.quorumError(phase)
	}
	return n.checkAnyFinished()
}

// simulatedLinks returns the links of the scenario.
func (s *scenario) simulatedLinks() *protocoltest.Links {
	return &protocoltest.Links{
		Bits: s.links.Bits,
		Between: func(a, b protocol.Party) (int64, float64) {
			latency, loss := s.links.Between(a, b)
			return latency.Milliseconds(), loss
		},
	}
}

// handleSimNote translates an event of the simulator into the calls that a real node's hooks would make, so that all modes share one
// record and one verifier.
func (n *network) handleSimNote(work *sim.Training, note protocoltest.Note) error {
	h := n.hospitals[note.Hospital]
	h.pastTraffic.GossipBytes = note.Sent // the simulator has no streams
	switch note.What {
	case protocoltest.Arrived:
		n.mu.Lock()
		defer n.mu.Unlock()
		if !work.PacedStep(note.Round).Unnumbered {
			n.numbering.NoteTraining(note.Round)
		}
		h.round = note.Round
		n.latestRound = max(n.latestRound, note.Round)
		h.recordRecovery(note.Round)
	case protocoltest.Began:
		n.simBegan(h, note.Round)
	case protocoltest.Stepped:
		h.recordProgress(rounds.Progress{
			Round:  note.Round,
			Step:   work.StepName(note.Round),
			Phase:  note.Status.Phase,
			Status: note.Status,
		})
	case protocoltest.Summed:
		o := note.Outcome
		next, err := work.Apply(note.Round, *o)
		if err != nil {
			return node.Unusable(note.Round, n.names(o.Included), err)
		}
		if h.state, err = next.MarshalBinary(); err != nil {
			return err
		}
		h.recordProgress(rounds.Progress{
			Round: note.Round,
			Step:  work.StepName(note.Round),
			Phase: protocol.Done,
			Finished: &rounds.RoundReport{
				Round:    note.Round,
				Step:     work.StepName(note.Round),
				Included: o.Included,
				Sum:      o.Sum,
				Set:      o.Set,
				Unopened: o.Unopened,
			},
		})
	case protocoltest.Ended:
		o := note.Outcome
		end := &node.AbortedError{
			Round:       note.Round,
			Why:         o.Aborted + o.Spoiled,
			Included:    n.names(o.Included),
			FalseUpdate: o.Spoiled != "",
		}
		h.recordProgress(rounds.Progress{Round: note.Round, Phase: protocol.Done, Ended: end})
	case protocoltest.Completed:
		h.recordProgress(rounds.Progress{Round: note.Round, Phase: protocol.Done, Complete: true})
	case protocoltest.Struck:
		n.mu.Lock()
		defer n.mu.Unlock()
		round := note.Round
		if h.isAbsent() { // it is still in the round in which it left
			round = n.latestRound
		}
		h.injectFault(note.Fault, round)
	case protocoltest.Recovered:
		n.mu.Lock()
		defer n.mu.Unlock()
		if same := n.ongoing(func(f *protocoltest.Fault) bool { return *f == *note.Fault }); same != nil {
			n.endFault(same[0], note.Early)
		}
	}
	return nil
}

// simBegan notes that a hospital begins a round, or resumes it.
func (n *network) simBegan(h *hospital, round uint64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	h.at = nowhere
	if r := n.round(round); !r.opened {
		r.opened = true
		n.emit(Event{Round: round, What: Begin})
	}
}
