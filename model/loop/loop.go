// Package loop describes the training loop that consilium.fit has replaced in a script: its optimiser, its schedule, its batches and
// its epochs. The Python library reads these from the script's own objects, and a packed program records them as the table [loop].
//
// The nodes take their steps from that record alone, so no hospital's version of PyTorch can change a bit of the model.
package loop

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"consilium/model/optimiser"
)

// Loop has a zero value wherever the script leaves a setting to the study.
type Loop struct {
	Epochs    int  `toml:"epochs,omitzero" json:"epochs"`
	Batch     int  `toml:"batch,omitzero" json:"batch"`            // examples of all hospitals together
	FullBatch bool `toml:"full_batch,omitempty" json:"full_batch"` // every step takes all examples, whatever Batch says
	DropLast  bool `toml:"drop_last,omitempty" json:"drop_last"`   // an incomplete batch does not count towards an epoch
	NoTest    bool `toml:"no_test,omitempty" json:"no_test"`       // the script has passed no test examples

	// Best and Patience are the defaults of the study's keys of these names. Patience counts epochs.
	Best     string `toml:"best,omitempty" json:"best"`
	Patience int    `toml:"patience,omitzero" json:"patience"`
	// FineAUC gives a joint AUC four decimals in place of two. The node sets it when it packs a script that chooses by an AUC.
	FineAUC bool `toml:"fine_auc,omitempty" json:"-"`
	// BreaksTies, which the packs of release 0.17.0 have instead, lets the lower test loss decide between equal AUCs.
	BreaksTies bool `toml:"breaks_ties,omitempty" json:"-"`
	// PrivatePatience lets Patience end a private training at the default sampling. The packs of releases up to 0.18.0 lack it, and
	// their logged sums go on to the last round.
	PrivatePatience bool `toml:"private_patience,omitempty" json:"-"`

	// Classes is a digest of the numbers that a Dataset such as ImageFolder has given its classes, on which all hospitals must agree.
	Classes string `toml:"classes,omitempty" json:"classes"`

	Optimiser   string  `toml:"optimiser,omitempty" json:"optimiser"` // a name for optimiser.FindAny
	Momentum    float64 `toml:"momentum,omitzero" json:"momentum"`    // of Adam, β₁
	Beta2       float64 `toml:"beta2,omitzero" json:"beta2"`          // decay of the mean square: β₂, RMSprop's α, or Adadelta's ρ
	Epsilon     float64 `toml:"epsilon,omitzero" json:"epsilon"`
	MaxGradNorm float64 `toml:"max_grad_norm,omitzero" json:"max_grad_norm"` // bounds the L2 norm of the joint gradient

	Sampler *Sampler `toml:"sampler" json:"sampler"`
	Plateau *Plateau `toml:"plateau" json:"plateau"`
	Groups  []Group  `toml:"group" json:"groups"`
}

// Group is a parameter group of the optimiser.
type Group struct {
	Tensors []string  `toml:"tensors" json:"tensors"`
	Rates   []float64 `toml:"rates" json:"rates"`          // by epoch; the last one holds from then on
	L2      float64   `toml:"l2,omitzero" json:"l2"`       // weight decay that is added to the gradient, as by SGD and Adam
	Decay   float64   `toml:"decay,omitzero" json:"decay"` // decoupled weight decay, as by AdamW
}

const (
	// AllExamples is the largest batch of a study, and stands for a full batch.
	AllExamples = 1 << 24

	maxEpochs = 1_000_000
	maxRate   = 1000
)

// Check refuses a loop that the nodes could not follow. weights names the tensors that are trained.
func (l *Loop) Check(weights []string) error {
	_, isKnown := optimiser.FindAny(l.Optimiser)
	switch {
	case l.Epochs < 0 || l.Epochs > maxEpochs || l.Batch < 0:
		return fmt.Errorf("epochs must be from 1 to %d, and the batch size positive, got %d and %d", maxEpochs, l.Epochs, l.Batch)
	case !isNonNegative(l.MaxGradNorm):
		return fmt.Errorf("max_grad_norm must be a positive number, got %v", l.MaxGradNorm)
	case l.Sampler.check() != nil:
		return l.Sampler.check()
	case l.Optimiser == "" && l.Groups == nil && l.Plateau == nil:
		return nil
	case !isKnown:
		return fmt.Errorf("the optimiser %.40q is unknown to this release: upgrade the node", l.Optimiser)
	case !isFraction(l.Momentum) || !isFraction(l.Beta2):
		return fmt.Errorf("momentum, betas, alpha and rho must be at least 0 and below 1, got %v and %v", l.Momentum, l.Beta2)
	case l.Config().Moments >= 2 && !(l.Epsilon >= 1e-12 && l.Epsilon <= 1):
		return fmt.Errorf("the optimiser's eps must be from 1e-12 to 1, got %v", l.Epsilon)
	}
	return errors.Join(l.checkGroups(weights), l.Plateau.check())
}

