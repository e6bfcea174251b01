package service

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"sync/atomic"
	"time"

	"consilium/internal/base/panics"
	"consilium/model/report"
	"consilium/node"
	"consilium/node/internal/training"
	"consilium/node/job"
	"consilium/node/proposal"
	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/node/trainer"
	"consilium/protocol"
)

// running is the study that this hospital takes part in.
type running struct {
	study  *proposal.Study
	since  time.Time
	stop   context.CancelFunc
	done   chan struct{}
	others atomic.Pointer[protocol.Set] // who takes part, as the notices say
	at     atomic.Pointer[job.Progress] // nil before the first step
	summed atomic.Pointer[protocol.Set] // who was in the last sum
	trial  trial

	tracker atomic.Pointer[training.Tracker] // nil unless the study trains

	failures int // attempts before this one that have failed
}

// begin takes part in a study, also after a restart.
func (s *Service) begin(ctx context.Context, study *proposal.Study) {
	ctx, cancel := context.WithCancel(ctx)
	r := &running{
		study: study,
		since: time.Now(),
		stop:  cancel,
		done:  make(chan struct{}),

		failures: s.trouble[study.ID].attempts,
	}
	r.others.Store(new(study.TakePart()))
	s.running = r
	delete(s.trouble, study.ID)
	go func() {
		defer close(r.done)
		defer cancel() // what hangs on it goes, also after an error
		err := panics.Catch(func() error { return s.compute(ctx, r) })
		if ctx.Err() != nil {
			return
		}
		s.post(ctx, func() {
			if s.running == r {
				s.running = nil
			}
			s.fail(r, err)
		})
	}()
}

// leave ends this hospital's part in the study that runs. When it returns, nothing more of it is sent.
func (s *Service) leave() error {
	r := s.running
	if r == nil {
		return nil
	}
	r.stop()
	s.running = nil
	for { // it may be handing something over
		select {
		case <-r.done:
			return nil
		case call := <-s.calls:
			call()
		}
	}
}

// place describes this hospital to jobs.
func (s *Service) place() job.Place {
	return job.Place{
		Home:     s.hospital.Home,
		Roster:   s.hospital.Roster,
		Self:     s.hospital.Self,
		Logger:   s.hospital.Logger,
		Together: s.options.Together,
	}
}

// compute runs the study until ctx is done. An earlier return is always a local error.
func (s *Service) compute(ctx context.Context, r *running) error {
	defer func() {
		if tracker := r.tracker.Load(); tracker != nil {
			tracker.Close()
		}
	}()
	if err := s.awaitBlobs(ctx, r.study.Spec); err != nil {
		return err
	}

	j, err := job.New(ctx, s.place(), r.study.Spec, "")
	if err != nil {
		return err
	}
	if j.Sums != nil && j.Sums.Beyond() != nil { // not why: it says how many patients there are
		s.hospital.Logger.Warn("this hospital has too few patients for some questions: `hospital-node study show` says why",
			"study", r.study.Name)
	}
	_, err = j.Run(ctx, s.hospital, job.Options{
		Record:    s.record,
		Hash:      r.study.ID,
		Serve:     true,
		TakesPart: func(p protocol.Party) bool { return r.others.Load().Has(p) },
		Progress:  r.note,
		Over: func(state []byte, end *node.AbortedError) {
			outcome := result{State: state, Ended: end}
			if at := r.at.Load(); at != nil && r.study.Spec.Kind() != study.Task { // that of a task differs between hospitals
				outcome.Attendance = at.Attendance
			}
			s.conclude(ctx, r.study, outcome)
		},
		Rounds: func(ctx context.Context, cfg *rounds.Config) context.Context {
			s.track(r, cfg)
			cfg.Work = r.trial.watch(ctx, cfg.Work, r.tracker.Load())
			if s.options.Rounds != nil {
				ctx = s.options.Rounds(ctx, r.study.Name, cfg)
			}
			return ctx
		},
	})
	if end := (*node.AbortedError)(nil); err == nil || errors.As(err, &end) {
		<-ctx.Done() // the notices tell all hospitals
	}
	return err
}

// note keeps the latest step. The study's own goroutine calls it.
func (r *running) note(p job.Progress) {
	if p.Finished != nil && !trainer.SumsMetrics(p.Finished.Step) {
		r.summed.Store(new(protocol.NewSet(p.Finished.Included...)))
	}
	r.at.Store(&p)
}

// result says how a study ended. It has the same bytes at every hospital.
type result struct {
	State []byte             `json:"state,omitempty"` // the last one
	Ended *node.AbortedError `json:"ended,omitempty"` // why there is no answer

	Attendance *report.Attendance `json:"attendance,omitempty"`
}

// conclude keeps the result of a study, and then says that the study has ended. It says so even if the results cannot be written,
// so that the next study begins; fetchResults writes them later.
func (s *Service) conclude(ctx context.Context, study *proposal.Study, r result) {
	data, unwritten := json.Marshal(r)
	if unwritten == nil {
		unwritten = s.keep(study, s.hospital.Roster, r, data)
	}

	statement := proposal.Statement{Study: study.ID, Stage: proposal.Ended, Result: sha256.Sum256(data)}
	if r.Ended != nil {
		statement.Broken, statement.Reason = true, line(r.Ended.Error())
	}
	s.post(ctx, func() {
		s.noteWritten(study, unwritten)
		if err := s.declare(statement, ""); err != nil {
			s.hospital.Logger.Error("say that a study has ended", "study", study.Name, "error", err)
		}
		s.wake()
	})
}

// line makes a program's text one line that other hospitals accept.
func line(text string) string {
	var short []rune
	for _, r := range text {
		if len(short) == study.MaxLine-1 {
			return string(append(short, '…'))
		}
		if r < ' ' {
			r = ' '
		}
		short = append(short, r)
	}
	return string(short)
}
