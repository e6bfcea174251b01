package testnet

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"consilium/model"
	"consilium/node"
	"consilium/node/job"
	"consilium/node/rounds"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
	"consilium/testnet/htmlreport"
	"consilium/testnet/rig"
)

// hospital is one node with its faults, across restarts. The network's lock guards its fields.
type hospital struct {
	network         *network
	party           protocol.Party
	name            string
	node            runningNode  // nil while it is down
	reaches         protocol.Set // the hospitals that it is connected to
	pastTraffic     node.Traffic
	attributedBytes int64          // bytes, of which a phase was the cause
	phase           protocol.Phase // for what it spends now, since enteredAt
	enteredAt       time.Time
	status          protocol.Status
	at              position // that it was last seen to enter
	missing         string   // hospitals that it waits for and that are away
	noUpdateRound   uint64   // the last round in which it had no update, and why
	noUpdateReason  string
	round           uint64 // that it is in

	state        []byte
	outcome      *job.Outcome // in this process
	finished     bool
	ended        *node.AbortedError // the study, before its end
	killed       bool
	paused       bool
	disconnected bool
	unreachable  protocol.Set        // the hospitals from which it is cut off
	absence      *protocoltest.Fault // why it is away
	config       *protocol.Config    // of the round that it is in
	faults       []*protocoltest.Fault
	lastAbsence  *injection // what it recovers from
	returnedAt   time.Time  // when that was over
}

type position struct {
	round uint64
	phase protocol.Phase
}

// nowhere is the position of a hospital that has entered no phase since it started.
var nowhere = position{phase: protocol.Done}

func newHospital(n *network, p protocol.Party, name string) *hospital {
	h := &hospital{
		network: n,
		party:   p,
		name:    name,
		at:      nowhere,
		phase:   protocol.Done,
	}
	for i := range n.scenario.faults {
		if f := &n.scenario.faults[i]; f.Party == p {
			h.faults = append(h.faults, f)
		}
	}
	return h
}

func (h *hospital) isAbsent() bool { return h.killed || h.paused || h.disconnected }

func (h *hospital) isPermanentlyAbsent() bool {
	return h.isAbsent() && slices.ContainsFunc(h.absences(), (*injection).ForGood)
}

// runWithRestarts runs the hospital's node, and restarts it after each crash that is not for good.
func (h *hospital) runWithRestarts(ctx context.Context) {
	for ctx.Err() == nil {
		n := h.network
		state, err := n.runInCommittees(ctx, h)

		n.mu.Lock()
		h.pastTraffic = h.traffic()
		h.node = nil
		h.state = state
		h.reaches = protocol.Set{}
		// A node that returns without a state, or fails after it has finished, needs no action. Any other error is fatal, unless the
		// run is being cancelled, the crash was injected, or the hospital is Byzantine.
		switch {
		case err == nil && state != nil:
			n.scenario.workload.nodeFinished(h)
		case err == nil || h.finished:
		case ctx.Err() == nil && !errors.Is(err, rig.ErrCrash) && !h.isByzantine():
			n.fatal = fmt.Errorf("hospital %s: %w", h.name, err)
		}
		n.signal()
		n.mu.Unlock()

		if !errors.Is(err, rig.ErrCrash) {
			return
		}
		if err := n.wait(ctx, forever, func() bool { return !h.killed }); err != nil {
			return
		}
	}
}

// markStarted notes that the hospital's node has started.
func (h *hospital) markStarted(l runningNode) {
	n := h.network
	n.mu.Lock()
	defer n.mu.Unlock()
	if h.node != l { // the node of an earlier committee
		h.pastTraffic = h.traffic()
	}
	h.node = l
	h.status = protocol.Status{}
	h.at = nowhere
	h.unreachable = protocol.Set{}
	n.applyPartitions()
	l.SetMessageFaults(h.messageFaults())
	if n.hasWaited {
		l.EndWait()
	}
	h.enterPhase(protocol.Done)
	n.emit(Event{
		Hospital: h.name,
		Round:    h.round,
		What:     Up,
		Detail:   strings.Join(l.Addresses(), " "),
	})
	n.signal()
}

