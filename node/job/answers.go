package job

import (
	"consilium/model/analysis"
	"consilium/node"
	"consilium/node/results"
	"consilium/node/study"
)

// keepAnswers returns the answers in the final state of a study. The methods compute them once: from then on they come from the study's
// folder.
func (p Place) keepAnswers(s *study.Study, state []byte) ([]analysis.Answer, error) {
	dir := node.StudyDir(p.Home, s.Hash())
	if stored, err := results.ReadStored(dir); err == nil && stored.IsOf(state) {
		return stored.Answers, nil
	}

	answers, err := Answers(s, state)
	if err != nil {
		return nil, err
	}
	return answers, results.Store(dir, state, answers)
}

// Answers computes the answers in a state. It returns none if the study asks no questions.
func Answers(s *study.Study, state []byte) ([]analysis.Answer, error) {
	if !s.Asks() {
		return nil, nil
	}
	var known analysis.Known
	if err := known.UnmarshalBinary(state); err != nil {
		return nil, err
	}
	if s.Privacy != nil && !s.Samples() {
		noisy, err := s.Questions().WithNoise(analysis.Noise{Privacy: s.Privacy.Stated()}) // the scale of the noise is stored in the state
		if err != nil {
			return nil, err
		}
		return noisy.Answer(known), nil
	}
	return s.Questions().Answer(known), nil
}
