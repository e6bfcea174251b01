package service

import (
	"errors"
	"syscall"
	"time"

	"consilium/node"
	"consilium/node/mpc"
	"consilium/node/rounds"
)

// retryAfter is the pause before something that has failed at this hospital is tried again.
const retryAfter = 30 * time.Second

// localFailure says why this hospital cannot take part in a study, or cannot write its results. The zero value means that it can.
type localFailure struct {
	Err       error // its text may depend on patients, and must not leave the hospital
	Attempts  int   // consecutive failures without a finished round between them, other than shortages
	Shortage  bool  // see isShortage
	Unwritten bool  // the study has ended, and only the files with its results are missing
	Repeated  bool  // the failure before had the same cause, so the log has it already

	at   time.Time
	disk *diskWait // nil unless the disk was full or read-only
}

// next returns the failure that follows f, or the zero value if err is nil.
func (f localFailure) next(home string, err error) localFailure {
	if err == nil {
		return localFailure{}
	}

	next := localFailure{Err: err, Attempts: f.Attempts, Shortage: isShortage(home, err), at: time.Now(), disk: newDiskWait(home, err)}
	if !next.Shortage {
		next.Attempts++
	}

	// The error of a full disk names a new temporary file each time.
	next.Repeated = f.Err != nil && f.Err.Error() == err.Error() || f.disk != nil && next.disk != nil
	return next
}

// isShortage reports whether an error says that the machine lacks room on the disk or file descriptors. That is no fault of a study, and
// any other would fail, too.
func isShortage(home string, err error) bool {
	return node.NoRoom(home, err) != "" || errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE)
}

// Due returns the latest time of the next attempt.
func (f localFailure) Due() time.Time { return f.at.Add(retryAfter) }

// MayRetry reports whether it is time for the next attempt. It is true for the zero value.
func (f localFailure) MayRetry(now time.Time) bool {
	return now.Sub(f.at) >= retryAfter || f.disk.hasRoom(now)
}

// IsOwn reports whether this hospital cannot compute through a fault of its own. A computation also fails when it gives up on a
// hospital that earlier sums require, or when another hospital leaves a computation on shares.
func (f localFailure) IsOwn() bool {
	return f.Err != nil && !f.Unwritten && !errors.As(f.Err, new(*rounds.SetError)) && !errors.As(f.Err, new(*mpc.EndedError))
}

// Failure returns the current failure. It lasts through a retry until that reports a step, so that it does not flicker.
func (l *studyLife) Failure() localFailure {
	if l.Progress() != nil && !l.failure.Unwritten {
		return localFailure{}
	}
	return l.failure
}

func (l *studyLife) fail(err error) {
	if l.Included() != nil { // this attempt has finished a round, so the count begins again
		l.failure = localFailure{}
	}
	l.failure = l.failure.next(l.home, withDiskError(l.home, err))
	l.forgetAttempt()
}

// CountAnew makes the current failure the first of its series.
func (l *studyLife) CountAnew() { l.failure.Attempts = min(l.failure.Attempts, 1) }

// Forgive forgets the current failure, so that the study may start at once.
func (l *studyLife) Forgive() { l.failure = localFailure{} }

// Wrote records the outcome of writing the study's final results.
func (l *studyLife) Wrote(err error) {
	l.failure = l.failure.next(l.home, err)
	l.failure.Unwritten = err != nil
	l.CleanAgain()
}
