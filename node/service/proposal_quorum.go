package service

import (
	"context"
	"maps"

	"consilium/internal/core/newstudy"
	"consilium/node/internal/feature"
	"consilium/node/proposal"
	"consilium/node/study"
	"consilium/protocol"
)

// findWithEarlierQuorum returns the text under which the same files were proposed before their key colluders could raise the quorum, if
// that study is to be returned in place of a new one. Otherwise it returns nil.
func (s *Service) findWithEarlierQuorum(ctx context.Context, spec *study.Study, w Wanted, f newstudy.Federation) []byte {
	if spec.Colluders == 0 || spec.Quorum != "" {
		return nil
	}

	f.Without.Colluders = true
	earlier := proposal.Proposal{Files: maps.Clone(w.Files)}
	for text := newstudy.Next(spec, f); text != nil; text = newstudy.Next(spec, f) {
		earlier.Files[proposal.StudyFile] = text
		isOpen := false
		err := s.call(ctx, func() error { isOpen = s.findOpenDuplicate(earlier.Files) != nil; return nil })
		if err == nil && isOpen {
			return text
		}

		finished, _ := s.findFinishedDuplicate(ctx, earlier.Files)
		if finished != nil && !w.Again && (spec.Privacy != nil || w.Ask && !finished.Deleted) {
			return text
		}
		if spec, err = earlier.Parse(protocol.Hash{}); err != nil {
			break
		}
	}
	return nil
}

// describeColluders says what the key colluders would buy a study, or returns "".
func (s *Service) describeColluders(p *proposal.Study) string {
	if !feature.StrictQuorum.Everywhere(s.hospital) {
		return ""
	}
	return newstudy.SuggestColluders(p.Spec, s.hospital.Roster.Thresholds())
}
