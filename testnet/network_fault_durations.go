package testnet

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"consilium/internal/base/words"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
)

// This file decides when faults end, and checks afterwards that they lasted as planned. Faults of one hospital may overlap: it
// suffers an effect until the last fault that has it is over. The caller of each function holds the network's lock.

// injection is a fault that has begun.
type injection struct {
	*protocoltest.Fault
	begun, ended         time.Time // ended is zero while it lasts
	firstRound, endRound uint64    // the latest round at these moments
	early                bool      // it was ended because the study had ended, or could not go on
	timer                *time.Timer
	warning              string // for the event of its end
}

func isAbsence(f *protocoltest.Fault) bool { return protocoltest.KindOf(f.Kind).Away }

// ongoing returns the matching faults that have begun and are not over.
func (n *network) ongoing(match func(*protocoltest.Fault) bool) (list []*injection) {
	for _, in := range n.injections {
		if in.ended.IsZero() && match(in.Fault) {
			list = append(list, in)
		}
	}
	return list
}

// absences returns the faults for which the hospital is away.
func (h *hospital) absences() []*injection {
	return h.network.ongoing(func(f *protocoltest.Fault) bool { return isAbsence(f) && slices.Contains(f.Parties(), h.party) })
}

// suffers reports whether the hospital has a fault of that kind now.
func (h *hospital) suffers(kind string) bool {
	return h.network.ongoing(func(f *protocoltest.Fault) bool { return f.Party == h.party && f.Kind == kind }) != nil
}

// isWaitingOut reports whether a hospital is away for a time that has not passed yet.
func (n *network) isWaitingOut() bool {
	return n.ongoing(func(f *protocoltest.Fault) bool { return isAbsence(f) && f.Lasts > 0 }) != nil
}

// track notes that a fault begins, and starts the timer of a timed one. The simulator has timers of its own.
func (n *network) track(f *protocoltest.Fault, round uint64) {
	in := &injection{Fault: f, begun: n.now(), firstRound: max(n.latestRound, round)}
	n.injections = append(n.injections, in)
	if f.Lasts == 0 || n.scenario.mode == Sim {
		return
	}

	lasts := time.Duration(f.Lasts) * time.Millisecond
	if isAbsence(f) {
		lasts += gossipFlush // after which it takes effect
	}
	in.timer = time.AfterFunc(lasts, func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.endFault(in, false)
		n.signal()
	})
}

// stopTimers keeps faults from ending after the run.
func (n *network) stopTimers() {
	for _, in := range n.injections {
		if in.timer != nil {
			in.timer.Stop()
		}
	}
}

// endExpiredFaults ends the faults that are over when a round begins.
func (n *network) endExpiredFaults(round uint64) {
	for _, in := range n.ongoing(func(f *protocoltest.Fault) bool { return f.For > 0 && round >= n.seenFrom(round, f).End() }) {
		n.endFault(in, false)
	}
}

// endTemporaryFaults ends all faults that are not permanent, at the end of the study. So every hospital returns for the result.
func (n *network) endTemporaryFaults() {
	for _, in := range n.ongoing(func(f *protocoltest.Fault) bool { return !f.ForGood() }) {
		n.endFault(in, true)
	}
}

// endFault ends a fault, unless it is over already.
func (n *network) endFault(in *injection, early bool) {
	if !in.ended.IsZero() {
		return
	}
	in.ended = n.now()
	in.endRound = n.latestRound
	in.early = early

	h := n.hospitals[in.Party]
	switch {
	case isAbsence(in.Fault):
		for _, p := range in.Parties() {
			n.hospitals[p].endAbsence(in)
		}
		n.applyPartitions()
	case in.Lie() && in.Lasts > 0:
		// Lies are chosen for whole rounds, so the current one is the last.
		n.lies[slices.Index(n.lies, *in.Fault)].For = n.latestRound + 1 - n.seenFrom(n.latestRound, in.Fault).Round
	case h.node != nil:
		h.node.SetMessageFaults(h.messageFaults())
	}
}

// endAbsence brings the hospital back, unless another fault keeps it away.
func (h *hospital) endAbsence(in *injection) {
	n := h.network
	if others := h.absences(); others != nil {
		h.absence = others[0].Fault
		return
	}

	// Restart the clock of its phase, so that the time of its absence is not counted as a cost.
	h.enterPhase(h.phase)
	h.killed = false
	h.paused = false
	h.disconnected = false
	h.absence, h.lastAbsence, h.returnedAt = nil, in, n.now()
	n.lastReturn = n.now()

	end := n.seenFrom(in.endRound, in.Fault).End()
	back := Event{Hospital: h.name, Round: end, What: Back, Detail: in.Kind, warning: in.warning}
	if in.For == 0 || in.endRound+1 < end || in.Training && in.early { // the number of rounds does not say when
		back.Round = in.endRound
		back.Seconds = in.ended.Sub(in.begun).Seconds()
	}
	back.trainingRound = n.trainingRoundOf(in.Fault, back.Round)
	n.emit(back)
}

