package study

import (
	"consilium/node/study/defaults"
)

// withCallOptions returns the study with the default options in each call of nnet, and refuses a method that is retired. The other
// defaults depend on these calls.
func withCallOptions(s *Study, f Federation, read func(name string) ([]byte, error)) (*Study, error) {
	if err := s.Retired(); err != nil {
		return nil, err
	}
	if !s.Asks() || f.Without.CallOptions || s.Questions().Weights() == 0 {
		return s, nil
	}
	return Parse(defaults.WithCallOptions(s.Text()), read)
}
