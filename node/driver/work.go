package driver

import "consilium/protocol"

// Work defines what each round of a study sums, and what follows from the sum. The state is passed from round to round and must be
// byte-for-byte identical at every hospital.
type Work interface {
	// Start returns the state before the first round.
	Start() ([]byte, error)
	// Next describes the sum of the round after a state, or returns false if the study is over.
	Next(state []byte) (Step, bool, error)
	// Update returns this hospital's vector, with its noise, or nil if it has none. It runs concurrently with the other methods.
	Update(Attempt) (protocol.Vector, error)
	// Apply returns the state after a sum over the included hospitals. An error ends the study, so it must be the same at every
	// hospital.
	Apply(state []byte, sum protocol.Vector, included []protocol.Party) ([]byte, error)
	// Close makes a running Update return. It is called when the node leaves the study.
	Close()
}

// Step describes the vector that a round sums.
type Step struct {
	Name         string // for progress reports; part of the round's description
	Length       int    // values in a vector
	FractionBits int    // of their fixed-point encoding
	Limit        int64  // largest |value| of one hospital
	Smallest     int    // minimum number of hospitals in the sum, if higher than the study's and the roster's
	Trains       int    // the training round that this sum completes, from 1; 0 for any other sum
	Noisy        bool   // Work.Update adds differential privacy noise; Limit must leave room for it
	Terms
}

// Purpose says what a sum is for. It is zero if the Work does not say.
type Purpose struct {
	Gives      string // such as "the number of patients"
	Number, Of int    // among the sums that prepare a training; Of is 0 for any other sum
}

// Terms are the special conditions of a sum. They are zero for an ordinary one.
type Terms struct {
	// Charged numbers the sums of a private training from 1, in their order. A hospital contributes to each at most once: see stepMark.
	// It is 0 for all other sums.
	Charged int
	// LastSet is the number of hospitals in the previous sum of a private training, or 0: see [Step.Surplus].
	LastSet int
	// Skippable marks a charged step that Work.Apply passes over if it gets nil: see skipOpenedStep.
	Skippable bool
	// Prepares marks a sum before the first gradient of a private training: see Config.WaitsUntil.
	Prepares bool

	// Noise and Cost are for the Work and the Guard, which get them back with each Attempt.
	Noise Noise
	Cost  float64 // the ρ of this sum alone; 0 if the study is charged as a whole

	Purpose Purpose // only for people

	Wraps bool // values are words of 32 bits, and are summed modulo 2³²; see protocol.Description

	// Once marks a sum that depends on the hospitals' error memories. A second sum at its model, even over the same set, could differ
	// from it by the memory of one hospital that has restarted. The Guard enforces it.
	Once bool

	// Contributors, unless it is empty, has the only hospitals that may be in the sum; the others abstain. Such a round is never
	// repeated: if it ends without a sum, Work.Apply gets nil.
	Contributors protocol.Set
	Exact        bool // the sum needs all contributors
	Voluntary    bool // a contributor that is missing from the sum does not count as absent
}

// Noise says from what a hospital derives the noise of a noisy sum, besides its key, the state and the update.
type Noise int

const (
	NoiseOfStudy Noise = iota // from the study
	NoiseOfTable              // from the table too; the sum is charged under the name of its noise
	NoiseOfRound              // from the table, the round and its surplus too, as is the seed of the sum's batch
	NoNoise                   // the update has its own, or the others' noise is sized to do without this hospital's
)

// IsOptional reports whether the study continues without this sum if the round ends without one.
func (s Step) IsOptional() bool { return s.Contributors != protocol.Set{} }

// Attempt is one round's attempt at a step. A round without a sum is followed by another attempt from the same state.
type Attempt struct {
	Round    uint64
	State    []byte
	Step     Step
	Smallest int // minimum number of hospitals that the study and the step demand; the roster may demand more
	Surplus  int // by how many hospitals this round raises the minimum: see [Step.Surplus]
}

// attempt describes the position's round.
func (n *Node) attempt() Attempt {
	return Attempt{
		Round:    n.round,
		State:    n.state,
		Step:     n.step,
		Smallest: n.study.smallestSet(n.step),
		Surplus:  n.study.Surplus(n.thresholds(), n.step, n.tries),
	}
}
