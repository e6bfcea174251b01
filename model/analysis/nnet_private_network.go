package analysis

import (
	"errors"
	"fmt"

	"consilium/model/analysis/internal/adaptive"
	"consilium/model/analysis/internal/dp"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/nnet"
	"consilium/model/privacy"
	"consilium/model/table"
)

// PrivateNetwork trains the network of a study's only question by DP-SGD, or by the sums of adaptive = TRUE. Each hospital adds the noise
// of [privacy.AddNoise] to every word of every sum that [PrivateNetwork.NeedsNoise]. As with [Noisy], the guarantee holds whatever the
// question selects, so no rule on small groups applies. [Together.Answer] and [Together.Trainings] read its state.
type PrivateNetwork struct {
	questions Together
	training  *nnet.Private
}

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

	training, err := t[0].network().Calibrate(s, hospitals)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", t[0].Text, err)
	}
	return &PrivateNetwork{t, training}, nil
}

// SetSmallest tells the network for which smallest set it was calibrated. A count of all hospitals has less noise than that.
func (n *PrivateNetwork) SetSmallest(hospitals int) {
	n.training.Spare = max(0, n.training.Hospitals-hospitals)
}

// For returns the network as one member trains it: the one with a number, from 1. The secret draws its nominations, and must serve no other
// member or study.
func (n *PrivateNetwork) For(member int, secret [32]byte) *PrivateNetwork {
	own := *n.training
	own.Nominator = nnet.Nominator{Member: member, Secret: secret}
	own.Cache = &adaptive.RowCache{}
	return &PrivateNetwork{n.questions, &own}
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

// NeedsNoise is false for the sum that carries the nominations, which noise would destroy. They have passed a noisy threshold already.
func (n *PrivateNetwork) NeedsNoise(known Known) bool { return n.training.NeedsNoise(n.state(known)) }

// Questions returns the one question.
func (n *PrivateNetwork) Questions() Together { return n.questions }

// Charge returns the privacy cost of all sums together.
func (n *PrivateNetwork) Charge() privacy.Charge { return n.training.Mechanism.Charge }

// StepCost returns the ρ of the sum with a number: see [PrivateNetwork.PrivateStep]. It reports false for DP-SGD, whose sampled steps
// are charged together.
func (n *PrivateNetwork) StepCost(number int) (rho float64, isSeparate bool) {
	if n.training.Adaptive == nil || n.Charge().Steps > 0 {
		return 0, false
	}
	return n.Charge().Rho * n.training.Adaptive.Share(number), true
}

// Spent returns the ρ of the sums that have led to a state, and that of the coming sum. It reports false unless each has its own cost.
func (n *PrivateNetwork) Spent(known Known) (rho, next float64, isSeparate bool) {
	if _, isSeparate = n.StepCost(1); !isSeparate || n.training.Retired != nil {
		return 0, 0, false
	}
	f, err := n.training.Adaptive.Load(n.state(known))
	if err == nil && !f.Done() {
		next, _ = n.StepCost(f.Number)
	}
	return n.Charge().Rho * f.Spent(), next, err == nil
}

// Clip returns the bound on the L2 norm of one patient's gradient.
func (n *PrivateNetwork) Clip() float64 { return n.training.Mechanism.Clip }

// MinPatients returns about how many patients all hospitals together need if the call has adaptive = TRUE, and otherwise 0. It follows
// from the inputs and the budget alone, so people can read it before anything is spent.
func (n *PrivateNetwork) MinPatients() int {
	if n.training.Adaptive == nil {
		return 0
	}
	return dp.RoundCount(n.training.MinPatients())
}

// Size returns the length of the longest sum, and the largest magnitude of a hospital's word with its noise.
func (n *PrivateNetwork) Size() (length int, limit int64) {
	return n.training.Longest(), n.training.Limit()
}

// Next returns the length of the coming sum, or 0 at the end.
func (n *PrivateNetwork) Next(known Known) int { return n.training.Length(n.state(known)) }

// Add returns this hospital's part of the coming sum, without noise. The seed draws the batch: it must be secret, and must not be used
// for another sum that is revealed. Test patients are those of rows.HeldBack, or else are drawn by rows.Secrets.
func (n *PrivateNetwork) Add(known Known, rows *table.Table, seed [32]byte) []int64 {
	return n.AddWithSurplus(known, rows, seed, 0)
}

// AddWithSurplus is Add for a sum that is revealed only if its set has surplus ≥ 0 more hospitals than the smallest for which the
// network was calibrated. The guarantee rests on the caller enforcing that minimum.
func (n *PrivateNetwork) AddWithSurplus(known Known, rows *table.Table, seed [32]byte, surplus int) []int64 {
	return n.training.Add(n.state(known), n.questions[0].usable(rows), seed, surplus)
}

// PrivateStep returns the number, from 1, of the coming sum among those that the training is charged for, and the number of hospitals
// in the sum before it, or 0 if that is unknown.
func (n *PrivateNetwork) PrivateStep(known Known) (number, lastSet int, err error) {
	return n.training.Position(n.state(known))
}

// Purpose says what the sum with the number of a PrivateStep gives, under adaptive = TRUE, and if it prepares the training, how many do.
func (n *PrivateNetwork) Purpose(number int) (gives string, preparations int) {
	if n.training.Adaptive == nil {
		return "", 0
	}
	return n.training.Adaptive.Purpose(number)
}

// Take returns what is known after a noisy sum.
func (n *PrivateNetwork) Take(known Known, sum []int64) (Known, error) {
	next, err := n.training.Take(n.state(known), sum)
	if err != nil {
		return nil, err
	}
	return n.questions.With(known, 0, Known(next)), nil
}

// WithHelpers returns the network for taking a sum to which so many members without patients have added their noise.
func (n *PrivateNetwork) WithHelpers(count int) *PrivateNetwork {
	training := *n.training
	training.Helping = count
	return &PrivateNetwork{n.questions, &training}
}

// Cost says what the privacy has cost against the same training without it. It needs all tables, so it is for rehearsals.
func (n *PrivateNetwork) Cost(known Known, tables []*table.Table) string {
	return n.training.Cost(n.state(known), n.questions[0].usableOfEach(tables))
}

func (n *PrivateNetwork) state(known Known) engine.State {
	return engine.State(n.questions.Of(known, 0))
}
