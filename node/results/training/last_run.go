package training

import (
	"context"
	"errors"
	"log/slog"

	"consilium/internal/base/panics"
	"consilium/model/curve"
	"consilium/node/health"
	"consilium/node/rounds"
	"consilium/node/trainer/lastrun"
)

// RunScript lets a script run to its end with the study's final state, if that is due. start prepares the program. It reports whether
// the caller has to call [Source.RecordLastRun], after it has written the results again. A failure is a remark in these results. A script
// that has failed by itself is not run again, whereas one that has not started stays due.
func (s Source) RunScript(ctx context.Context, state []byte, start func(context.Context) (rounds.StudyWork, error), log *slog.Logger) bool {
	if !lastrun.IsDue(s.dir()) {
		return false
	}

	log.Info("running the script's lines after consilium.fit", "study", s.Study.Name)
	ctx, cancel := context.WithCancel(ctx) // which ends the program, and closes its log
	defer cancel()

	isPrepared := false
	err := panics.Catch(func() error {
		work, err := start(ctx)
		if isPrepared = err == nil; isPrepared {
			err = work.(rounds.External).Conclude(state) // it records the script's own failure
		}
		return err
	})

	// A remark that cannot be written is no loss: the log has the failure, and the results say whether the run is due.
	switch {
	case ctx.Err() != nil:
		return false
	case !isPrepared || errors.Is(err, health.ErrNotStarted):
		log.Warn("the script's last run cannot start yet, and stays due", "study", s.Study.Name, "error", err)
		_ = curve.NoteRemark(s.dir(), curve.TopicLastRun, "The script's last run cannot start yet, and stays due. The node's log says why.")
		return false
	case err == nil:
		_ = curve.NoteRemark(s.dir(), curve.TopicLastRun, "")
	case errors.As(err, new(*panics.Error)):
		log.Error("the script's last run has panicked: please report this", "study", s.Study.Name, "error", err)
	}
	return true
}

// RecordLastRun keeps the script from running again.
func (s Source) RecordLastRun() error { return lastrun.MarkDone(s.dir()) }
