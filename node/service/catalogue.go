package service

import (
	"context"
	"slices"

	"consilium/node/study/catalogue"
	"consilium/node/study/proposal"
)

// catalogue returns the studies of all epochs, and this hospital's drafts. It runs in the main loop.
func (s *Service) catalogue() *catalogue.Catalogue {
	var earlier []*catalogue.Entry
	for _, e := range s.history {
		earlier = append(earlier, catalogue.Epoch{Roster: e.roster, Self: e.self, Earlier: true}.Entries(e.book.Studies()...)...)
	}

	present := s.presentEntries(s.studies()...)
	slices.SortStableFunc(present, func(a, b *catalogue.Entry) int { return a.Proposed.Compare(b.Proposed) }) // for the drafts
	return catalogue.New(s.hospital.Home, append(earlier, present...)...)
}

func (s *Service) presentEpoch() catalogue.Epoch {
	return catalogue.Epoch{Roster: s.hospital.Roster, Self: s.hospital.Self}
}

// presentEntries returns the entries of drafts, and of studies under the present roster.
func (s *Service) presentEntries(studies ...*proposal.Study) []*catalogue.Entry {
	entries := s.presentEpoch().Entries(studies...)
	for _, e := range entries {
		if d := s.draftOf(e.Study.ID); d != nil && d.Refused != nil {
			e.State = proposal.Over
		} else if d != nil {
			e.State = Draft
		}
	}
	return entries
}

// entryOf returns one such entry, in a catalogue of its own.
func (s *Service) entryOf(p *proposal.Study) *catalogue.Entry {
	return catalogue.New(s.hospital.Home, s.presentEntries(p)...).Entries[0]
}

// withStudy calls f in the main loop, with the study that a name or hash means.
func (s *Service) withStudy(ctx context.Context, word string, f func(catalogue.Match) error) error {
	return s.call(ctx, func() error {
		m, err := s.catalogue().Find(word, catalogue.Current)
		if err != nil {
			return &NotFoundError{err.Error()}
		}
		return f(m)
	})
}

// lookUp returns the study that a name or hash means, and its listing, to a goroutine other than the main loop.
func (s *Service) lookUp(ctx context.Context, word string) (*catalogue.Entry, *Listed, error) {
	var e *catalogue.Entry
	var l Listed
	if err := s.withStudy(ctx, word, func(m catalogue.Match) error {
		e = m.Entry
		l = s.list(e)
		l.Namesakes = m.Namesakes
		return nil
	}); err != nil {
		return nil, &Listed{}, err
	}
	return e, &l, nil
}

// NotFoundError reports that a name matches no study, or several. Its text suggests what was meant.
type NotFoundError struct{ Why string }

func (e *NotFoundError) Error() string { return e.Why }
