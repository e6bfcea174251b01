package study

import (
	"cmp"
	"errors"
	"math"

	"consilium/model"
	"consilium/model/analysis"
	"consilium/model/privacy"
	"consilium/protocol"
)

// DefaultDelta is the δ of (ε, δ)-differential privacy, unless the study sets another one.
const DefaultDelta = 1e-5

// Privacy is the table [privacy], which asks for (ε, δ)-differential privacy for each patient.
type Privacy struct {
	Epsilon float64 `toml:"epsilon"`         // largest cost of the study for each patient; below 1 is little
	Delta   float64 `toml:"delta,omitempty"` // default 1e-5
}

// Stated returns ε and δ as approvals and results state them.
func (p *Privacy) Stated() privacy.Guarantee {
	return privacy.Guarantee{Epsilon: p.Epsilon, Delta: cmp.Or(p.Delta, DefaultDelta)}
}

// Rho returns the ρ of zCDP that the study may spend. It is 0 without [privacy], and for an ε or δ that no study can have.
func (p *Privacy) Rho() float64 {
	if p == nil {
		return 0
	}
	if g := p.Stated(); g.Epsilon > 0 && g.Epsilon < math.Inf(1) && g.Delta > 0 && g.Delta < 1 {
		return privacy.Rho(g.Epsilon, g.Delta)
	}
	return 0
}

// checkPrivacy refuses [privacy] in a kind of study that reveals no sums to add noise to. model.NewProgram checks how a task's model
// is trained.
func (s *Study) checkPrivacy() error {
	if s.Privacy == nil {
		return nil
	}
	if s.Exact {
		return ErrExactWithNoise
	}
	return kinds[s.Kind()].noise()
}

// taskPrivacy returns the parameters of differential privacy in this federation, or nil if the study reveals exact sums.
func (s *Study) taskPrivacy(t protocol.Thresholds) *model.Private {
	if s.Privacy == nil {
		return nil
	}
	return &model.Private{Epsilon: s.Privacy.Epsilon, Delta: cmp.Or(s.Privacy.Delta, DefaultDelta), Noises: s.minHonestNoises(t)}
}

// dpsgdSettings returns the settings of DP-SGD that come from [privacy] and the federation, or nil if the study reveals exact sums.
// Thresholds of one party stand for a federation that is not known yet. They get the most hospitals' noise, so that no setting is
// refused for lack of it.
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

	network, err := asked.WithSampling(*settings, t.Parties)
	if err == nil {
		network.SetSmallest(s.minNoises(t))
	}
	return network, err
}

// Noisy returns the study's questions with noise in their sums. It returns nil if the study opens exact sums.
func (s *Study) Noisy(t protocol.Thresholds) (*analysis.Noisy, error) {
	if s.Privacy == nil {
		return nil, nil
	}
	return s.WithNoise(s.Questions(), t)
}

// WithNoise calibrates questions for the study's [privacy]. Each sum covers all members, but the noise has to suffice without the
// malicious ones, who may add none, and without the colluders, who can subtract their own.
func (s *Study) WithNoise(asked analysis.Together, t protocol.Thresholds) (*analysis.Noisy, error) {
	p := s.Privacy
	private := model.Private{
		Epsilon: p.Epsilon,
		Delta:   cmp.Or(p.Delta, DefaultDelta),
		Noises:  t.Parties - t.Liars - max(1, s.Colluders),
	}
	if err := private.Check(); err != nil {
		return nil, err
	}
	return asked.WithNoise(analysis.Noise{
		Cost:      private.Cost(),
		Certain:   private.Noises,
		Hospitals: t.Parties,
		Helpers:   len(s.Helpers),
		Privacy:   p.Stated(),
	})
}

// minNoises returns how many members add noise to every sum at least, if all are honest. The helpers of a program add none.
func (s *Study) minNoises(t protocol.Thresholds) int {
	if s.Kind() == Program {
		return s.smallestSet(t)
	}
	return max(s.smallestSet(t), s.MinMembers(t))
}

// minHonestNoises is minNoises without the malicious members, who may add none, and the colluders, who can subtract their own. Either may
// be helpers. The study assumes one colluder unless it sets a number.
func (s *Study) minHonestNoises(t protocol.Thresholds) int {
	return s.minNoises(t) - t.Liars - max(1, s.Colluders)
}

// Split divides a hospital's rows into training rows and test rows.
func (s *Study) Split(rows *model.Dataset) (train, test *model.Dataset, err error) {
	// Split is stratified, so one patient more can move others between the parts, which the noise would not cover. SplitAlone
	// decides for each row by itself.
	if s.Privacy != nil {
		return rows.SplitAlone(*s.TestFraction, s.Seed)
	}
	return rows.Split(*s.TestFraction, s.Seed)
}

// Cost returns the study's privacy cost for each patient, as the ρ of zero-concentrated differential privacy. It returns 0 for exact
// sums, for which no such bound is known.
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

// Spent returns the ρ of the sums in the last state of a private study. If it was stopped, one more may have been revealed. It is the
// whole cost if the study does not pay sum by sum, or the state is unreadable.
func (s *Study) Spent(t protocol.Thresholds, state []byte, wasStopped bool) float64 {
	var known analysis.Known
	if s.Kind() != Questions || known.UnmarshalBinary(state) != nil {
		return s.Charge().Rho
	}

	if !s.Samples() {
		if noisy, err := s.Noisy(t); err == nil && !wasStopped {
			return noisy.Spent(known)
		}
	} else if network, err := s.WithSampling(s.Questions(), t); err == nil {
		if rho, next, isSeparate := network.Spent(known); isSeparate {
			return rho + next // a state that is final has no next sum
		}
	}
	return s.Charge().Rho
}

// Samples reports whether the study trains a program or a network with differential privacy. All but a regression with adaptive = TRUE
// use DP-SGD, on secret random samples of the patients.
func (s *Study) Samples() bool { return s.sampled != nil }

// Prepares reports whether the study is a private training, whose sums before the first gradient wait for all hospitals.
func (s *Study) Prepares() bool { return s.Samples() || s.Privacy != nil && s.Kind() == Program }

// ProtectsExamples reports whether the study's epsilon covers each example of a script, and not each patient.
func (s *Study) ProtectsExamples() bool {
	return s.Privacy != nil && s.external != nil && s.external.bundle.ProtectsExamples()
}

// unit returns the noun for what the study's epsilon protects.
func (s *Study) unit() string { return privacy.Unit(s.ProtectsExamples()) }
