package rig

import (
	"consilium/node"
	"consilium/node/rounds"
	"consilium/protocol"
	"consilium/protocol/spdz"
	"consilium/protocol/spdz/learning"
)

// Message is a message from a node to the testnet. Either one of the pointers or lists is set, or Question.
type Message struct {
	Listening []string         `json:"listening,omitempty"` // it runs, and this is where
	Question  uint64           `json:"question,omitempty"`  // a number: may I begin At, or speak in it?
	At        *Position        `json:"at,omitempty"`
	Progress  *roundProgress   `json:"progress,omitempty"`
	Connected *protocol.Set    `json:"connected,omitempty"` // now
	State     []byte           `json:"state,omitempty"`     // the last one, before it ends
	Moment    *learning.Moment `json:"moment,omitempty"`    // of a study on shares, instead of At
	Shares    *SharesOutcome   `json:"shares,omitempty"`    // with State, of a study on shares
	Traffic   *node.Traffic    `json:"traffic,omitempty"`
}

// Position is a round, or a phase of it.
type Position struct {
	Round uint64          `json:"round"`
	Phase *protocol.Phase `json:"phase,omitempty"`
}

// roundProgress is a rounds.Progress with all of its round report.
type roundProgress struct {
	rounds.Progress
	Sum protocol.Vector `json:"sum,omitempty"`
	Set protocol.Hash   `json:"set,omitzero"`
}

// Order is a message from the testnet to a node.
type Order struct {
	Answer uint64         `json:"answer,omitempty"`  // continue: the answer to the question of this number
	CutOff *protocol.Set  `json:"cut_off,omitempty"` // from these hospitals, and from no others
	Mangle *MessageFaults `json:"mangle,omitempty"`  // faults that corrupt its messages, from now on
}

// SharesOutcome is what a hospital reports at the end, beside the model.
type SharesOutcome struct {
	Halvings int          `json:"halvings"`
	Ranges   []spdz.Range `json:"ranges"`
}
