package service

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"slices"
	"time"

	"consilium/internal/base/panics"
	"consilium/model/curve"
	"consilium/node/job"
	"consilium/node/rounds"
	"consilium/node/store/studyfiles"
	"consilium/node/study"
	"consilium/node/study/proposal"
	"consilium/node/trainer/lastrun"
	"consilium/protocol"
)

// aloneQueue schedules what this hospital does alone after a training, one study at a time: a script's last run, the copy of
// alone=True, and a network's baseline. Only the main loop touches it.
type aloneQueue struct {
	settled map[protocol.Hash]bool  // studies that need no further attempt while this node runs
	retries map[protocol.Hash]retry // of those whose program could not start
	current *proposal.Study         // whose program is running, or nil
	cancel  context.CancelFunc
}

// The pause before a program that could not start is tried again doubles from the first of these to the second.
const (
	firstAlonePause   = 5 * time.Second
	longestAlonePause = 5 * time.Minute
)

// retry is the backoff of one study. The zero value is due.
type retry struct {
	pause time.Duration
	at    time.Time
}

func (r retry) next(now time.Time) retry {
	pause := min(max(2*r.pause, firstAlonePause), longestAlonePause)
	return retry{pause, now.Add(pause)}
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
			// No notice announces a result that was fetched after its epoch had closed, but a network's still awaits its baseline.
			isUnannounced := e.book != s.book && p.Spec.Asks() && p.State() == proposal.Finished
			if mine := p.Said(e.self); q.settled[p.ID] || mine == nil || mine.Stage != proposal.Ended && !isUnannounced {
				continue
			}

			pack := packOf(p.Spec)
			mayBeDue := pack != nil && pack.RunsAfterTraining() || p.Spec.Asks() && p.Spec.HasCurve()
			if !mayBeDue || s.lifeOf(p).IsDeleted() {
				q.settled[p.ID] = true
			} else if no, isRejected := s.signer.facts.rejection(p); isRejected && !no.Follows { // a restored home's no came after the end
				q.settled[p.ID] = lastrun.Cancel(s.hospital.StudyDir(p.Hash)) == nil
			} else if resultsOf(s.hospital.Home, p) != "" && !time.Now().Before(q.retries[p.ID].at) {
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
	_, isRetry := s.alone.retries[p.ID]
	s.tasks.Go(func() {
		defer cancel()
		staysDue := false
		err := panics.Catch(func() (err error) {
			staysDue, err = s.runAlone(training, place, p, isRetry)
			return err
		})
		if err != nil {
			s.hospital.Logger.Error("add this hospital's own run to the results", "study", p.Name, "error", err)
		}

		isInterrupted := training.Err() != nil
		s.post(ctx, func() {
			s.alone.current = nil
			s.alone.settled[p.ID] = !isInterrupted && !staysDue
			if staysDue {
				s.alone.retries[p.ID] = s.alone.retries[p.ID].next(time.Now())
			}
		})
	})
}

// runAlone runs what is still due of a study, and writes its results again. It reports whether something could not start.
func (s *Service) runAlone(ctx context.Context, place job.Place, p *proposal.Study, isRetry bool) (staysDue bool, err error) {
	folder := resultsOf(place.Home, p)
	dir := s.hospital.StudyDir(p.Hash)
	if isDue, err := isAloneDue(dir, folder); !isDue {
		return false, err
	}

	var r result
	data, err := os.ReadFile(s.resultPath(p))
	if err == nil {
		err = json.Unmarshal(data, &r)
	}
	if err != nil || r.Ended != nil {
		return false, err
	}

	if p.Spec.Asks() {
		return false, s.compareLater(ctx, place, p, r.State)
	}

	source := sourceOf(s.hospital, p, place.Roster)
	start := func(ctx context.Context) (rounds.StudyWork, error) {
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
		return false, studyfiles.Erase(dir, studyfiles.Working, studyfiles.Result)
	}
	if ctx.Err() != nil && !hasRun {
		return false, nil
	}
	if isRetry && !hasRun && found == nil { // the results say so already
		return true, nil
	}

	if found != nil { // otherwise it may have been recorded just before a crash
		err = source.RecordAlone(found)
	}
	err = errors.Join(err, s.writeResults(place, folder, p.Spec, r.State))
	if hasRun {
		err = errors.Join(err, source.RecordLastRun())
	}
	staysDue, _ = isAloneDue(dir, folder)
	return staysDue && err == nil, err
}

// isAloneDue reports whether a study with this private folder and these results awaits a last run or a copy.
func isAloneDue(dir, results string) (bool, error) {
	if lastrun.IsDue(dir) {
		return true, nil
	}
	reports, err := curve.Read(results)
	return slices.ContainsFunc(reports, func(r curve.Report) bool { return r.AwaitsAlone }), err
}

// approveAgain serves the approval of a finished study whose program is still to run here: it names another folder, or lifts a hold. It
// returns nil for any other answer.
func (s *Service) approveAgain(ctx context.Context, p *proposal.Study, reply Reply) (listed *Listed, err error) {
	isDue := false
	if err := s.inspect(ctx, func() error {
		_, isDue = s.alone.retries[p.ID]
		isDue = isDue && !s.alone.settled[p.ID]
		return nil
	}); err != nil || !isDue || !reply.Approve {
		return nil, err
	}

	folder := folderChoice{s.place(), p.Spec}
	if _, err := folder.checkReply(reply, true, proposal.Finished); err != nil {
		return nil, err
	}
	if err := folder.checkSeen(); err != nil {
		return nil, err
	}
	if err := s.recordConsents(p, reply); err != nil {
		return nil, err
	}
	if err := folder.grant(reply.Folder); err != nil {
		return nil, err
	}

	err = s.call(ctx, func() error {
		s.alone.retries[p.ID] = retry{}
		listed = new(s.list(s.entryOf(p)))
		listed.Now += " The program's run at this hospital is tried again now."
		return nil
	})
	return listed, err
}
