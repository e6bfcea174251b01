package testnet

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"consilium/model"
	"consilium/node"
	"consilium/node/job"
	"consilium/node/rounds"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
	"consilium/testnet/internal/rig"
)

// hospital is one node with its faults, across restarts. The network's lock guards its fields.
type hospital struct {
	network   *network
	party     protocol.Party
	name      string
	node      runningNode  // nil while it is down
	reaches   protocol.Set // the hospitals that it is connected to
	before    node.Traffic
	counted   int64          // bytes, of which a phase was the cause
	phase     protocol.Phase // for what it spends now, since enteredAt
	enteredAt time.Time
	status    protocol.Status
	at        place  // that it was last seen to enter
	missing   string // hospitals that it waits for and that are away
	untrained uint64 // the last round in which it had no update, and why
	why       string
	round     uint64 // that it is in

	state        []byte
	outcome      *job.Outcome // in this process
	finished     bool
	ended        *node.AbortedError // the study, before its end
	down         bool               // killed
	paused       bool
	cut          bool
	off          protocol.Set        // the hospitals from which it is cut off
	current      *protocoltest.Fault // why it is away
	activeFaults map[string]bool     // slow, lossy, corrupt, duplicate, and lies
	config       *protocol.Config    // of the round that it is in
	faults       []*protocoltest.Fault
	returned     *protocoltest.Fault // what it recovers from
	since        time.Time           // when that was over
}

type place struct {
	round uint64
	phase protocol.Phase
}

var nowhere = place{phase: protocol.Done}

func newHospital(n *network, p protocol.Party, name string) *hospital {
	h := &hospital{
		network:      n,
		party:        p,
		name:         name,
		at:           nowhere,
		phase:        protocol.Done,
		activeFaults: map[string]bool{},
	}
	for i := range n.scenario.faults {
		if f := &n.scenario.faults[i]; f.Party == p {
			h.faults = append(h.faults, f)
		}
	}
	return h
}

func (h *hospital) away() bool { return h.down || h.paused || h.cut }

func (h *hospital) goneForGood() bool { return h.away() && h.current != nil && h.current.ForGood() }

// runWithRestarts runs the hospital's node, and restarts it after each crash that is not for good.
func (h *hospital) runWithRestarts(ctx context.Context) {
	for ctx.Err() == nil {
		n := h.network
		state, err := n.runInCommittees(ctx, h)

		n.mu.Lock()
		h.before = h.traffic()
		h.node, h.state, h.reaches = nil, state, protocol.Set{}
		switch {
		case err == nil && state != nil:
			n.scenario.workload.nodeFinished(h)
		case err == nil || h.finished:
		case ctx.Err() == nil && !errors.Is(err, rig.ErrCrash) && !h.lies():
			n.fatal = fmt.Errorf("hospital %s: %w", h.name, err)
		}
		n.signal()
		n.mu.Unlock()
		if !errors.Is(err, rig.ErrCrash) {
			return
		}
		if err := n.wait(ctx, forever, func() bool { return !h.down }); err != nil {
			return
		}
	}
}

// up notes that the hospital's node has started.
func (h *hospital) up(l runningNode) {
	n := h.network
	n.mu.Lock()
	defer n.mu.Unlock()
	h.node, h.status, h.at, h.off = l, protocol.Status{}, nowhere, protocol.Set{}
	n.applyPartitions()
	l.SetMessageFaults(h.messageFaults())
	h.enterPhase(protocol.Done)
	n.emit(Event{
		Hospital: h.name,
		Round:    h.round,
		What:     Up,
		Detail:   strings.Join(l.Addresses(), " "),
	})
	n.signal()
}

// connected notes which hospitals the node reaches.
func (h *hospital) connected(others []protocol.Party) {
	n := h.network
	n.mu.Lock()
	defer n.mu.Unlock()
	h.reaches = protocol.NewSet(others...)
	n.signal()
}

// addresses returns where a hospital listens now, or none if it is down.
func (n *network) addresses(p protocol.Party) []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	if other := n.hospitals[p].node; other != nil {
		return other.Addresses()
	}
	return nil
}

// progress notes what a node reports.
func (h *hospital) progress(p rounds.Progress) {
	n := h.network
	n.mu.Lock()
	defer n.mu.Unlock()
	defer n.signal()
	if p.NoUpdate != "" {
		h.untrained, h.why = p.Round, p.NoUpdate
	}
	if p.Complete || p.Ended != nil { // hospitals due back after the last round return for the model
		h.finished, h.ended, h.status = true, p.Ended, p.Status
		h.enterPhase(protocol.Done)
		h.recovered(p.Round)
		if p.Complete {
			n.emit(Event{Hospital: h.name, Round: p.Round, What: Complete})
		} else {
			n.emit(Event{
				Hospital: h.name,
				Round:    p.Round,
				What:     Ended,
				Detail:   p.Ended.Error(),
			})
		}
		n.endExpiredFaults(p.Round, true)
		return
	}
	if p.Finished == nil {
		h.note(p)
		return
	}
	h.status = p.Status
	h.enterPhase(protocol.Done)
	n.emit(Event{
		Hospital: h.name,
		Round:    p.Round,
		Step:     p.Step,
		What:     Finish,
		Included: n.names(p.Finished.Included),
	})
	if h.lies() {
		return
	}
	r := n.round(p.Round)
	r.sums, r.sets = append(r.sums, p.Finished.Sum), append(r.sets, p.Finished.Set)
	if r.ended.IsZero() {
		n.firstToFinish(p.Round, r, p.Finished)
		if !r.aborted() {
			n.scenario.workload.observe(h.party, p.Finished)
		}
	}
}

