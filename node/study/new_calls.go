package study

import (
	"consilium/node/study/defaults"
)

// withCallOptions returns the study with the default options in each call of nnet, and refuses a method that is retired. The other
// defaults depend on these calls.
func withCallOptions(s *Study, read func(name string) ([]byte, error)) (*Study, error) {
	if err := s.RetiredIfNew(); err != nil {
		return nil, err
	}
	if s.Asks() && s.Questions().Weights() > 0 {
		var err error
		if s, err = Parse(defaults.WithCallOptions(s.Text()), read); err != nil {
			return nil, err
		}
	}
	return s, s.Retired()
}

// RetiredIfNew is [Study.Retired] for a study that [Complete] has yet to see. That gives adaptive = TRUE the current revision.
func (s *Study) RetiredIfNew() error {
	if s.isAdaptive() {
		return nil
	}
	return s.Retired()
}
