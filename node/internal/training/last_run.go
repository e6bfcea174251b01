package training

import (
	"context"
	"log/slog"

	"consilium/internal/base/panics"
	"consilium/internal/model/curve"
	"consilium/internal/node/lastrun"
	"consilium/node/rounds"
)

// RunScript lets a script run to its end with the study's final state, if that is due. start prepares the program. It reports whether
// the caller has to write the results again and call [Source.RecordLastRun]. A failure is a remark in these results, and is not retried.
func (s Source) RunScript(ctx context.Context, state []byte, start func(context.Context) (rounds.Work, error), log *slog.Logger) bool {
	if !lastrun.IsDue(s.dir()) {
		return false
	}

	log.Info("running the script's lines after consilium.fit", "study", s.Study.Name)
	ctx, cancel := context.WithCancel(ctx) // which ends the program, and closes its log
	defer cancel()

	err := panics.Catch(func() error {
		work, err := start(ctx)
		if err == nil {
			_ = work.(rounds.External).Conclude(state) // it records its own failure
		}
		return err
	})
	if err != nil && ctx.Err() == nil {
		log.Warn("start the script's last run; the joint model is not affected", "study", s.Study.Name, "error", err)
		_ = curve.NoteRemark(s.dir(), curve.TopicLastRun, "The script's last run could not start. The node's log says why.") // it is logged
	}
	return ctx.Err() == nil
}

// RecordLastRun keeps the script from running again.
func (s Source) RecordLastRun() error { return lastrun.MarkDone(s.dir()) }
