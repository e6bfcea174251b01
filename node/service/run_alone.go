package service

import (
	"context"
	"encoding/json"
	"os"

	"consilium/internal/base/panics"
	"consilium/internal/model/curve"
	"consilium/internal/node/studyfiles"
	"consilium/node/job"
	"consilium/node/proposal"
	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/protocol"
)

// aloneQueue schedules the copies that programs ask for by alone=True, one at a time. Only the main loop touches it.
type aloneQueue struct {
	settled map[protocol.Hash]bool // studies that need no further attempt while this node runs
	current *proposal.Study        // whose copy is training, or nil
	cancel  context.CancelFunc
}

// scheduleAlone starts the next copy that is due. A copy gives way to the program of a study, which may need all memory of the GPU, and
// starts again afterwards.
func (s *Service) scheduleAlone(ctx context.Context) {
	q := &s.alone
	isBusy := s.running != nil && s.running.study.Spec.Kind() == study.Program
	if q.current != nil && (isBusy || s.lifeOf(q.current).IsDeleted()) {
		q.cancel()
	}
	if q.current != nil || isBusy {
		return
	}

	for _, e := range s.epochs() {
		for _, p := range e.book.Studies() {
			if mine := p.Said(e.self); q.settled[p.ID] || mine == nil || mine.Stage != proposal.Ended {
				continue
			}
			if keys := programKeys(p.Spec); !keys.IsDefined("alone") || s.lifeOf(p).IsDeleted() {
				q.settled[p.ID] = true
			} else if resultsOf(s.hospital.Home, p) != "" {
				s.startAlone(ctx, e, p)
				return
			}
		}
	}
}

func (s *Service) startAlone(ctx context.Context, e *epoch, p *proposal.Study) {
	place := s.place()
	place.Roster = e.roster
	place.Self = e.self

	training, cancel := context.WithCancel(ctx)
	s.alone.current = p
	s.alone.cancel = cancel
	s.tasks.Go(func() {
		defer cancel()
		if err := panics.Catch(func() error { return s.trainAlone(training, place, p) }); err != nil {
			s.hospital.Logger.Error("add the model of this hospital alone to the results", "study", p.Name, "error", err)
		}

		isSettled := training.Err() == nil
		s.post(ctx, func() {
			s.alone.current = nil
			s.alone.settled[p.ID] = isSettled
		})
	})
}

// trainAlone trains the copy of a study if its results still await one, and writes these again.
func (s *Service) trainAlone(ctx context.Context, place job.Place, p *proposal.Study) error {
	folder := resultsOf(place.Home, p)
	if reports, err := curve.Read(folder); err != nil || len(reports) == 0 || !reports[0].AwaitsAlone {
		return err
	}

	var r result
	data, err := os.ReadFile(s.resultPath(p))
	if err == nil {
		err = json.Unmarshal(data, &r)
	}
	if err != nil {
		return err
	}

	source := sourceOf(s.hospital, p, place.Roster)
	found := source.TrainAlone(ctx, r.State, func(ctx context.Context) (rounds.Work, error) {
		j, err := job.New(ctx, place, p.Spec, "")
		if err != nil {
			return nil, err
		}
		return j.StartWork(ctx)
	}, place.Logger)

	s.folders.Lock()
	defer s.folders.Unlock()
	if ctx.Err() != nil || studyfiles.IsDeleted(s.hospital.StudyDir(p.Hash)) {
		return nil
	}
	if found != nil { // otherwise it was recorded just before a crash
		if err := source.RecordAlone(found); err != nil {
			return err
		}
	}
	return s.writeResults(place, folder, p.Spec, r.State)
}
