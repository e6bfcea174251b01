package training

import (
	"context"
	"fmt"
	"sync"
	"time"

	"consilium/internal/base/clock"
	"consilium/internal/base/headroom"
	"consilium/internal/base/panics"
	"consilium/internal/base/words"
	"consilium/model/curve"
	"consilium/node"
	"consilium/node/rounds"
	"consilium/protocol"
)

// Results are written beside the rounds, and never hold one up. After each write the tracker pauses, and then writes only the latest
// round. Writing thus takes at most a tenth of the time, and little of the disk's life, however large the model is. The longer a
// training has run, the less a few seconds matter to its reader.
const (
	minPause       = 250 * time.Millisecond
	pauseFactor    = 9       // times the duration of the write
	bytesPerSecond = 4 << 20 // of the state
	ageFactor      = 20      // the pause is a twentieth of the training's age, up to maxAgePause
	maxAgePause    = 10 * time.Second
)

// pause returns how long to wait after writing results. took is how long the write took, and age how long the training has run.
func pause(stateSize int, took, age time.Duration) time.Duration {
	return max(minPause, pauseFactor*took, time.Duration(stateSize)*time.Second/bytesPerSecond, min(age/ageFactor, maxAgePause))
}

// Tracker follows a training that runs at this hospital.
type Tracker struct {
	Source
	hospital  *node.Hospital
	work      rounds.StudyWork
	takesPart func(protocol.Party) bool // nil: all do
	changed   chan struct{}
	stop      context.CancelFunc
	done      chan struct{}

	mu       sync.Mutex
	latest   Snapshot
	journal  *journal
	noUpdate string // why this hospital has no update in the present round
}

// Track hooks into the configuration of a study that has a learning curve. Until Close, it calls write in the background after
// each round, or after several if they are quick.
func Track(h *node.Hospital, cfg *rounds.Config, write func(Snapshot) error) *Tracker {
	ctx, stop := context.WithCancel(h.Life())
	t := &Tracker{
		Source:    Source{Home: h.Home, Roster: h.Roster, Self: h.Self, Study: cfg.Study},
		hospital:  h,
		work:      cfg.StudyWork,
		takesPart: cfg.TakesPart,
		changed:   make(chan struct{}, 1),
		stop:      stop,
		done:      make(chan struct{}),
	}
	var err error
	if t.journal, err = readJournal(t.dir()); err != nil {
		h.Logger.Error("read this hospital's own learning curve", "error", err)
	}

	progress := cfg.Progress
	cfg.Reached = t.reach
	cfg.Progress = func(p rounds.Progress) {
		t.observe(p)
		progress(p)
	}
	cfg.StudyWork = rounds.Evaluating(cfg.StudyWork, func(question int, p curve.Point) { t.note(entry{Question: question, Point: &p}) })

	go func() {
		defer close(t.done)
		release := headroom.Reserve() // for as long as the training runs
		defer release()
		t.keepWriting(ctx, write)
	}()
	return t
}

// Close returns when the last write has ended. The caller writes the final results.
func (t *Tracker) Close() {
	t.stop()
	<-t.done
}

// Live describes the trainings as they stand.
func (t *Tracker) Live() ([]curve.Report, error) {
	if at := t.now(); at.State != nil {
		return t.Reports(at)
	}
	return nil, nil
}

// AwaitComparison records that the study's first classifier, if it has one, is to be compared with a baseline once it has finished.
func (t *Tracker) AwaitComparison() { t.note(entry{Due: true}) }

// NoteAlone records the metrics of that baseline, which has learned from this hospital's patients only.
func (t *Tracker) NoteAlone(metrics map[string]float64) { t.note(entry{Alone: metrics}) }

// NoteComparison records the result of curve.Compare for a question. Question 0 says that there will be none.
func (t *Tracker) NoteComparison(question int, found curve.Own) {
	t.note(entry{Question: question, Copy: &found})
}

