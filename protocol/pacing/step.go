package pacing

import "consilium/protocol"

// MaxIdleRounds is the number of consecutive rounds without enough updates after which a study is aborted.
const MaxIdleRounds = 3

// Step says what kind of sum a round attempts. The zero value is an ordinary sum.
type Step struct {
	Training      bool // it need not wait for a hospital that keeps missing Deadlines.Training
	Optional      bool // the study continues without it
	RaisesMinimum bool // its first attempt demands more hospitals than a retry does, as in a training by DP-SGD
	Unnumbered    bool // it is no round of training for [Numbering]; only simulated studies say so
}

// Steps is implemented by a simulated study whose sums are not all ordinary.
type Steps interface {
	PacedStep(round uint64) Step
}

// Action is what a hospital does after a round. It is the same at every hospital.
type Action int

const (
	Apply     Action = iota // apply the sum, and go on to the next step
	Skip                    // go on to the next step without a sum
	Retry                   // attempt the same step in the next round
	Abort                   // end the study, because the openings were inconsistent or the sum is unusable
	AbortIdle               // end the study, because too few hospitals have had an update for MaxIdleRounds
)

// After returns what follows the outcome of a round that attempted the step after tries rounds without a sum.
//
// A step is retried only after a certified empty choice. An unusable sum aborts the study instead: if one hospital were in only one of two
// sums at the same model, their difference would be its update.
func (s Step) After(o protocol.Outcome, tries int) Action {
	attempts := tries + 1
	if s.RaisesMinimum { // a failure at the raised minimum does not count
		attempts--
	}

	switch {
	case o.Aborted != "" || o.Spoiled != "":
		return Abort
	case o.Unopened == "":
		return Apply
	case s.Optional:
		return Skip
	case len(o.Idle) > 0 && attempts >= MaxIdleRounds:
		return AbortIdle
	}
	return Retry
}

// HasFailed reports whether tries rounds without a sum include one that counts towards MaxIdleRounds.
func (s Step) HasFailed(tries int) bool { return tries > 1 || tries == 1 && !s.RaisesMinimum }

// IdleTimeout returns protocol.Config.IdleTimeout for a round with that stall timeout, after tries rounds without a sum. A failed update
// often succeeds the next time, so the first retry comes at once. It is an additional attempt: the later ones come when they
// would have without it.
func (s Step) IdleTimeout(tries int, stall uint32) uint64 {
	switch {
	case s.Optional || s.RaisesMinimum: // the one is never retried, and the other's first attempt is impatient anyway
		return 0
	case tries == 0:
		return 1
	}
	return uint64(stall / 2) // the timeout of the round before
}
