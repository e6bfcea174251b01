package study

import (
	"fmt"

	"consilium/node/study/defaults"
	"consilium/node/trainer/footprint"
	"consilium/protocol"
)

// This file gives a new study its defaults, whether it is proposed, rehearsed or run by hand.
//
// A key that a study lacks must keep its meaning, because stored studies were approved and begun with it. A better default is therefore
// written into the text of each new study. Package defaults edits the text, and this one, which can import study, decides on the edits.

// Federation is what the defaults depend on, besides the study.
type Federation struct {
	Thresholds protocol.Thresholds

	// Carried says whether the training that a study repeats has carried gradients, or returns nil if it repeats none. It may be nil.
	Carried func(*Study) *bool
}

// maxSteps bounds the defaults that one study can take. Each is taken once, so only a fault in [nextDefault] can reach it.
const maxSteps = 32

// Complete returns a study with all the defaults that it lacks. It must not be settled yet. read reads the files that it names.
func Complete(s *Study, f Federation, read func(name string) ([]byte, error)) (*Study, error) {
	s, err := withCallOptions(s, read)
	if err != nil {
		return nil, err
	}

	for range maxSteps {
		text := nextDefault(s, f)
		if text == nil {
			if masked := withMasked(s, f, read); masked != nil {
				s = masked
			}
			return withComputation(s, read)
		}

		if s, err = Parse(text, read); err != nil {
			return nil, err
		}
	}
	return nil, fmt.Errorf("cannot complete %s: it still lacks a default after %d were added. Report this fault, with the study file",
		s.Name, maxSteps)
}

// nextDefault is one step of [Complete]. It returns the study's text with one more default, or nil if it lacks none but the scheme.
func nextDefault(s *Study, f Federation) []byte {
	if quorum := QuorumForColluders(s, f.Thresholds); quorum != "" {
		return defaults.WithQuorum(s.Text(), quorum)
	}

	switch {
	case s.DefaultsToSafeQuorum(f.Thresholds):
		return defaults.WithSafeQuorum(s.Text())
	case s.DefaultsToFullest():
		return defaults.WithFullest(s.Text())
	}
	if text := withPrivateDefaults(s, f.Thresholds); text != nil {
		return text
	}

	switch {
	case s.Stopping == "" && mayStopEarly(s, f.Thresholds):
		return defaults.WithStoppingForAll(s.Text())
	case defaultsToCarry(s, f):
		return defaults.WithCarry(s.Text())
	}
	return nil
}

// mayStopEarly reports whether a study has a patience: its own, its script's or its network's.
func mayStopEarly(s *Study, t protocol.Thresholds) bool {
	if s.Patience == 0 && s.Kind() == Program {
		plan, err := s.ExternalPlan(t)
		return err == nil && plan.Rule.Patience > 0
	}
	return s.Patience > 0 || s.Kind() == Questions && s.Questions().SelectsModel()
}

// withPrivateDefaults returns the text of a private program's study with its clip, rate and scheme, or nil if it needs no change.
func withPrivateDefaults(s *Study, t protocol.Thresholds) []byte {
	if s.Kind() != Program || s.Privacy == nil {
		return nil
	}

	plan, err := s.ExternalPlan(t)
	if err != nil { // the study is refused with this error later
		return nil
	}
	return defaults.Record(s.Text(), footprint.Model(plan.Bundle))
}