func (t *Tracker) now() Snapshot {
	t.mu.Lock()
	defer t.mu.Unlock()

	at := t.latest
	at.journal = t.journal.clone()
	return at
}

func (t *Tracker) reach(r rounds.Reached) {
	t.mu.Lock()
	t.latest = t.snapshot(r)
	t.noUpdate = ""
	t.mu.Unlock()

	select {
	case t.changed <- struct{}{}:
	default:
	}
}

func (t *Tracker) keepWriting(ctx context.Context, write func(Snapshot) error) {
	logged := ""
	started := time.Now()
	for {
		select {
		case <-ctx.Done():
			return
		case <-t.changed:
		}

		began := time.Now()
		at := t.now()
		if err := panics.Catch(func() error { return write(at) }); err != nil && err.Error() != logged {
			logged = err.Error()
			t.hospital.Logger.Error("write the results of a round; the training continues", "study", t.Study.Name, "error", err)
		}

		if !clock.Sleep(ctx, pause(len(at.State), time.Since(began), time.Since(started))) {
			return
		}
	}
}

// note adds an entry to the journal. Without a hospital it is about this one.
func (t *Tracker) note(e entry) {
	if e.Hospital == "" {
		e.Hospital = t.hospital.Name(t.hospital.Self)
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	if t.journal.add(e) {
		if err := appendEntry(t.dir(), e); err != nil {
			t.hospital.Logger.Error("save this hospital's own learning curve", "error", err)
		}
	}
}

// observe notes why hospitals are missing from a round of training that has ended.
func (t *Tracker) observe(p rounds.Progress) {
	t.mu.Lock()
	if p.NoUpdate != "" {
		t.noUpdate = p.NoUpdate
	}
	noUpdate := t.noUpdate
	state := t.latest.State // from which the round began
	t.mu.Unlock()

	if p.Finished == nil || p.Finished.Unopened != "" || len(p.Finished.Included) == t.hospital.Parties() {
		return
	}
	step, _, err := t.work.Next(state)
	if err != nil || step.Trains == 0 {
		return
	}

	deadline := t.Study.TickLength() * time.Duration(t.Study.Deadlines.Training)
	for _, party := range protocol.AllOf(t.hospital.Parties()).Minus(protocol.NewSet(p.Finished.Included...)).Parties() {
		self := party == t.hospital.Self
		seen := observation{
			abstained:    p.Status.Abstained.Has(party),
			training:     p.Status.Training.Has(party),
			outside:      !self && t.takesPart != nil && !t.takesPart(party),
			disconnected: !self && !t.hospital.IsConnected(party),
			overdue:      p.Finished.Seconds >= 0.9*deadline.Seconds(),
		}

		reason := seen.reason(deadline)
		if self && noUpdate != "" {
			reason = noUpdate
		}
		if reason != "" {
			t.note(entry{Hospital: t.hospital.Name(party), Reason: reason, Round: step.Trains})
		}
	}
}

// observation is what this hospital has seen of one whose update is not in a sum.
type observation struct {
	abstained    bool // it has signed that it has no update
	training     bool // it has signed that it still trains, and nothing after that
	outside      bool // it has not begun the study, or has left it
	disconnected bool // at the end of the round
	overdue      bool // the round has waited until the deadline for training
}

// reason says why the hospital was missing, or returns "" if that is not known. Silence alone shows nothing: its disk may be full, or
// its messages may be lost.
func (o observation) reason(deadline time.Duration) string {
	switch {
	case o.abstained:
		return "it reported that it had no update, and its own log says why"
	case o.outside:
		return "it was not taking part in the study"
	case o.disconnected:
		return "it was not connected"
	case o.training && o.overdue:
		return "it began to train, and no update came within " + inWords(deadline)
	}
	return ""
}

func inWords(d time.Duration) string {
	if d >= time.Minute && d%time.Minute == 0 {
		return words.Count(int(d/time.Minute), "minute")
	}
	return fmt.Sprintf("%g s", d.Seconds())
}
