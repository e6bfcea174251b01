package testnet

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"consilium/internal/base/words"
	"consilium/model"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
)

// shortPause is how long the quorum is missing before a fault ends that waits for a later round.
const shortPause = 2 * time.Second

// QuorumPause is a period in which too few hospitals were online for the study to proceed. Its fields are a contract of the command
// line.
type QuorumPause struct {
	Round   uint64   `json:"round"`
	Phase   string   `json:"phase"`
	Missing []string `json:"missing"` // when it began
	Seconds float64  `json:"seconds"`
}

// QuorumPauses are those of one run.
type QuorumPauses []QuorumPause

// Text returns a line for people, or "" if the study never paused.
func (all QuorumPauses) Text() string {
	if len(all) == 0 {
		return ""
	}

	seconds := 0.0
	for _, p := range all {
		seconds += p.Seconds
	}
	return fmt.Sprintf("The study had %s without a quorum, of %.1f s in all.\n", words.Count(len(all), "pause"), seconds)
}

// trackPause begins, prolongs or ends a pause, and reports whether the quorum is missing. The caller holds the network's lock.
func (n *network) trackPause() (protocol.Phase, bool) {
	if !n.noQuorumSince.IsZero() {
		n.pauses[len(n.pauses)-1].Seconds = n.now().Sub(n.noQuorumSince).Seconds()
	}

	phase, lacking := n.quorumLacking()
	switch {
	case !lacking:
		n.noQuorumSince = time.Time{}
	case n.noQuorumSince.IsZero():
		n.noQuorumSince = n.now()
		missing := n.quorumError(phase).Missing
		n.pauses = append(n.pauses, QuorumPause{Round: n.latestRound, Phase: phase.String(), Missing: append([]string{}, missing...)})

		waiting := Event{Round: n.latestRound, Phase: phase, What: Waiting, Detail: strings.Join(missing, ", ")}
		if absences := n.ongoing(isAbsence); absences != nil {
			waiting.trainingRound = n.trainingRoundOf(absences[0].Fault, n.latestRound)
		}
		n.emit(waiting)
	}
	return phase, lacking
}

// awaitQuorum acts on a pause. The study waits for hospitals that are due back. It returns an error once only those are missing that
// never return, and the quorum timeout has passed.
func (n *network) awaitQuorum(phase protocol.Phase) error {
	temporary := n.ongoing(func(f *protocoltest.Fault) bool { return isAbsence(f) && !f.ForGood() })
	if temporary != nil {
		n.endBlockingFaults(temporary)
		return nil
	}

	if min(n.now().Sub(n.noQuorumSince), n.now().Sub(n.lastReturn)) >= n.scenario.quorumTimeout {
		return n.quorumError(phase)
	}
	return nil
}

// endBlockingFaults resolves a deadlock. No round passes in a pause, so a fault that causes one and is counted in rounds would never
// end. Those that were to end first do so now.
func (n *network) endBlockingFaults(temporary []*injection) {
	counted := slices.DeleteFunc(temporary, func(in *injection) bool { return in.For == 0 })
	var away protocol.Set // when the timed faults are over
	for _, in := range n.ongoing(func(f *protocoltest.Fault) bool { return isAbsence(f) && f.Lasts == 0 }) {
		away = away.Or(protocol.NewSet(in.Parties()...))
	}
	if _, blocked := n.quorumLackingWithout(away); !blocked || len(counted) == 0 || n.now().Sub(n.noQuorumSince) < n.patience(away) {
		return
	}

	end := func(in *injection) uint64 { return n.seenFrom(n.latestRound, in.Fault).End() }
	first := slices.Min(convert(counted, end))
	for _, in := range counted {
		if end(in) == first {
			in.warning = n.trainingAt(n.latestRound).WarnOfEarlyEnd(*in.Fault)
			n.endFault(in, true)
		}
	}
	n.signal()
}

// patience returns how long a pause lasts that these hospitals cause. If the others are enough to agree, they get the time to give up
// the round and repeat it, unless it is one of the sums of consilium.pooled, which all need the same hospitals.
func (n *network) patience(away protocol.Set) time.Duration {
	s := n.scenario
	prepares := slices.ContainsFunc(n.hospitals[1:], func(h *hospital) bool { return !h.isAbsent() && h.status.Awaited.And(away).Len() > 0 })
	switch {
	case s.workload.traits().waitsForAll:
		return 0
	case prepares, s.t.Parties-away.Len() < s.t.Quorum(), n.latestStep == model.StepStandardise && s.program == nil:
		return shortPause
	}
	return quorumWait
}

// limitWait stands in for the passing of a study's wait. The sums that prepare a private training wait for all that are due back, but
// not for a hospital with patients whose fault is for good. The caller holds the network's lock.
func (n *network) limitWait() {
	hasPatients := func(p protocol.Party) bool { return !n.scenario.study.Helps(n.hospitals[p].name) }
	lasting := n.ongoing(func(f *protocoltest.Fault) bool { return f.ForGood() && slices.ContainsFunc(f.Parties(), hasPatients) })
	dueBack := n.ongoing(func(f *protocoltest.Fault) bool { return isAbsence(f) && !f.ForGood() })
	if n.hasWaited || lasting == nil || dueBack != nil || n.now().Sub(n.lastReturn) < shortPause {
		return
	}

	n.hasWaited = true
	for _, h := range n.hospitals[1:] {
		if h.node != nil {
			h.node.EndWait()
		}
	}
}

func (n *network) quorumError(phase protocol.Phase) *QuorumError {
	e := &QuorumError{Round: n.latestRound, Phase: phase}
	for _, h := range n.hospitals[1:] {
		if h.isAbsent() && n.committee.partyOf(h) > 0 {
			e.Missing = append(e.Missing, h.name)
		}
	}
	return e
}

// quorumLacking reports whether some hospital needs messages of more hospitals than there are, and in which phase.
func (n *network) quorumLacking() (protocol.Phase, bool) {
	var away protocol.Set
	for _, h := range n.hospitals[1:] {
		if h.isAbsent() {
			away.Add(h.party)
		}
	}
	return n.quorumLackingWithout(away)
}

// quorumLackingWithout is quorumLacking if exactly these hospitals were away.
func (n *network) quorumLackingWithout(away protocol.Set) (protocol.Phase, bool) {
	for _, h := range n.hospitals[1:] {
		if h.isAbsent() || h.finished || h.isByzantine() {
			continue
		}
		if h.status.Needs(away) {
			return h.status.Phase, true
		}
	}
	// Nobody may be left to notice.
	return protocol.Describe, away.Len() == len(n.hospitals)-1
}
