package study

import (
	"cmp"
	"errors"

	"consilium/model"
	"consilium/model/analysis"
	"consilium/model/privacy"
	"consilium/protocol"
)

// DefaultDelta is the probability that the noise does not hide a patient, unless the study sets another one.
const DefaultDelta = 1e-5

// Privacy asks for noise that hides each single patient.
type Privacy struct {
	Epsilon float64 `toml:"epsilon"`         // largest cost of the study for each patient; below 1 is little
	Delta   float64 `toml:"delta,omitempty"` // default 1e-5
}

// checkPrivacy refuses what cannot be computed with noise. model.NewProgram checks how the model is trained.
func (s *Study) checkPrivacy() error {
	if s.Privacy == nil {
		return nil
	}
	return kinds[s.Kind()].noise()
}

// taskPrivacy returns how the study hides patients, or nil if it opens exact sums.
func (s *Study) taskPrivacy(t protocol.Thresholds) *model.Private {
	if s.Privacy == nil {
		return nil
	}
	return &model.Private{Epsilon: s.Privacy.Epsilon, Delta: cmp.Or(s.Privacy.Delta, DefaultDelta), Noises: s.minHonestNoises(t)}
}

// dpsgdSettings returns the settings of DP-SGD that come from [privacy] and the federation, or nil if the study opens exact sums.
// Thresholds of one party stand for a federation that is not known yet, which no setting is refused for.
func (s *Study) dpsgdSettings(t protocol.Thresholds) (*privacy.Settings, error) {
	p := s.taskPrivacy(t)
	if p == nil {
		return nil, nil
	}
	if t.Parties == 1 {
		p.Noises = protocol.MaxParties
	}
	return &privacy.Settings{Epsilon: p.Epsilon, Delta: p.Delta, Noises: p.Noises}, p.Check()
}

// WithSampling calibrates a network for the study's [privacy], smallest set and colluders.
func (s *Study) WithSampling(asked analysis.Together, t protocol.Thresholds) (*analysis.PrivateNetwork, error) {
	settings, err := s.dpsgdSettings(t)
	switch {
	case err != nil:
		return nil, err
	case settings == nil:
		return nil, errors.New("a network with differential privacy needs a study with [privacy]")
	}
	return asked.WithSampling(*settings, t.Parties)
}

// Noisy returns the study's questions with noise in their sums. It returns nil if the study opens exact sums.
func (s *Study) Noisy(t protocol.Thresholds) (*analysis.Noisy, error) {
	if s.Privacy == nil {
		return nil, nil
	}
	return WithNoise(s.Questions(), s.Privacy, s.Colluders, t)
}

// WithNoise adds noise to questions. Each sum covers all hospitals. Liars may add no noise, and colluders can subtract theirs.
func WithNoise(asked analysis.Together, p *Privacy, colluders int, t protocol.Thresholds) (*analysis.Noisy, error) {
	private := model.Private{
		Epsilon: p.Epsilon,
		Delta:   cmp.Or(p.Delta, DefaultDelta),
		Noises:  t.Parties - t.Liars - max(1, colluders),
	}
	if err := private.Check(); err != nil {
		return nil, err
	}
	return asked.WithNoise(analysis.Noise{Cost: private.Cost(), Certain: private.Noises, Hospitals: t.Parties})
}

// minHonestNoises returns how many hospitals' noise every sum has at least. That is the smallest set without the malicious hospitals, who
// may add none, and the colluders, who can subtract their own. The study assumes one colluder unless it sets a number.
func (s *Study) minHonestNoises(t protocol.Thresholds) int {
	return max(t.SmallestSet(), s.SmallestSet) - t.Liars - max(1, s.Colluders)
}

// Split divides a hospital's rows into training rows and test rows.
func (s *Study) Split(rows *model.Dataset) (train, test *model.Dataset, err error) {
	if s.Privacy != nil {
		return rows.SplitAlone(*s.TestFraction, s.Seed)
	}
	return rows.Split(*s.TestFraction, s.Seed)
}

// Cost returns the study's privacy cost for each patient, as ρ. It returns 0 for exact sums, for which no such bound is known.
func (s *Study) Cost() float64 {
	if s.Privacy == nil {
		return 0
	}
	return privacy.Rho(s.Privacy.Epsilon, cmp.Or(s.Privacy.Delta, DefaultDelta))
}

// Charge returns what the study is charged in a hospital's ledger. Where it trains by DP-SGD, Cost is only the ρ that comes to the
// same ε.
func (s *Study) Charge() privacy.Charge {
	if s.sampled != nil {
		return *s.sampled
	}
	return privacy.Charge{Rho: s.Cost()}
}

// Samples reports whether the study trains by DP-SGD, on secret random samples of the patients.
func (s *Study) Samples() bool { return s.sampled != nil }
