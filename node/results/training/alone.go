package training

import (
	"context"
	"errors"
	"log/slog"

	"consilium/internal/base/panics"
	"consilium/internal/base/progress"
	"consilium/model/curve"
	"consilium/node/driver/attendance"
	"consilium/node/health"
	"consilium/node/rounds"
	"consilium/node/study"
)

// TrainAlone trains the copy that a program asks for by alone=True, given the study's final state. start prepares the program. The
// result is for RecordAlone, also after a failure, which is logged and not retried. It is nil if no copy is due, if ctx has ended, or
// if the program has not started, so that the copy stays due.
func (s Source) TrainAlone(ctx context.Context, state []byte, start func(context.Context) (rounds.StudyWork, error), log *slog.Logger) *curve.Own {
	if s.Study.Kind() != study.Program {
		return nil
	}
	if reports, err := s.Reports(Snapshot{State: state, Finished: true}); err != nil || len(reports) == 0 || !reports[0].AwaitsAlone {
		return nil
	}

	log.Info("training the model on this hospital's patients alone", "study", s.Study.Name)
	ctx, cancel := context.WithCancel(ctx) // which ends the program, and closes its log
	defer cancel()
	ctx = progress.With(ctx, func(string, int, int) {}) // a node would log a line every two seconds

	var found curve.Own
	isPrepared := false
	err := panics.Catch(func() error {
		work, err := start(ctx)
		if isPrepared = err == nil; isPrepared {
			found, err = work.(rounds.External).TrainAlone(state)
		}
		return err
	})
	if ctx.Err() != nil {
		return nil
	}
	if !isPrepared || errors.Is(err, health.ErrNotStarted) {
		log.Warn("the training on this hospital's patients alone cannot start yet, and stays due", "study", s.Study.Name, "error", err)
		return nil
	}
	if err != nil {
		log.Warn("train the model on this hospital's patients alone; the joint model is not affected", "study", s.Study.Name, "error", err)
	}
	return &found
}

// RecordAlone adds the outcome of TrainAlone to all later reports.
func (s Source) RecordAlone(found *curve.Own) error {
	return appendEntry(s.dir(), entry{Hospital: s.Roster.Name(s.Self), Copy: found})
}

// AddComparison is [Tracker.NoteComparison] for a study that has finished with this state. It writes the curves in a folder again.
func (s Source) AddComparison(folder string, state []byte, question int, found curve.Own) error {
	if err := appendEntry(s.dir(), entry{Hospital: s.Roster.Name(s.Self), Question: question, Copy: &found}); err != nil {
		return err
	}

	missing, err := attendance.Read(s.Home, s.Study)
	if err != nil {
		return err
	}
	reports, err := s.Reports(Snapshot{State: state, Attendance: missing, Finished: true})
	if err != nil {
		return err
	}
	return curve.Write(folder, s.Study.Called(), reports)
}
