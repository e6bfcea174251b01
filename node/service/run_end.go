package service

import (
	"context"
	"slices"

	"consilium/node/study/noticelog"
	"consilium/node/study/proposal"
)

// lifeOf returns the life of a study of any epoch. It runs in the main loop.
func (s *Service) lifeOf(p *proposal.Study) *studyLife {
	if s.lives[p.ID] == nil {
		s.lives[p.ID] = newLife(s.hospital.Home, p.Hash, s.calls)
	}
	return s.lives[p.ID]
}

// epochs returns the earlier epochs and then the current one.
func (s *Service) epochs() []*epoch {
	return append(slices.Clip(s.history), &epoch{roster: s.hospital.Roster, self: s.hospital.Self, book: s.book})
}

// endStudies ends the life of every study that is over. A study that a change of members has interrupted is not over unless a person
// has deleted it, because it resumes if the old roster is put back.
func (s *Service) endStudies(ctx context.Context) {
	for _, e := range s.epochs() {
		for _, p := range e.book.Studies() {
			if s.running != nil && s.running.study == p { // the next reconcile suspends it first
				continue
			}
			if life := s.lifeOf(p); noticelog.IsOver(p, e.self) || life.IsDeleted() {
				life.End(ctx, &s.tasks, func() lifeResults { return s.resultsAtEnd(e, p) })
			}
		}
	}
}

// resultsAtEnd reads from the books what the clean-up of a study needs to know, since that runs outside the main loop.
func (s *Service) resultsAtEnd(e *epoch, p *proposal.Study) lifeResults {
	r := lifeResults{Downloading: s.fetching[p.ID], Failed: func(err error) {
		s.hospital.Logger.Error("clean up after a study; the node keeps trying", "study", p.Name, "error", err)
	}}

	if s.lifeOf(p).IsDeleted() {
		d := s.deletionOf(p)
		r.Delete = func() error {
			s.folders.Lock()
			defer s.folders.Unlock()
			return d.resume()
		}
		return r
	}

	whyStopped := ""
	// A reason in the results shows that they have been written.
	if _, about := partialResultsOf(s.hospital.Home, p); isStoppedTraining(p, e.self) && about.Why == "" {
		whyStopped = s.stopped.why(e, p)
	}

	r.Save = func() error { return s.folders.saveTraining(p, e.roster, whyStopped) }
	return r
}