func (l *Loop) checkGroups(weights []string) error {
	var grouped []string
	for _, g := range l.Groups {
		if len(g.Rates) == 0 || !(slices.Min(g.Rates) >= 0 && slices.Max(g.Rates) <= maxRate) {
			return fmt.Errorf("the learning rate of every epoch must be from 0 to %d: check the scheduler", maxRate)
		}
		if !isNonNegative(g.L2) || !isNonNegative(g.Decay) {
			return errors.New("weight_decay must be a number of at least 0")
		}
		grouped = append(grouped, g.Tensors...)
	}

	slices.Sort(grouped)
	if !slices.Equal(grouped, slices.Sorted(slices.Values(weights))) {
		return errors.New("the optimiser's groups must list each trained parameter once, and nothing else")
	}
	if l.PeakRate() == 0 {
		return errors.New("all learning rates are 0, so the model would learn nothing")
	}
	return nil
}

func isFraction(x float64) bool    { return x >= 0 && x < 1 }
func isNonNegative(x float64) bool { return x >= 0 && x <= math.MaxFloat32 }

// Config returns the optimiser's hyperparameters, without a rate.
func (l *Loop) Config() optimiser.Config {
	method, _ := optimiser.FindAny(l.Optimiser) // Check has refused an unknown one
	return optimiser.Config{Method: method, Beta1: l.Momentum, Beta2: l.Beta2, Epsilon: l.Epsilon, Unbiased: true}
}

// BatchSize returns the value of a study's key batch that stands for the script's batches, or 0.
func (l *Loop) BatchSize() int {
	if l.FullBatch {
		return AllExamples
	}
	return min(l.Batch, AllExamples)
}

// PeakRate returns the highest learning rate of any group in any epoch, or 0 without an optimiser.
func (l *Loop) PeakRate() (rate float64) {
	for _, g := range l.Groups {
		rate = max(rate, slices.Max(g.Rates))
	}
	return rate
}

// HasSchedule reports whether a learning rate changes, or may change, during the training.
func (l *Loop) HasSchedule() bool {
	return l.Plateau != nil || slices.ContainsFunc(l.Groups, func(g Group) bool { return len(g.Rates) > 1 })
}

// HasDecay reports whether any group has a weight decay.
func (l *Loop) HasDecay() bool {
	return slices.ContainsFunc(l.Groups, func(g Group) bool { return g.L2 != 0 || g.Decay != 0 })
}

// RateIn returns the learning rate of an epoch, counted from 0.
func (g Group) RateIn(epoch int) float64 { return g.Rates[min(epoch, len(g.Rates)-1)] }

// HasBatchesOf reports whether the script's loader at some hospital agrees with the packed one. A fixed size may equal the number of
// that hospital's examples by chance.
func (l *Loop) HasBatchesOf(found *Loop) bool {
	if l.FullBatch {
		return found.FullBatch
	}
	return l.Batch == found.Batch && l.DropLast == found.DropLast
}

// HasStepsOf reports whether the script's other objects at some hospital agree with the packed ones. Rates may differ by as much as
// they do between versions of PyTorch.
func (l *Loop) HasStepsOf(found *Loop) bool {
	tolerance := 1e-6 * l.PeakRate()
	isSame := func(a, b Group) bool {
		for epoch := range max(len(a.Rates), len(b.Rates)) {
			if len(b.Rates) == 0 || !(math.Abs(a.RateIn(epoch)-b.RateIn(epoch)) <= tolerance) {
				return false
			}
		}
		return a.L2 == b.L2 && a.Decay == b.Decay && slices.Equal(a.Tensors, b.Tensors)
	}

	hasSamePlateau := l.Plateau == found.Plateau || l.Plateau != nil && found.Plateau != nil && *l.Plateau == *found.Plateau
	return l.Epochs == found.Epochs && l.MaxGradNorm == found.MaxGradNorm && l.Config() == found.Config() && hasSamePlateau &&
		l.Best == found.Best && l.Patience == found.Patience && slices.EqualFunc(l.Groups, found.Groups, isSame)
}