// note reports a new phase, and which hospitals are away or waited for.
func (h *hospital) note(p rounds.Progress) {
	n := h.network
	r := n.round(p.Round)
	if at := (place{p.Round, p.Phase}); at != h.at {
		h.at = at
		h.enterPhase(p.Phase)
		n.emit(Event{
			Hospital: h.name,
			Round:    p.Round,
			Step:     p.Step,
			Phase:    p.Phase,
			What:     Enter,
		})
	}
	if p.Phase >= protocol.Open && !r.certified {
		r.certified = true
		n.emit(Event{
			Hospital: h.name,
			Round:    p.Round,
			Phase:    p.Phase,
			What:     Certify,
		})
	}
	h.status = p.Status
	var missing []string
	for _, party := range p.Status.Waiting {
		if other := n.hospitals[party]; other != h && other.away() {
			missing = append(missing, other.name)
		}
	}
	names := strings.Join(missing, ", ")
	if names != "" && names != h.missing {
		n.emit(Event{
			Hospital: h.name,
			Round:    p.Round,
			Phase:    p.Phase,
			What:     Miss,
			Detail:   names,
		})
	}
	h.missing = names
}

// firstToFinish completes the report of a round. It lists hospitals that did not finish the round as dropped.
func (n *network) firstToFinish(number uint64, r *roundView, report *rounds.RoundReport) {
	r.ended = n.now()
	r.included, r.step, r.seconds = report.Included, report.Step, r.ended.Sub(r.begun).Seconds()
	r.unopened = report.Unopened
	var before node.Traffic
	if previous := n.rounds[number-1]; number > 0 && previous != nil {
		before = previous.traffic
	}
	r.traffic = n.traffic()
	for _, h := range n.hospitals[1:] {
		if _, faulted := r.dropped[h.party]; h.away() && !faulted {
			r.dropped[h.party] = protocol.Describe // it was away from the start
		}
	}

	var loss *float64
	if report.Unopened == "" {
		loss = n.scenario.curve.Apply(report.Step, report.Sum, n.names(report.Included))
	}

	// The steps of nnet are named by whether they tolerate a dropout, which its first training round does not and its tests do.
	shownStep := ""
	if asks := n.scenario.workload.traits().asks; asks && report.Trains > 0 {
		shownStep = model.StepTrain
	} else if asks && report.Step == model.StepTrain {
		shownStep = model.StepEvaluate
	}

	n.emit(Event{
		Round:    number,
		Step:     report.Step,
		What:     RoundDone,
		loss:     loss,
		Included: n.names(report.Included),
		Detail:   report.Unopened,
		Seconds:  r.seconds,
		Bytes:    r.traffic.GossipBytes + r.traffic.StreamBytes - before.GossipBytes - before.StreamBytes,

		shownStep: shownStep,
	})
}

// recovered notes that a hospital that was away has caught up with the others.
func (h *hospital) recovered(round uint64) {
	n := h.network
	if h.returned == nil || round < n.furthest {
		return
	}
	seconds := n.now().Sub(h.since).Seconds()
	n.recoveries = append(n.recoveries, Recovery{
		Hospital: h.name,
		Fault:    h.returned.String(),
		Round:    h.returned.Round,
		Phase:    h.returned.Phase.String(),
		Seconds:  seconds,
	})
	h.returned = nil
	n.emit(Event{
		Hospital: h.name,
		Round:    round,
		What:     Recover,
		Seconds:  seconds,
	})
}

// traffic adds up what all hospitals have sent, across restarts.
func (n *network) traffic() node.Traffic {
	var sum node.Traffic
	for _, h := range n.hospitals[1:] {
		sum = addTraffic(sum, h.traffic())
	}
	return sum
}

// traffic returns what the hospital has sent, across restarts.
func (h *hospital) traffic() node.Traffic {
	if h.node == nil {
		return h.before
	}
	return addTraffic(h.before, h.node.Traffic())
}

func addTraffic(a, b node.Traffic) node.Traffic {
	return node.Traffic{
		GossipBytes: a.GossipBytes + b.GossipBytes,
		StreamBytes: a.StreamBytes + b.StreamBytes,
		PartBytes:   a.PartBytes + b.PartBytes,
		Dropped:     a.Dropped + b.Dropped,
		Rejected:    a.Rejected + b.Rejected,
		Reconnects:  a.Reconnects + b.Reconnects,
	}
}
