package testnet

import (
	"fmt"
	"strings"
	"time"

	"consilium/protocol"
)

// Event is a step of a running testnet, which Options.Tell receives and the report's timeline keeps. What is its kind, and the list of
// kinds below says which fields each one sets.
type Event struct {
	Time     time.Time
	Hospital string
	Round    uint64
	Step     string
	Phase    protocol.Phase
	What     string
	Detail   string
	Included []string
	Seconds  float64
	Bytes    int64
	Rounds   uint64 // the last round of the study
	AtMost   bool   // the study may end before that
	For      uint64 // rounds that a fault lasts; 0 for good, or for Seconds

	// loss is that of the joint model on all test patients, after a training round of a demonstration. Otherwise it is nil.
	// That of an nnet is the latest that the hospitals had summed before the round.
	loss *float64

	posting  protocol.Phase // in which the scheme posts an update; Describe on secret shares, where none is posted
	departed []string       // hospitals that have dropped out during the round, and are in its sum

	shownStep      string   // if set, people see it in place of Step
	prolongs       bool     // the fault keeps a hospital away that is away already
	hospitals      []string // all of them
	trainingRounds int      // that are planned; 0 if that is unknown
	trainingRound  uint64   // by which people know Round, if the event's fault counts rounds of training
	warning        string   // a clause on a fault that does not do what its numbers suggest
}

// Kinds of events. Hospital, Round and Phase say where it happened.
const (
	Start     = "start"     // of everything
	Up        = "up"        // a hospital has started, for the first time or again
	Begin     = "begin"     // all present hospitals begin a round
	Enter     = "enter"     // a hospital enters a phase
	Strike    = "fault"     // a fault is injected; Detail is its kind
	Miss      = "miss"      // a hospital waits for others that are away; Detail names them
	Certify   = "certify"   // a hospital is the first to know the certified set
	Finish    = "finish"    // a hospital holds the round's sum
	RoundDone = "round"     // the first hospital holds the round's sum, over Included; Detail says why there is none, if there is none
	Waiting   = "waiting"   // a quorum is missing; Detail names the hospitals that are away
	Back      = "back"      // an absence is over; after Seconds, unless it has lasted its rounds
	Recover   = "recovered" // a hospital that was away has caught up, after Seconds
	Shared    = "shared"    // training on shares has reached Step, or finished Round epochs; Bytes were sent so far
	Resumed   = "resumed"   // training on shares continues from the checkpoint before Round, or from the start; Detail names the hospitals
	Regrouped = "regrouped" // without hospitals that are gone for good; Detail names those that continue
	Complete  = "complete"  // a hospital has finished the study
	Ended     = "ended"     // the study has ended before its end at a hospital; Detail says why

	unreached = "unreached" // the study has ended before the round of a fault
)

var postingPhases = map[string]protocol.Phase{
	protocol.SchemeShamir: protocol.Deal, protocol.SchemePaillier: protocol.Deal, protocol.SchemeMasked: protocol.Mask,
}

// emit reports an event, and keeps it for the timeline. The caller holds the network's lock.
func (n *network) emit(e Event) {
	s := n.scenario
	traits := n.scenario.workload.traits()
	e.Time = n.now()
	e.Rounds = s.workload.lastRound()
	e.AtMost = traits.mayEndEarly
	e.trainingRounds = traits.trainingRounds
	if traits.fixedRounds > 0 {
		e.trainingRounds, e.AtMost = traits.fixedRounds, false
	}
	e.posting = postingPhases[s.study.Scheme]
	if e.What == RoundDone {
		e.hospitals = s.names()
	}

	n.timeline = append(n.timeline, e)
	n.onEvent(e)
}

// QuorumError says that too few hospitals are left to continue.
type QuorumError struct {
	Round   uint64
	Phase   protocol.Phase
	Missing []string
}

func (e *QuorumError) Error() string {
	return fmt.Sprintf("quorum not reached in phase %s of round %d: missing %s", e.Phase, e.Round, strings.Join(e.Missing, ", "))
}
