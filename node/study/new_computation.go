package study

import (
	"bytes"
	"fmt"

	"consilium/node/study/defaults"
	"consilium/protocol"
)

// withComputation returns the study with this release's number of the computation, by which later releases know who has written it.
func withComputation(s *Study, read func(name string) ([]byte, error)) (*Study, error) {
	switch number := s.Kind().Computation(); s.Computation {
	case number:
		return s, nil
	case 0:
		if numbered, err := Parse(defaults.WithComputation(s.Text(), number), read); err == nil {
			return numbered, nil
		}
	}
	return nil, fmt.Errorf("computation = %d is not this release's number: leave the key out, since a new study gets it by itself", s.Computation)
}

// LacksDefaults reports whether a stored study, which is not settled yet, leaves open a key or an option of nnet that a new
// one would get. carry does not count, since it depends on the proposer's earlier studies.
func LacksDefaults(s *Study, t protocol.Thresholds, read func(name string) ([]byte, error)) bool {
	f := Federation{Thresholds: t}
	if completed, err := withCallOptions(s, read); err != nil || !bytes.Equal(completed.Text(), s.Text()) {
		return true
	}

	trial := *s
	trial.Carry = new(false)
	return nextDefault(&trial, f) != nil || withMasked(s, f, read) != nil
}
