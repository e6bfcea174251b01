package scheme

import (
	"errors"
	"fmt"

	"consilium/protocol"
	"consilium/sharing"
)

// This file finds the wrong openings of scheme shamir, of which f may come from Byzantine hospitals. k is the threshold of the sharing.

// findWrong decodes the openings as a Reed–Solomon code, and returns a *BadOpening for one that is not on the polynomials of the
// others. If k+f openings are consistent, k of them are honest and determine the polynomials. With fewer it returns
// ErrMoreOpenings.
//
// Instead of each value it decodes a few random linear combinations of all values, as in the degree check; an error anywhere shows
// in these with overwhelming probability. The coefficients are hashed from all openings (Fiat–Shamir), so nobody can choose an
// opening after them.
func (s *Shamir) findWrong(set protocol.Hash, openings []protocol.Post) error {
	parts := make([]protocol.Source, len(openings))
	transcript := append([]byte{}, set[:]...)
	for i, opening := range openings {
		parts[i] = opening.Body.Parts[0]
		if parts[i] == nil {
			return &protocol.BadOpening{From: opening.From, Why: "no content"}
		}
		ref, err := protocol.RefOf(parts[i])
		if err != nil {
			return err
		}
		transcript = ref.Append(opening.From.Append(transcript))
	}

	sums, err := s.combinations(parts, s.length, 0, protocol.Digest("consilium/openings/1", transcript))
	if wrong := (*malformedPart)(nil); errors.As(err, &wrong) {
		return &protocol.BadOpening{From: openings[wrong.index].From, Why: wrong.Why}
	}
	if err != nil {
		return err
	}

	for rep := range repetitions {
		values := make([]sharing.Element, len(openings))
		for i := range values {
			values[i] = sums[i][rep]
		}

		agrees, count, err := sharing.Correct(abscissae(openings), values, s.k)
		if err != nil {
			return err
		}
		if count < s.k+s.f {
			return protocol.ErrMoreOpenings
		}

		for i, ok := range agrees {
			if !ok {
				return &protocol.BadOpening{From: openings[i].From, Why: fmt.Sprintf("it is not on the polynomials of %d others", count)}
			}
		}
	}
	return nil
}

// Convicts returns *Invalid if an opening contradicts k+f others of the same set, which any third party can check.
func (s *Shamir) Convicts(set protocol.Hash, opening protocol.Post, others []protocol.Post) error {
	bad := (*protocol.BadOpening)(nil)
	err := s.findWrong(set, append([]protocol.Post{opening}, others...))
	switch {
	case errors.Is(err, protocol.ErrMoreOpenings):
		return fmt.Errorf("fewer than %d openings agree", s.k+s.f)
	case errors.As(err, &bad) && bad.From == opening.From:
		return &protocol.Invalid{Why: bad.Why}
	case errors.As(err, &bad):
		return fmt.Errorf("the opening of hospital %d is wrong", bad.From)
	}
	return err
}
