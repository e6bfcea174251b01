package htmlreport

import (
	"time"

	"consilium/node"
)

// Package testnet fills in these types from its report. Those with JSON tags are also part of that report.

// Run has what the page shows of a run of one study.
type Run struct {
	Header
	Mode            string // inprocess, process, virtual or sim
	Dropouts, Liars int    // that the federation tolerates
	Seconds         float64
	Private         bool  // with differential privacy
	OnShares        bool  // trained on secret shares
	SharesBytes     int64 // sent by a hospital in such a training

	Rounds     []Round
	Faults     []Fault  // in order of time
	Waits      []uint64 // rounds in which a quorum was missing
	Recoveries []Recovery
	Phases     []PhaseCost
	Checks     []Check
	Named      map[string]int // proofs of misbehaviour, by hospital
	Ended      *node.AbortedError
	NoQuorum   *NoQuorum // set if the run failed for that reason

	TestRows           int
	Accuracy, AUC, MSE *Comparison
}

// Header identifies a testnet.
type Header struct {
	Name, Replay, Version string
	Hospitals             []string
	Started               time.Time
}

// Round is one sum.
type Round struct {
	Round    uint64
	Included []string
	Unopened string // why it had no result
	Seconds  float64
}

// Fault is a fault at one hospital. It is permanent if it has neither duration.
type Fault struct {
	Hospital, Kind, Phase string
	Round                 uint64
	For                   uint64  // rounds
	Lasts                 float64 // seconds
}

// Recovery says how long a hospital took, after its fault had ended, to catch up with the others.
type Recovery struct {
	Hospital string  `json:"hospital"`
	Fault    string  `json:"fault"`
	Round    uint64  `json:"round"`
	Phase    string  `json:"phase"`
	Seconds  float64 `json:"seconds"`
}

// NoQuorum says where a run stopped for lack of a quorum.
type NoQuorum struct {
	Round   uint64
	Missing []string
}

// PhaseCost is the cost of a phase, over all rounds together.
type PhaseCost struct {
	Phase   string  `json:"phase"`   // "done" is between rounds
	Seconds float64 `json:"seconds"` // of a hospital that was there, mean; 0 between rounds
	Bytes   int64   `json:"bytes"`   // sent by a hospital, mean; 0 in mode sim, which has no network
}

// Check is a condition that must hold at the end.
type Check struct {
	Name   string `json:"name"`
	OK     bool   `json:"ok"`
	Detail string `json:"detail"`
}

// Comparison has one metric of the joint model, of the pooled one, and of what each hospital learns alone.
type Comparison struct {
	Joint  *float64 `json:"joint"`
	Pooled *float64 `json:"pooled"`
	// Whole is the joint value if no hospital had been missing from a sum. It is null if none was, or with noise.
	Whole *float64            `json:"undisturbed"`
	Local map[string]*float64 `json:"local"`
}
