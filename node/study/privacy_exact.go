package study

import (
	"errors"
	"fmt"

	"consilium/model/nnetcall"
)

// A training without noise lets the members learn about single patients, so it is never a default. Its proposer chooses it, and each
// approver consents. Neither changes what is computed, so a stored study needs no key to go on as it was approved.

// ErrExactWithNoise refuses a study that is asked to be both private and exact.
var ErrExactWithNoise = errors.New("an exact training has no noise, but this study has [privacy]: leave out that table, or --exact " +
	"and the key exact")

// TrainsExactly reports whether the study trains a task, a program or a network without differential privacy. Statistical questions
// and validations train nothing. It needs only the keys, so the study need not be parsed.
func (s *Study) TrainsExactly() bool {
	switch {
	case s.Privacy != nil:
		return false
	case s.External != nil:
		return !s.External.Validate
	case s.Analysis == nil:
		return s.Kind() == Task || s.Kind() == TaskOnShares
	}

	for _, question := range s.Analysis {
		if _, isNetwork := nnetcall.Read(question); isNetwork {
			return true
		}
	}
	return false
}

// ExactRisk says what a study that [Study.TrainsExactly] reveals, in sentences for lay readers.
func (s *Study) ExactRisk() string {
	if s.Kind().OnShares() {
		return "This training has no noise. Its results may reveal something about single patients."
	}
	return "This training has no noise. From its totals, any member may reconstruct a patient's record."
}

// CheckChosen refuses an exact training that its author has not asked for, by the key exact or, if isTyped, by --exact.
func (s *Study) CheckChosen(isTyped bool) error {
	if !s.TrainsExactly() || s.Exact || isTyped {
		return nil
	}
	return fmt.Errorf("a training needs --privacy or --exact. %s\n%s", s.ExactRisk(), s.adviseOnChoice())
}

func (s *Study) adviseOnChoice() string {
	const exact = "To accept that risk, add --exact (exact = true in a study file, exact=True in Python, exact = TRUE in R), which each " +
		"approver must repeat"
	if s.Kind().OnShares() {
		return "A training on secret shares cannot have --privacy. " + exact
	}
	return "For differential privacy, add --privacy 3 (epsilon = 3 below [privacy] in a study file, privacy=3 in Python and R). " + exact
}
