package health

import (
	"errors"
	"sync"
	"sync/atomic"
	"time"
)

// This file gives a hospital's training program time to recover, so that a short fault pauses a study and does not end it.
//
// A hospital without an update abstains, and three rounds in a row with too few updates end a study. During an outage the hospital
// therefore abstains only until a round has had no sum. Then it holds its answer back, and tries again. To the others it is a hospital
// that still trains: their rounds may time out, but blame nobody, and so never end the study.

// The longest waits for one step of a study. A hospital runs one study at a time, so the shorter begins when another one waits.
const (
	maxOutageWait     = 24 * time.Hour
	MaxBlockingOutage = 15 * time.Minute
)

// ErrNotStarted matches a failure that came before a program's first line, and so is none of its own.
var ErrNotStarted = errors.New("the program has not started")

// OutageError is a failure that may pass, or that an administrator can mend: the program cannot start, or has crashed in mid-training.
type OutageError struct {
	Err   error
	Retry time.Time // the program is not started again before then

	// IsHeld is set if the next attempt belongs to the same round.
	IsHeld atomic.Bool
}

func (e *OutageError) Error() string { return e.Err.Error() }
func (e *OutageError) Unwrap() error { return e.Err }

// OutageWait times the outages of one run of a study, and tells the node's other goroutines of them. It is safe for concurrent use. A nil Wait
// allows none.
type OutageWait struct {
	mu         sync.Mutex
	cause      error // nil unless an answer is held back
	step       uint64
	since      time.Time // of the first failure that was held back in that step
	isBlocking bool
	blocked    time.Time // of the first failure in that step for which another study had to wait
}

// Hold reports whether an answer may still be held back, and if so records why. step is the first round that has attempted the present
// step, so the clock restarts with every sum.
func (w *OutageWait) Hold(cause error, step uint64, now time.Time) bool {
	if w == nil {
		return false
	}
	w.mu.Lock()
	defer w.mu.Unlock()

	if w.since.IsZero() || w.step != step {
		w.step = step
		w.since = now
		w.blocked = time.Time{}
	}
	if !w.isBlocking {
		w.blocked = time.Time{}
	} else if w.blocked.IsZero() {
		w.blocked = now
	}

	if now.Sub(w.since) >= maxOutageWait || w.isBlocking && now.Sub(w.blocked) >= MaxBlockingOutage {
		return false
	}
	w.cause = cause
	return true
}

// Release records that the hospital has answered, with an update or without.
func (w *OutageWait) Release() {
	if w == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.cause = nil
}

// Cause returns the failure for which an answer is held back, or nil.
func (w *OutageWait) Cause() error {
	if w == nil {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.cause
}

// SetBlocking says whether another study waits for this one.
func (w *OutageWait) SetBlocking(isBlocking bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.isBlocking = isBlocking
}
