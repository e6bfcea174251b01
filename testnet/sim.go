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
)

// simulate runs the hospitals as pure machines of package protocoltest. Equal seeds give equal runs, bit for bit. As in every
// mode, the study's trainer makes the updates from the hospitals' rows.
func (n *network) simulate(ctx context.Context) error {
	s := n.scenario
	work := &simWork{scenario: s, states: []model.State{s.program.Start()}}
	opt := protocoltest.Options{
		Thresholds: s.t,
		Scheme:     s.study.Scheme,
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
	opt.Links = s.simulatedLinks()
	start, at := n.timeline[0].Time, int64(0) // setting up took real time: equal seeds have equal timelines
	n.now = func() time.Time { return start.Add(time.Duration(at) * time.Millisecond) }
	var failed error
	opt.Evidence = func(e protocol.Evidence) { n.convict(e.Liar, nil) }
	opt.Watch = func(note protocoltest.Note) {
		at = note.At
		if failed == nil {
			failed = n.watch(work, note)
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
	return n.enough()
}

// simulatedLinks returns the links of the scenario, or nil if links take no time.
func (s *scenario) simulatedLinks() *protocoltest.Links {
	if !s.links.IsSet() {
		return nil
	}
	return &protocoltest.Links{
		Bits: s.links.Bits,
		Between: func(a, b protocol.Party) (int64, float64) {
			latency, loss := s.links.Between(a, b)
			return latency.Milliseconds(), loss
		},
	}
}

// watch handles the notes of the simulator.
func (n *network) watch(work *simWork, note protocoltest.Note) error {
	h := n.hospitals[note.Hospital]
	switch note.What {
	case protocoltest.Arrived:
		n.mu.Lock()
		defer n.mu.Unlock()
		h.round, n.furthest = note.Round, max(n.furthest, note.Round)
		h.recovered(note.Round)
	case protocoltest.Began:
		n.simBegan(h, note.Round)
	case protocoltest.Stepped:
		h.progress(rounds.Progress{
			Round:  note.Round,
			Step:   work.name(note.Round),
			Phase:  note.Status.Phase,
			Status: note.Status,
		})
	case protocoltest.Summed:
		o := note.Outcome
		if err := work.apply(h, note.Round, *o); err != nil {
			return err
		}
		h.progress(rounds.Progress{
			Round: note.Round,
			Step:  work.name(note.Round),
			Phase: protocol.Done,
			Finished: &rounds.RoundReport{
				Round:    note.Round,
				Step:     work.name(note.Round),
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
		h.progress(rounds.Progress{Round: note.Round, Phase: protocol.Done, Ended: end})
	case protocoltest.Completed:
		h.progress(rounds.Progress{Round: note.Round, Phase: protocol.Done, Complete: true})
	case protocoltest.Struck:
		n.mu.Lock()
		defer n.mu.Unlock()
		h.strike(note.Fault, note.Round)
	case protocoltest.Recovered:
		n.mu.Lock()
		defer n.mu.Unlock()
		h.comeBack(note.Fault)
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

// simWork is the study's work for the simulator. It knows a state once any hospital has reached it.
type simWork struct {
	scenario *scenario
	states   []model.State // before each round
}

var _ protocoltest.Work = (*simWork)(nil)

// Last returns the study's last round.
func (w *simWork) Last() uint64 { return w.scenario.workload.lastRound() }

// Over reports whether the program needs no further round, or has failed before it.
func (w *simWork) Over(round uint64) bool {
	if round >= uint64(len(w.states)) {
		return true
	}
	_, more := w.scenario.program.Next(w.states[round])
	return !more
}

func (w *simWork) step(round uint64) model.Step {
	step, _ := w.scenario.program.Next(w.states[round])
	return step
}

func (w *simWork) name(round uint64) string { return w.step(round).Name }

// Shape returns the shape of the study's updates.
func (w *simWork) Shape(round uint64) (values int, limit int64) {
	step := w.step(round)
	return step.Length, step.Codec.Limit()
}

// Update returns the trainer's update.
func (w *simWork) Update(p protocol.Party, round uint64) (protocol.Vector, error) {
	return w.scenario.sumAt(w.states[round], []protocol.Party{p})
}

// apply takes the step that follows from a hospital's sum.
func (w *simWork) apply(h *hospital, round uint64, o protocol.Outcome) error {
	if o.Unopened != "" {
		return w.keep(h, round, w.states[round])
	}
	next, err := w.scenario.program.Open(w.states[round], o.Sum)
	if err != nil {
		return node.Unusable(round, h.network.names(o.Included), err)
	}
	return w.keep(h, round, next)
}

// keep stores the state that a hospital reaches after a round.
func (w *simWork) keep(h *hospital, round uint64, next model.State) (err error) {
	if uint64(len(w.states)) == round+1 {
		w.states = append(w.states, next)
	}
	h.state, err = next.MarshalBinary()
	return err
}
