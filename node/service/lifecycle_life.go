package service

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"consilium/internal/base/panics"
	"consilium/node"
	"consilium/node/health"
	"consilium/node/health/condition"
	"consilium/node/job"
	"consilium/node/rounds"
	"consilium/node/trainer"
	"consilium/protocol"
)

// This file owns the life of a proposed study at one hospital:
//
//	approved ──Start──► starting ──Observe──► running
//	                       ▲                     │ a failure, or Suspend
//	                       └──────Start─────── waiting
//
// [studyLife.End] leads from every stage to over. It is the only way out of a study, whether that has finished, was aborted or stopped, or
// ended while this hospital was offline, and it erases what the study must not leave behind.

// eventLoop is the queue of the goroutine that owns all lives. That goroutine calls the functions that it receives.
type eventLoop chan func()

func (loop eventLoop) post(ctx context.Context, f func()) {
	select {
	case loop <- f:
	case <-ctx.Done():
	}
}

// studyLife is the state of one study at this hospital. The computation calls Observe, Resume and Progress, and only the goroutine of the
// Loop may call the other methods.
type studyLife struct {
	home string
	dir  string // of the study
	loop eventLoop

	attempt *attempt  // nil while nothing computes
	started time.Time // of the latest attempt; zero before the first
	failure localFailure
	ending  lifeEnding

	nominations nominationWatch

	progress atomic.Pointer[job.Progress] // nil before the attempt's first step
	included atomic.Pointer[protocol.Set] // the hospitals in the attempt's last sum
	tracker  condition.Tracker
}

// attempt is one run of the computation, in a goroutine of its own.
type attempt struct {
	cancel context.CancelFunc
	done   chan struct{}
}

// newLife returns the life of the study with a hash. It reads nothing yet.
func newLife(home string, study protocol.Hash, loop eventLoop) *studyLife {
	return &studyLife{home: home, dir: node.StudyDir(home, study), loop: loop}
}

// Stage returns how far the study has come here.
func (l *studyLife) Stage() health.Stage {
	switch {
	case l.ending.begun:
		return health.Over
	case l.started.IsZero():
		return health.Approved
	case l.attempt == nil:
		return health.Waiting
	case l.Progress() == nil:
		return health.Starting
	}
	return health.Running
}

// MayStart reports whether the study is neither computing nor over, and whether a retry is due if it has failed.
func (l *studyLife) MayStart(now time.Time) bool {
	return l.attempt == nil && !l.ending.begun && l.failure.MayRetry(now)
}

// Start runs compute until Suspend or End, or until ctx ends. If compute returns earlier, that is a failure: the loop records it, and
// then calls failed.
func (l *studyLife) Start(ctx context.Context, compute func(context.Context) error, failed func(localFailure)) {
	l.tracker.Restore(l.dir, time.Now())

	computing, cancel := context.WithCancel(ctx)
	a := &attempt{cancel: cancel, done: make(chan struct{})}
	l.attempt = a
	l.started = time.Now()

	go func() {
		defer close(a.done)
		defer cancel() // releases what depends on the context, also after an error

		err := panics.Catch(func() error { return compute(computing) })
		if computing.Err() != nil {
			return
		}
		l.loop.post(computing, func() {
			if l.attempt == a { // otherwise it was suspended meanwhile
				l.fail(err)
				failed(l.failure)
			}
		})
	}()
}

// Suspend stops the computation, and keeps all that it needs in order to resume. When it returns, nothing more of the study is sent.
func (l *studyLife) Suspend() {
	a := l.attempt
	if a == nil {
		return
	}
	a.cancel()
	l.attempt = nil
	l.failure = l.Failure()

	for { // keep serving the loop, or the computation could block on it
		select {
		case <-a.done:
			l.forgetAttempt()
			return
		case call := <-l.loop:
			call()
		}
	}
}

func (l *studyLife) forgetAttempt() {
	l.attempt = nil
	l.progress.Store(nil)
	l.included.Store(nil)
	l.tracker.Interrupt(time.Now())
}

// Resume sets the round of training at which the attempt begins.
func (l *studyLife) Resume(trainingRound int) { l.tracker.Resume(trainingRound) }

// Observe records a step of the computation.
func (l *studyLife) Observe(p job.Progress) {
	if p.Finished != nil && !trainer.SumsMetrics(p.Finished.Step) { // hospitals may abstain from a sum of metrics without being absent
		l.included.Store(new(protocol.NewSet(p.Finished.Included...)))
	}

	if p.OnShares {
		l.tracker.ObserveStep(p.Progress, time.Now())
	} else {
		l.tracker.Observe(p.Progress, time.Now())
	}
	l.tracker.ObserveLag(p.Lag)
	l.progress.Store(&p)
}

// Progress returns the latest step of the running attempt, or nil.
func (l *studyLife) Progress() *job.Progress { return l.progress.Load() }

// Included returns the hospitals in the last sum of the running attempt, or nil.
func (l *studyLife) Included() *protocol.Set { return l.included.Load() }

// Started returns when the latest attempt began.
func (l *studyLife) Started() time.Time { return l.started }

// Queue notes that the study waits for another to end, which is not a standstill.
func (l *studyLife) Queue() { l.tracker.Queue() }

// Condition combines the study's stage, progress and local failure with a view of the members.
func (l *studyLife) Condition(v condition.View, now time.Time) condition.Condition {
	l.tracker.Restore(l.dir, now)

	v.Stage = l.Stage()
	if f := l.Failure(); f.Err != nil {
		v.Failure = f.Err.Error()
		v.Missed, _ = errors.AsType[*rounds.SetError](f.Err)
		if f.IsOwn() {
			v.Failing.Add(v.Self)
		}
	}
	return l.tracker.Condition(v, now)
}