// mergeDueFaults begins the faults that are due at hospitals which are away, and so enter no phase. An absence among them prolongs
// the current one.
func (n *network) mergeDueFaults(round uint64) {
	for _, h := range n.hospitals[1:] {
		if !h.isAbsent() || h.absence.Kind == protocoltest.Partition {
			continue
		}
		h.faults = slices.DeleteFunc(h.faults, func(f *protocoltest.Fault) bool {
			due := n.seenFrom(round, f).Round <= round && f.Kind != protocoltest.Partition
			if due {
				h.injectFault(f, round)
			}
			return due
		})
	}
	n.endExpiredFaults(round)
}

const durationsName = "every fault lasted as planned"

// checkDurations compares what happened with the plan of each fault. It adds no check to a run without faults.
func (n *network) checkDurations(v *verdict) {
	if len(n.scenario.faults) == 0 {
		return
	}

	var wrong []string
	remarks := []string{words.Count(len(n.injections), "fault")}
	for _, in := range n.injections {
		if deviation := n.deviation(in); deviation != "" {
			wrong = append(wrong, fmt.Sprintf("%s %s", in.Fault, deviation))
		}
		if in.early && in.endRound == n.latestRound {
			remarks = append(remarks, fmt.Sprintf("%s lasted into the last round", in.Fault))
		} else if in.early {
			remarks = append(remarks, fmt.Sprintf("%s was cut short in round %d", in.Fault, in.endRound))
		}
	}
	for _, f := range n.unreachedFaults() {
		remarks = append(remarks, fmt.Sprintf("the hospital never reached %s", f))
	}
	v.check(durationsName, wrong, strings.Join(remarks, "; "))
}

// unreachedFaults returns the faults that have not begun.
func (n *network) unreachedFaults() []protocoltest.Fault {
	return slices.DeleteFunc(slices.Clone(n.scenario.faults), func(f protocoltest.Fault) bool {
		return slices.ContainsFunc(n.injections, func(in *injection) bool { return *in.Fault == f })
	})
}

// warnOfUnreachedFaults names the faults that a finished training has not come to. These events are not part of the timeline.
func (n *network) warnOfUnreachedFaults() {
	if !n.scenario.workload.traits().trainsBySums {
		return
	}

	progress := n.trainingAt(n.latestRound + 1)
	for _, f := range n.unreachedFaults() {
		n.onEvent(Event{Time: n.now(), Hospital: n.hospitals[f.Party].name, What: unreached, warning: progress.WarnOfUnreached(f)})
	}
}

// durationsError is checkDurations for a run whose report lists no checks.
func (n *network) durationsError() error {
	v := &verdict{}
	n.checkDurations(v)
	return v.failure()
}

// deviation says how a fault differed from its plan, or returns "".
func (n *network) deviation(in *injection) string {
	over := !in.ended.IsZero()
	until := n.latestRound + 1 // the first round that it did not last through
	if over {
		until = in.endRound
	}

	end := n.seenFrom(min(until, n.latestRound), in.Fault).End()
	planned := max(end, in.firstRound) // a hospital that lags may meet its fault after that was to end
	lasted := in.ended.Sub(in.begun)
	switch {
	case over && in.ForGood():
		return fmt.Sprintf("ended in round %d", in.endRound)
	case in.For > 0 && !over && n.latestRound >= planned:
		return "never ended"
	case in.For > 0 && over && (in.endRound > planned || in.endRound < planned && !in.early):
		return fmt.Sprintf("ended in round %d", in.endRound)
	case in.Lasts > 0 && over && !in.early && lasted.Milliseconds() < in.Lasts:
		return fmt.Sprintf("ended after %v", lasted)
	case !isAbsence(in.Fault) || in.Kind == protocoltest.Partition: // either side of a partition may be the one that goes on
		return ""
	}

	for round := in.firstRound + 1; round < until; round++ {
		if r := n.rounds[round]; r != nil && protocol.NewSet(r.included...).Has(in.Party) {
			return fmt.Sprintf("left its hospital in the sum of round %d", round)
		}
	}
	return ""
}
