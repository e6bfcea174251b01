package service

import (
	"context"

	"consilium/internal/core/newstudy"
	"consilium/node/internal/feature"
	"consilium/node/study"
)

// withDefaults returns the text to propose in place of a study's, or nil if it lacks none of the defaults of new studies. The
// caller asks again about that text.
func (s *Service) withDefaults(ctx context.Context, spec *study.Study, w Wanted) []byte {
	// A member of an earlier release could not take part with a key that it does not know.
	unreadable := newstudy.Keys{
		Colluders:    !feature.Quorum.Everywhere(s.hospital),
		StrictQuorum: !feature.StrictQuorum.Everywhere(s.hospital),
		SafeQuorum:   !feature.Quorum.Everywhere(s.hospital),
		Selection:    !feature.Selection.Everywhere(s.hospital),
		Stopping:     !feature.Stopping.Everywhere(s.hospital),
		Carry:        !feature.Carry.Everywhere(s.hospital),
	}
	federation := newstudy.Federation{Thresholds: s.hospital.Roster.Thresholds(), Without: unreadable}
	if text := s.findWithEarlierQuorum(ctx, spec, w, federation); text != nil {
		return text
	}
	text := newstudy.Next(spec, federation)
	if text == nil {
		return nil
	}

	// An earlier release proposed the files as they were. With other files, sending them again would make a second study.
	isOpen := false
	if err := s.call(ctx, func() error { isOpen = s.findOpenDuplicate(w.Files) != nil; return nil }); err != nil || isOpen {
		return nil
	}
	return text
}
