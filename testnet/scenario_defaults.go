package testnet

import (
	"github.com/BurntSushi/toml"

	"consilium/node/study"
)

// settle gives the scenario's study the defaults of a new one, chooses its scheme, and takes the thresholds of its rounds from it.
func (s *scenario) settle() error {
	settings, err := s.completedSettings()
	if err != nil {
		return err
	}
	if err := s.setStudy(settings, s.readStudyFile); err != nil {
		return err
	}

	if s.why, err = s.study.Settle(s.t); err != nil {
		return err
	}
	s.t = s.study.RoundThresholds(s.t)
	return nil
}

// completedSettings returns the scenario's settings with the defaults that a new study gets.
func (s *scenario) completedSettings() (settings study.Study, err error) {
	// A key that is written out gets no default, even if its value is zero.
	text, err := toml.Marshal(study.KeysSet(s.settings))
	if err != nil {
		return settings, err
	}
	written, err := study.Parse(text, s.readStudyFile)
	if err != nil {
		return settings, err
	}

	completed, err := study.Complete(written, study.Federation{Thresholds: s.t}, s.readStudyFile)
	if err != nil {
		return settings, err
	}
	err = toml.Unmarshal(completed.Text(), &settings)

	// A private run draws its noise from the study's hash, so with the number a saved run would not repeat under the next release.
	settings.Computation = 0
	return settings, err
}

// readStudyFile returns a file that makeStudy has read.
func (s *scenario) readStudyFile(name string) ([]byte, error) { return s.studyFiles[name], nil }
