package analysis

import (
	"errors"
	"fmt"

	"consilium/model/analysis/internal/dp"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/nnet"
	"consilium/model/privacy"
	"consilium/model/table"
)

// PrivateNetwork trains the network of a study's only question by DP-SGD, or by the sums of adaptive = TRUE. Each hospital adds the noise
// of [privacy.AddNoise] to every word of every sum that has none of its own. As with [Noisy], the guarantee holds whatever the question
// selects, so no rule on small groups applies. [Together.Answer] and [Together.Trainings] read its state.
type PrivateNetwork struct {
	questions Together
	training  nnet.Training
	mechanism *privacy.SGD

	hospitals, spare int // in the federation, and how many of them the smallest set lacks
}

// NoisySum describes a sum of a [PrivateNetwork].
type NoisySum = nnet.NoisySum

// AdaptiveRevision is the value of the option revision that selects the current method of adaptive = TRUE.
const AdaptiveRevision = nnet.Revision

var errPrivateNetworkAlone = errors.New("with [privacy] a network takes the whole budget of its study: ask it in a study of its own")

// TrainsPrivately reports whether the only question is a network that was read with [Context.Private].
func (t Together) TrainsPrivately() bool { return len(t) == 1 && t[0].trainsPrivately() }

// IsAdaptive reports whether that network has adaptive = TRUE.
func (t Together) IsAdaptive() bool { return t.TrainsPrivately() && t[0].network().Adaptive != nil }

func (q *Question) trainsPrivately() bool { return q.network() != nil && q.network().IsPrivate }

// WithSampling calibrates the noise of a private network for a federation of so many hospitals. The settings give ε, δ and the number
// of noises; the others come from the question.
func (t Together) WithSampling(s privacy.Settings, hospitals int) (*PrivateNetwork, error) {
	if !t.TrainsPrivately() {
		return nil, errPrivateNetworkAlone
	}

	training, mechanism, err := t[0].network().Calibrate(s, hospitals)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", t[0].Text, err)
	}
	return &PrivateNetwork{questions: t, training: training, mechanism: mechanism, hospitals: hospitals}, nil
}

// SetSmallest tells the network for which smallest set it was calibrated. A count of all hospitals has less noise than that.
func (n *PrivateNetwork) SetSmallest(hospitals int) { n.spare = max(0, n.hospitals-hospitals) }

// For returns the network as one member trains it: the one with a number, from 1. The secret draws its nominations, and must serve no other
// member or study.
func (n *PrivateNetwork) For(member int, secret [32]byte) *PrivateNetwork {
	own := *n
	if fitting, nominates := n.training.(*nnet.Fitting); nominates {
		own.training = fitting.For(member, secret)
	}
	return &own
}

// Nominations returns, by input, the unlisted texts that a member with a secret shows to all others, so that they become levels. It is nil
// unless the only question has adaptive = TRUE.
func (t Together) Nominations(rows *table.Table, g privacy.Guarantee, secret [32]byte) map[string][]string {
	if !t.IsAdaptive() {
		return nil
	}
	return t[0].network().Nominations(t[0].usable(rows), g, &secret)
}

// SureNominations returns those that nearly any secret draws. They have no noise, and must stay in the hospital.
func (t Together) SureNominations(rows *table.Table, g privacy.Guarantee) map[string][]string {
	if !t.IsAdaptive() {
		return nil
	}
	return t[0].network().Nominations(t[0].usable(rows), g, nil)
}

// Questions returns the one question.
func (n *PrivateNetwork) Questions() Together { return n.questions }

// Charge returns the privacy cost of all sums together.
func (n *PrivateNetwork) Charge() privacy.Charge { return n.mechanism.Charge }

// Rounds returns the number of training rounds.
func (n *PrivateNetwork) Rounds() int { return n.questions[0].network().Rounds }

// Clip returns the bound on the L2 norm of one patient's gradient.
func (n *PrivateNetwork) Clip() float64 { return n.mechanism.Clip }

// Spent returns the ρ of the sums that have led to a state, and that of the coming sum. It reports false unless each has its own cost.
func (n *PrivateNetwork) Spent(known Known) (rho, next float64, isSeparate bool) {
	if fitting, is := n.training.(*nnet.Fitting); is {
		return fitting.Spent(n.state(known))
	}
	return 0, 0, false
}

// MinPatients returns about how many patients all hospitals together need if the call has adaptive = TRUE, and otherwise 0. It follows
// from the inputs and the budget alone, so people can read it before anything is spent.
func (n *PrivateNetwork) MinPatients() int {
	if fitting, is := n.training.(*nnet.Fitting); is {
		return dp.RoundCount(fitting.MinPatients(n.spare))
	}
	return 0
}

// Size returns the length of the longest sum, and the largest magnitude of a hospital's word with its noise.
func (n *PrivateNetwork) Size() (length int, limit int64) { return n.training.Size() }

// NextSum describes the coming sum.
func (n *PrivateNetwork) NextSum(known Known) (NoisySum, error) {
	return n.training.Next(n.state(known))
}

// Add returns this hospital's part of the coming sum, without noise. The seed draws the batch: it must be secret, and must not be used
// for another sum that is revealed. Test patients are those of rows.HeldBack, or else are drawn by rows.Secrets.
//
// The sum may be revealed only if its set has surplus ≥ 0 more hospitals than the smallest for which the network was calibrated. The
// guarantee rests on the caller enforcing that minimum.
func (n *PrivateNetwork) Add(known Known, rows *table.Table, seed [32]byte, surplus int) []int64 {
	return n.training.Add(n.state(known), n.questions[0].usable(rows), seed, surplus)
}

// Take returns what is known after a noisy sum, to which so many helpers without patients have added their noise.
func (n *PrivateNetwork) Take(known Known, sum []int64, helpers int) (Known, error) {
	next, err := n.training.Take(n.state(known), sum, helpers)
	if err != nil {
		return nil, err
	}
	return n.questions.With(known, 0, Known(next)), nil
}

// Cost says what the privacy has cost against the same training without it. It needs all tables, so it is for rehearsals.
func (n *PrivateNetwork) Cost(known Known, tables []*table.Table) string {
	return n.questions[0].network().Cost(n.state(known), n.questions[0].usableOfEach(tables))
}

func (n *PrivateNetwork) state(known Known) engine.State {
	return engine.State(n.questions.Of(known, 0))
}
