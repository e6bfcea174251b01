package service

import (
	"context"
	"encoding/json"
	"errors"
	"os"

	"consilium/internal/base/panics"
	"consilium/internal/model/curve"
	"consilium/internal/node/lastrun"
	"consilium/internal/node/studyfiles"
	"consilium/node/job"
	"consilium/node/proposal"
	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/protocol"
)

// aloneQueue schedules what this hospital's program does alone after a training, one study at a time: a script's last run, and the copy
// of alone=True. Only the main loop touches it.
type aloneQueue struct {
	settled map[protocol.Hash]bool // studies that need no further attempt while this node runs
	current *proposal.Study        // whose program is running, or nil
	cancel  context.CancelFunc
}

// scheduleAlone starts the next run that is due. It gives way to the program of a study, which may need all memory of the GPU, and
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
			if keys := programKeys(p.Spec); !keys.IsDefined("alone") && !keys.IsDefined("loop") || s.lifeOf(p).IsDeleted() {
				q.settled[p.ID] = true
			} else if no, isRejected := s.signer.facts.rejection(p); isRejected && !no.Follows { // a restored home's no came after the end
				q.settled[p.ID] = lastrun.Cancel(s.hospital.StudyDir(p.Hash)) == nil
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
		if err := panics.Catch(func() error { return s.runAlone(training, place, p) }); err != nil {
			s.hospital.Logger.Error("add this hospital's own run of the program to the results", "study", p.Name, "error", err)
		}

		isSettled := training.Err() == nil
		s.post(ctx, func() {
			s.alone.current = nil
			s.alone.settled[p.ID] = isSettled
		})
	})
}

// runAlone runs what is still due of a study, and writes its results again.
func (s *Service) runAlone(ctx context.Context, place job.Place, p *proposal.Study) error {
	folder := resultsOf(place.Home, p)
	dir := s.hospital.StudyDir(p.Hash)
	if reports, err := curve.Read(folder); !lastrun.IsDue(dir) && (err != nil || len(reports) == 0 || !reports[0].AwaitsAlone) {
		return err
	}

	var r result
	data, err := os.ReadFile(s.resultPath(p))
	if err == nil {
		err = json.Unmarshal(data, &r)
	}
	if err != nil || r.Ended != nil {
		return err
	}

	source := sourceOf(s.hospital, p, place.Roster)
	start := func(ctx context.Context) (rounds.Work, error) {
		j, err := job.New(ctx, place, p.Spec, "")
		if err != nil {
			return nil, err
		}
		return j.StartWork(ctx)
	}
	hasRun := source.RunScript(ctx, r.State, start, place.Logger)
	found := source.TrainAlone(ctx, r.State, start, place.Logger)

	s.folders.Lock()
	defer s.folders.Unlock()
	if studyfiles.IsDeleted(dir) { // the script may have left its files since
		return studyfiles.Erase(dir, studyfiles.Working, studyfiles.Result)
	}
	if ctx.Err() != nil && !hasRun {
		return nil
	}

	if found != nil { // otherwise it may have been recorded just before a crash
		err = source.RecordAlone(found)
	}
	err = errors.Join(err, s.writeResults(place, folder, p.Spec, r.State))
	if hasRun {
		err = errors.Join(err, source.RecordLastRun())
	}
	return err
}
