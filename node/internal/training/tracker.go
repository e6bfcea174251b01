package training

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"consilium/internal/base/curve"
	"consilium/internal/base/panics"
	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/rounds"
	"consilium/node/trainer"
	"consilium/protocol"
)

// Results are written beside the rounds, and never hold one up. After each write the tracker pauses, so that writing takes at most
// a tenth of the time however large the model is. It then writes only the latest round.
const (
	minPause    = 250 * time.Millisecond
	pauseFactor = 9
)

// Tracker follows a training that runs at this hospital.
type Tracker struct {
	Source
	hospital *node.Hospital
	changed  chan struct{}
	stop     context.CancelFunc
	done     chan struct{}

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
		Source:   Source{Home: h.Home, Roster: h.Roster, Self: h.Self, Study: cfg.Study},
		hospital: h,
		changed:  make(chan struct{}, 1),
		stop:     stop,
		done:     make(chan struct{}),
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
	cfg.Work = rounds.Evaluating(cfg.Work, func(question int, p curve.Point) { t.note(entry{Question: question, Point: &p}) })

	go func() {
		defer close(t.done)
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

// NoteAlone records the accuracy of the study's first classifier when it learns from this hospital's patients only.
func (t *Tracker) NoteAlone(accuracy float64) {
	t.note(entry{Alone: map[string]float64{"accuracy": accuracy}})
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
	t.latest, t.noUpdate = t.snapshot(r), ""
	t.mu.Unlock()

	select {
	case t.changed <- struct{}{}:
	default:
	}
}

func (t *Tracker) keepWriting(ctx context.Context, write func(Snapshot) error) {
	logged := ""
	for {
		select {
		case <-ctx.Done():
			return
		case <-t.changed:
		}

		began := time.Now()
		if err := panics.Catch(func() error { return write(t.now()) }); err != nil && err.Error() != logged {
			logged = err.Error()
			t.hospital.Logger.Error("write the results of a round; the training continues", "study", t.Study.Name, "error", err)
		}

		select {
		case <-ctx.Done():
			return
		case <-time.After(max(minPause, pauseFactor*time.Since(began))):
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

// observe notes why hospitals are missing from a round that has ended.
func (t *Tracker) observe(p rounds.Progress) {
	t.mu.Lock()
	if p.NoUpdate != "" {
		t.noUpdate = p.NoUpdate
	}
	noUpdate := t.noUpdate
	t.mu.Unlock()

	if p.Finished == nil || p.Finished.Unopened != "" || trainer.SumsMetrics(p.Finished.Step) {
		return
	}
	for _, party := range protocol.AllOf(t.hospital.Parties()).Parties() {
		if !slices.Contains(p.Finished.Included, party) {
			t.note(entry{Hospital: t.hospital.Name(party), Reason: t.reason(party, p.Finished, noUpdate)})
		}
	}
}

// reason says why a hospital's update is not in a round's sum, as far as this hospital can tell. It returns "" if it cannot.
func (t *Tracker) reason(party protocol.Party, round *rounds.RoundReport, noUpdate string) string {
	deadline := t.Study.TickLength() * time.Duration(t.Study.Deadlines.Training)
	self := party == t.hospital.Self

	switch {
	case !self && !t.hospital.IsConnected(party):
		return "it was not connected"
	case round.Seconds >= 0.9*deadline.Seconds():
		return "its training takes longer than " + inWords(deadline)
	case self:
		return noUpdate
	case t.hasReason(party): // a hospital that has just come back misses one more round
		return ""
	}
	return "it sent no update in time, and its own log says why"
}

func (t *Tracker) hasReason(party protocol.Party) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.journal.reasons[t.hospital.Name(party)] != ""
}

func inWords(d time.Duration) string {
	if d >= time.Minute && d%time.Minute == 0 {
		return words.Count(int(d/time.Minute), "minute")
	}
	return fmt.Sprintf("%g s", d.Seconds())
}
