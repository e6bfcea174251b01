package service

import (
	"context"
	"errors"
	"time"

	"consilium/internal/base/panics"
	"consilium/node"
	"consilium/node/store/studyfiles"
)

// lifeEnding is the state of the clean-up. It is not stored, so every start of the node checks each study once.
type lifeEnding struct {
	begun    bool
	cleaning bool
	again    bool // files may have changed since the latest clean-up began
	tried    bool // some clean-up has returned
	failure  localFailure
}

// lifeResults is the part of a clean-up that concerns files outside the study's folder. Both functions run in the background, and must be
// safe to repeat.
type lifeResults struct {
	Save   func() error // writes whatever still has to be derived from the study's log of sums
	Delete func() error // is set in place of Save once a person has deleted the study
	Failed func(error)  // is called in the loop with each new error of the clean-up

	Downloading bool // files may still arrive, so a deletion needs another pass after this one
}

// End stops a study that is over, and cleans up after it as one of tasks. The loop calls it for as long as the study is over: it does
// nothing, and does not call results, unless a clean-up is due.
func (l *studyLife) End(ctx context.Context, tasks *node.Tasks, results func() lifeResults) {
	l.Suspend()

	e := &l.ending
	due := !e.begun || e.again || e.failure.Err != nil && e.failure.MayRetry(time.Now())
	if !due || e.cleaning {
		return
	}
	e.begun = true
	e.cleaning = true
	e.again = false

	r := results()
	tasks.Go(func() {
		err := panics.Catch(func() error { return cleanUp(l.dir, r) })
		l.loop.post(ctx, func() {
			e.cleaning = false
			e.tried = true
			if e.failure = e.failure.next(l.home, err); err != nil && !e.failure.Repeated {
				r.Failed(err)
			}
		})
	})
}

// cleanUp erases nothing that a later step reads, so a crash between any two loses nothing.
func cleanUp(dir string, r lifeResults) error {
	if r.Delete != nil {
		return completeDeletion(dir, r)
	}

	secrets := studyfiles.Erase(dir, studyfiles.Secret)
	if err := r.Save(); err != nil {
		return errors.Join(secrets, err)
	}
	return errors.Join(secrets, studyfiles.Erase(dir, studyfiles.Spent))
}

// completeDeletion does nothing after it has succeeded once: whatever is at those paths then, somebody has put there since.
func completeDeletion(dir string, r lifeResults) error {
	if studyfiles.IsComplete(dir) {
		return nil
	}
	if err := errors.Join(r.Delete(), studyfiles.Erase(dir, studyfiles.Deletable...)); err != nil || r.Downloading {
		return err
	}
	return studyfiles.MarkComplete(dir)
}

// CleanAgain makes a clean-up due, because files of the study have been written or it has been marked as deleted.
func (l *studyLife) CleanAgain() { l.ending.again = true }

// Cleaned reports whether a clean-up has returned and no other is pending, and returns the error of the latest.
func (l *studyLife) Cleaned() (done bool, err error) {
	e := l.ending
	return e.tried && !e.cleaning && !e.again, e.failure.Err
}

// IsDeleted reports whether a person has deleted the study at this hospital.
func (l *studyLife) IsDeleted() bool { return studyfiles.IsDeleted(l.dir) }