// recordPeers notes which hospitals the node reaches.
func (h *hospital) recordPeers(others []protocol.Party) {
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

// recordProgress notes what a node reports.
func (h *hospital) recordProgress(p rounds.Progress) {
	n := h.network
	n.mu.Lock()
	defer n.mu.Unlock()
	defer n.signal()
	if p.NoUpdate != "" {
		h.noUpdateRound = p.Round
		h.noUpdateReason = p.NoUpdate
	}
	if p.Complete || p.Ended != nil { // hospitals due back after the last round return for the model
		h.finished = true
		h.ended = p.Ended
		h.status = p.Status
		h.enterPhase(protocol.Done)
		h.recordRecovery(p.Round)
		if p.Complete && n.scenario.mode == Process { // other nodes report each round to n.trainings
			n.trainings.Reached = rounds.Reached{Round: p.Round, State: p.State, Absences: p.Absences}
		}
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
		n.endTemporaryFaults()
		return
	}

	if p.Finished == nil {
		h.recordPhase(p)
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

	// Keep every honest hospital's sum and set for the verifier. The first to finish completes the round's record.
	if h.isByzantine() {
		return
	}
	r := n.round(p.Round)
	r.sums = append(r.sums, p.Finished.Sum)
	r.sets = append(r.sets, p.Finished.Set)
	if r.ended.IsZero() {
		n.completeRound(p.Round, r, p.Finished)
		if !r.aborted() {
			n.scenario.workload.observe(h.party, p.Finished)
		}
	}
}

// recordPhase reports a new phase, and which hospitals are away or waited for.
func (h *hospital) recordPhase(p rounds.Progress) {
	n := h.network
	r := n.round(p.Round)
	if at := (position{p.Round, p.Phase}); at != h.at {
		h.at = at
		if p.Round == n.latestRound {
			n.latestStep = p.Step
		}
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
		if other := n.hospitals[party]; other != h && other.isAbsent() {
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

// completeRound completes the report of a round. It lists hospitals that did not finish the round as dropped.
func (n *network) completeRound(number uint64, r *roundRecord, report *rounds.RoundReport) {
	r.ended = n.now()
	r.included = report.Included
	r.step = report.Step
	r.seconds = r.ended.Sub(r.begun).Seconds()
	r.unopened = report.Unopened
	var before node.Traffic
	if previous := n.rounds[number-1]; number > 0 && previous != nil {
		before = previous.traffic
	}
	r.traffic = n.traffic()
	var departed []string
	for _, h := range n.hospitals[1:] {
		if _, faulted := r.dropped[h.party]; h.isAbsent() && !faulted {
			r.dropped[h.party] = protocol.Describe // it was away from the start
		} else if h.isAbsent() && slices.Contains(r.included, h.party) {
			departed = append(departed, h.name)
		}
	}

	var loss *float64
	if report.Unopened == "" {
		n.numbering.NoteSum(number)
		loss = n.scenario.curve.Apply(report.Step, report.Sum, n.names(report.Included))
	}

	// The steps of nnet are named by whether they tolerate a dropout, which its first training round does not and its tests do.
	shownStep := ""
	switch traits := n.scenario.workload.traits(); {
	case traits.asks && report.Trains > 0:
		shownStep = model.StepTrain
		loss = traits.testLoss
		if !r.aborted() {
			n.trainingSums++
		}
	case traits.isOneNetwork && n.trainingSums == 0:
		shownStep = stepPrepare
	case traits.isOneNetwork, traits.asks && report.Step == model.StepTrain:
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
		departed:  departed,
	})
}

// recordRecovery notes that a hospital that was away has caught up with the others.
func (h *hospital) recordRecovery(round uint64) {
	n := h.network
	if h.lastAbsence == nil || round < n.latestRound {
		return
	}
	seconds := n.now().Sub(h.returnedAt).Seconds()
	n.recoveries = append(n.recoveries, htmlreport.Recovery{
		Hospital: h.name,
		Fault:    h.lastAbsence.String(),
		Round:    n.seenFrom(h.lastAbsence.firstRound, h.lastAbsence.Fault).Round,
		Phase:    h.lastAbsence.Phase.String(),
		Seconds:  seconds,
	})
	h.lastAbsence = nil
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
		return h.pastTraffic
	}
	return addTraffic(h.pastTraffic, h.node.Traffic())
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
