package rig

import (
	"consilium/node"
	"consilium/node/rounds"
	"consilium/protocol"
	"consilium/protocol/spdz"
	"consilium/protocol/spdz/learning"
)

// These types are the wire format of the control socket between a testnet ([Process]) and a node that it has started ([Control]).

// Message goes from a node to the testnet. Traffic may accompany any of the other fields.
type Message struct {
	Listening []string         `json:"listening,omitempty"` // the node's addresses, once it runs
	Question  uint64           `json:"question,omitempty"`  // numbers a request to proceed past At or Moment
	At        *Position        `json:"at,omitempty"`
	Training  *uint64          `json:"training,omitempty"` // the node has come to this round, which is one of training
	Progress  *roundProgress   `json:"progress,omitempty"`
	Connected *protocol.Set    `json:"connected,omitempty"` // the peers at present
	State     []byte           `json:"state,omitempty"`     // the last one, before it ends
	Moment    *learning.Moment `json:"moment,omitempty"`    // of a study on shares, instead of At
	Shares    *SharesOutcome   `json:"shares,omitempty"`    // with State, of a study on shares
	Traffic   *node.Traffic    `json:"traffic,omitempty"`
	Study     *Study           `json:"study,omitempty"` // with At and Observed, of a long-running node
	Observed  *Observation     `json:"observed,omitempty"`
}

// Position is a round, or a phase of it.
type Position struct {
	Round uint64          `json:"round"`
	Phase *protocol.Phase `json:"phase,omitempty"`
}

// roundProgress adds to a rounds.Progress the fields of the round report that its JSON omits.
type roundProgress struct {
	rounds.Progress
	Sum protocol.Vector `json:"sum,omitempty"`
	Set protocol.Hash   `json:"set,omitzero"`
}

// Order goes from the testnet to a node.
type Order struct {
	Answer uint64         `json:"answer,omitempty"`  // continue: the answer to the question of this number
	CutOff *protocol.Set  `json:"cut_off,omitempty"` // from these hospitals, and from no others
	Faults *MessageFaults `json:"mangle,omitempty"`  // faults that corrupt its messages, from now on

	EndsWait bool `json:"ends_wait,omitempty"` // see [Wait]
}

// SharesOutcome is what a training on secret shares reports beside the model.
type SharesOutcome struct {
	Halvings int          `json:"halvings"`
	Ranges   []spdz.Range `json:"ranges"`
}
