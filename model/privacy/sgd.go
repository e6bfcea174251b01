package privacy

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"sort"
)

// Settings describes a training by DP-SGD (Abadi et al. 2016) whose noise the hospitals add in shares. Zero stands for the default
// where there is one.
type Settings struct {
	Epsilon, Delta float64 // of the whole training
	Rounds         int     // gradient sums that are revealed at most
	Sampling       float64 // probability that a training patient is in the batch of a round; default 0.1
	Clip           float64 // bound on the Euclidean norm of a patient's gradient; default 1, which stored studies rely on

	// Setup is the share of the study's cost, as ρ, for one sum over all patients before the training. The default of 0.01 suits a
	// count.
	Setup float64
	// Noises is the number of hospitals whose noise is in every revealed sum and cannot be subtracted.
	Noises int
}

const (
	defaultSampling = 0.1
	defaultClip     = 1
	defaultSetup    = 0.01

	// The noise multiplier is a multiple of 1/multiplierGrid, so that hospitals agree on it although their logarithms may differ
	// in the last digit.
	multiplierGrid = 1000
	maxMultiplier  = 1000

	// The sampler's error counts e^ε times. Beyond this ε, at which the guarantee says next to nothing, δ does not cover all of it.
	maxAccountedEpsilon = 20
)

// SGD is a calibrated training. It reveals three kinds of sums, each with its own [Scale]: one before the training, a gradient in
// each round, and a few evaluations on the test patients.
type SGD struct {
	Settings
	Charge Charge // covers all of them
}

// Calibrate completes the settings, and finds the least noise with which the training is (ε, δ)-differentially private.
func Calibrate(s Settings) (*SGD, error) {
	s.Sampling = cmp.Or(s.Sampling, defaultSampling)
	s.Clip = cmp.Or(s.Clip, defaultClip)
	s.Setup = cmp.Or(s.Setup, defaultSetup)
	if err := s.check(); err != nil {
		return nil, err
	}

	charge := Charge{Rho: float64(s.Setup * Rho(s.Epsilon, s.Delta)), Steps: s.Rounds, Sampling: s.Sampling}
	delta := s.Delta - samplerDelta(min(s.Epsilon, maxAccountedEpsilon))
	if delta <= 0 {
		return nil, fmt.Errorf("privacy: delta = %v is below the error of the noise's sampler at epsilon = %v: raise it above %.1g",
			s.Delta, s.Epsilon, s.Delta-delta)
	}

	suffices := func(multiples int) bool {
		charge.Multiplier = float64(multiples) / multiplierGrid
		return Compose(delta, charge) <= s.Epsilon
	}

	enough := multiplierGrid // the search goes upwards, because Compose needs more orders for more noise
	for ; !suffices(enough); enough *= 2 {
		if enough > maxMultiplier*multiplierGrid {
			return nil, fmt.Errorf("privacy: no noise level keeps %d rounds with sampling = %v within epsilon = %v: raise epsilon, "+
				"or lower rounds or sampling", s.Rounds, s.Sampling, s.Epsilon)
		}
	}
	least := sort.Search(enough, func(multiples int) bool { return multiples > 0 && suffices(multiples) })
	charge.Multiplier = float64(least) / multiplierGrid
	return &SGD{s, charge}, nil
}

func (s Settings) check() error {
	switch {
	case !(s.Epsilon > 0 && s.Epsilon <= 100 && s.Delta > 0 && s.Delta < 1):
		return fmt.Errorf("privacy: epsilon must be in (0, 100] and delta in (0, 1), got epsilon = %v and delta = %v",
			s.Epsilon, s.Delta)
	case !(s.Sampling >= 1e-6 && s.Sampling <= 1):
		return fmt.Errorf("sampling %v: the probability that a patient is in a batch must be from 1e-6 to 1", s.Sampling)
	case !(s.Clip >= 1e-6 && s.Clip <= 1e6):
		return fmt.Errorf("clip %v: the bound on the norm of a patient's gradient must be from 1e-6 to 1e6", s.Clip)
	case s.Rounds < 1:
		return fmt.Errorf("privacy: a training needs at least one round, got %d", s.Rounds)
	case !(s.Setup > 0 && s.Setup < 1):
		return fmt.Errorf("privacy: the setup's share of the budget must be between 0 and 1, got %v", s.Setup)
	case s.Noises < 1:
		return errors.New("privacy: no hospital's noise is sure to be in every sum: raise smallest_set, or lower colluders")
	}
	return nil
}

// Sample draws a Poisson sample: each of the patients 0 to n−1 is in it with the probability Sampling, independently of the others.
// The accounting holds only if the seed is secret and used for one revealed sum, and if nothing that is revealed depends on the
// size of the sample.
func (m *SGD) Sample(seed [32]byte, n int) (patients []int) {
	random := rand.NewChaCha8(seed)
	threshold := uint64(math.Ldexp(m.Sampling, 63)) // rounded down
	for patient := range n {
		if random.Uint64()>>1 < threshold {
			patients = append(patients, patient)
		}
	}
	return patients
}

// SetupScale returns the scale of the sum before the training, in which a patient has a vector of that length and at most that norm.
func (m *SGD) SetupScale(length int, norm float64) (Scale, error) {
	return newScale(Bound(m.Charge.Rho, m.Noises), length, norm)
}

// GradientScale returns the scale of a round's sum of gradients. The mean gradient is the decoded sum divided by the expected size
// of the batch: Sampling times the noisy count of the training patients.
func (m *SGD) GradientScale(weights int) (Scale, error) {
	// The multiplier is the standard deviation of the guaranteed noise, Width·√Noises, divided by the sensitivity.
	return newScale(int64(Width*math.Sqrt(float64(m.Noises))/m.Charge.Multiplier), weights, m.Clip)
}

// Metrics returns the mechanism for so many evaluations of metrics with these ranges.
//
// No test patient is a training patient, so together the evaluations may cost any ρ whose line αρ lies below the curve of the
// gradients. Half of that curve's value at order 2 is such a ρ: the moment of order α is the expectation of a product over the
// α(α−1)/2 pairs of α draws, and by Harris's inequality at least the product of the pairs' expectations.
func (m *SGD) Metrics(ranges [][2]float64, evaluations int) (Metrics, error) {
	rho := float64(m.Rounds) * sampledGaussian(m.Sampling, m.Charge.Multiplier, minOrder) / minOrder

	// Each metric adds a pair (u, 1−u) of norm at most 1.
	scale, err := newScale(Bound(rho/float64(evaluations), m.Noises), 2*len(ranges), math.Sqrt(float64(len(ranges))))
	return Metrics{scale, ranges}, err
}
