package rounds

import (
	"context"
	"time"

	"consilium/node"
	"consilium/node/study"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// Config configures a hospital's part in a study.
type Config struct {
	// Study is what the federation computes.
	Study *study.Study
	// Paillier is this hospital's part of the roster's key, for scheme paillier.
	Paillier *scheme.PaillierKey
	// Work computes this hospital's updates from its rows, which never leave it.
	Work Work
	// Linger is how long to stay for slower hospitals after the last round; 0: 10 seconds.
	Linger time.Duration
	// Serve says to stay after the last round until the context ends.
	Serve bool
	// SitOut says to miss the rounds whose log is damaged, instead of stopping.
	SitOut bool
	// Sums remembers earlier sums over this hospital's table, and decides to which sets it agrees. Nil where rows are invented,
	// or belong to a testnet.
	Sums *Sums
	// Recorded is the hash by which the home's record names the study; zero: the study's own.
	Recorded protocol.Hash
	// TakesPart reports whether a hospital takes part in a study that was proposed. This one asks the others for nothing. Nil: all
	// do, and a hospital with another study reads what differs.
	TakesPart func(protocol.Party) bool
	// Progress is called with every step, in the driver's goroutine.
	Progress func(Progress)
	// Reached is called when the node starts and whenever it comes to another round, in the driver's goroutine. It may be nil.
	Reached func(Reached)
	// Hooks let a testnet interfere. Zero in production.
	Hooks Hooks
}

// Hooks are the places where a testnet interferes with a study.
type Hooks struct {
	// BeforeRound is called before a round begins.
	BeforeRound func(ctx context.Context, round uint64) error
	// BeforePhase is called when the first message of a phase is about to be saved and sent. It may block. An error stops the
	// study here at once, as a crash does.
	BeforePhase func(ctx context.Context, round uint64, phase protocol.Phase) error
	// Outgoing returns what is published in place of a message.
	Outgoing func(data []byte) [][]byte
	// Round changes what a round is made of, in a hospital that is to lie.
	Round func(cfg *protocol.Config, scheme protocol.Scheme) protocol.Scheme
}

// Progress is a step of a node.
type Progress struct {
	Round    uint64
	Step     string // standardise, train, evaluate
	Phase    protocol.Phase
	Status   protocol.Status
	Missed   *SetError          // hospitals that this round cannot do without, and why
	Finished *RoundReport       // the round is over
	Complete bool               // the study is finished, and the node stays for slower hospitals
	State    []byte             // the last one, when the study is finished
	Absences []Absence          // of the whole study, when it is finished
	Ended    *node.AbortedError // why the study was aborted, and the node stays for slower hospitals
	NoUpdate string             // why this hospital has no update in this round
}

// RoundReport describes a round that is over. Nothing in it is secret.
type RoundReport struct {
	Round    uint64           `json:"round"`
	Step     string           `json:"step"`
	Included []protocol.Party `json:"included"`
	Sum      protocol.Vector  `json:"-"`
	Set      protocol.Hash    `json:"-"`
	Started  time.Time        `json:"started"`
	Seconds  float64          `json:"seconds"`
	Unopened string           `json:"unopened,omitempty"` // why it has no sum and the next round repeats its step, or empty
}
