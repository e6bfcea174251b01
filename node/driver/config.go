package driver

import (
	"context"
	"time"

	"consilium/node"
	"consilium/node/health"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// Config configures a hospital's part in a study.
type Config struct {
	// Paillier is the roster's public key with this hospital's share, for the scheme paillier.
	Paillier *scheme.PaillierKey
	// Work computes this hospital's updates from its rows, which never leave it.
	Work Work
	// Linger is how long to keep serving slower hospitals after the last round. The default is 10 seconds.
	Linger time.Duration
	// WaitsUntil returns until when the sums that prepare a private training wait for all hospitals with patients. If it is nil, they
	// do not.
	WaitsUntil func() time.Time
	// Gathers holds the first of these rounds back for as long, until all members have started the study.
	Gathers bool
	// Serve keeps the node serving after the last round until the context ends.
	Serve bool
	// Leave, once it is closed, makes Run return as soon as no connected hospital needs this one to finish a round. It may be nil.
	Leave <-chan struct{}
	// SitOut makes the node follow a round whose log is damaged without dealing or opening, instead of stopping.
	SitOut bool
	// Guard restricts the sets of hospitals that a sum may have. If it is nil, every set that is large enough is accepted.
	Guard Guard
	// Replayer applies logged sums. It is needed with Description.LogsSums.
	Replayer Replayer
	// TakesPart reports whether a hospital takes part in a proposed study; the node requests nothing from those that do not. If it
	// is nil, all members take part, and one that runs a different study is reported with the differences.
	TakesPart func(protocol.Party) bool
	// Approved reports whether a hospital has approved the study, though it may not have begun yet. Only such hospitals are sent
	// messages and parts, and are waited for. The default is TakesPart. Both may be called from any goroutine.
	Approved func(protocol.Party) bool
	// Rejected returns the hospitals of [protocol.Ticked.Rejected], for which a restored home does not wait. It may be nil.
	Rejected func() protocol.Set
	// Progress is called at every step, in the driver's goroutine. It may be nil.
	Progress func(Progress)
	// Reached is called when the node starts and whenever it comes to another round, in the driver's goroutine. It may be nil.
	Reached func(Reached)
	// BeforeDeal is called in the driver's goroutine before a deal of this hospital is logged or sent, possibly several times in a round.
	// An error stops the node. It may be nil.
	BeforeDeal func() error
	// Compared is called in the driver's goroutine after an exchange, with how the peer's study differs, or "". It may be nil.
	Compared func(party protocol.Party, difference string)
	// Status adds to the hospital's status while the study runs. It may be nil, and may be called from any goroutine.
	Status func(*node.Status)
	// Outages lets the study wait for a Work whose Update fails with an *health.OutageError. It may be nil.
	Outages *health.OutageWait
	// Hooks let a testnet inject faults. They are zero in production.
	Hooks Hooks

	ratchets bool // lets tests try the ratchet below minRatchetParties
}

// Hooks are the points at which a testnet injects faults into a study.
type Hooks struct {
	// BeforeRound is called before a round begins.
	BeforeRound func(ctx context.Context, round uint64) error
	// IsBarrier says that BeforeRound waits for the hospitals that return: see InLockstep in package pacing.
	IsBarrier bool
	// BeforePhase is called when the first message of a phase is about to be saved and sent. It may block. An error stops the
	// study here at once, as a crash does.
	BeforePhase func(ctx context.Context, round uint64, phase protocol.Phase) error
	// Outgoing returns what is published in place of a message.
	Outgoing func(data []byte) [][]byte
	// Published is called with each post, as it is handed to pubsub. It must neither block nor keep data.
	Published func(topic string, data []byte)
	// Round may change a round's configuration and replace its scheme, to make this hospital Byzantine.
	Round func(cfg *protocol.Config, scheme protocol.Scheme) protocol.Scheme
}

// Progress is a node's report of one step.
type Progress struct {
	Round    uint64
	Step     string // standardise, train, evaluate
	Phase    protocol.Phase
	Status   protocol.Status
	Missed   error              // see Guard.Missed
	Finished *RoundReport       // set when the round is over
	Complete bool               // the study has finished, and the node only serves slower hospitals
	State    []byte             // the final state, with Complete
	Absences []Absence          // of the whole study, with Complete
	Ended    *node.AbortedError // set when the study was aborted
	NoUpdate string             // why this hospital has no update in this round
	Dealt    int                // values of this hospital's update, once it may have left in this round

	Certified protocol.Set // the hospitals whose updates are in the round's sum, from phase Open on

	Waited map[protocol.Party]time.Duration // with Finished: how long the round has waited here for each hospital

	WaitsUntil time.Time // for Status.Awaited

	Purpose       Purpose // as in Step
	TrainingRound int     // as Step.Trains
	Smallest      int     // minimum number of hospitals that the study and this step demand of a sum; the roster may demand more
}

// RoundReport describes a finished round. It holds nothing that the protocol has not revealed to all hospitals.
type RoundReport struct {
	Round    uint64           `json:"round"`
	Step     string           `json:"step"`
	Included []protocol.Party `json:"included"`
	Sum      protocol.Vector  `json:"-"`
	Set      protocol.Hash    `json:"-"`
	Started  time.Time        `json:"started"`
	Seconds  float64          `json:"seconds"`
	Unopened string           `json:"unopened,omitempty"` // why the round has no sum, or empty
	Trains   int              `json:"-"`                  // as in Step
	Barred   protocol.Set     `json:"-"`                  // as in Rule
}
