package condition

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"consilium/internal/test/require"
	"consilium/node/health"
	"consilium/node/nodetest"
	"consilium/node/rounds"
	"consilium/protocol"
)

// watched is a training among three that has just had a sum, at a node that judges it every second.
type watched struct {
	*Tracker
	t    *testing.T
	view View
	now  time.Time
}

func newWatched(t *testing.T) *watched {
	w := &watched{Tracker: &Tracker{}, t: t, now: time.Unix(1e9, 0)}
	w.view = View{Roster: nodetest.Honest(t, 3).Roster, Self: 1, Participants: protocol.AllOf(3), MaxStep: time.Hour}
	w.Restore(t.TempDir(), w.now)
	w.finishRound()
	return w
}

func (w *watched) finishRound() {
	report := &rounds.RoundReport{Started: w.now, Included: protocol.AllOf(3).Parties()}
	line, err := json.Marshal(report)
	require.NoError(w.t, errors.Join(err, os.WriteFile(filepath.Join(w.dir, "history.jsonl"), line, 0o600)))
	w.Observe(rounds.Progress{Finished: report, Dealt: 1, Status: protocol.Status{Phase: protocol.Done}}, w.now)
}

func (w *watched) train() {
	w.Observe(rounds.Progress{Status: protocol.Status{Phase: protocol.Commit, Training: protocol.NewSet(2)}}, w.now)
}

func (w *watched) restart(downtime time.Duration) {
	dir := w.dir
	w.now = w.now.Add(downtime)
	w.Tracker = &Tracker{}
	w.Restore(dir, w.now)
}

// pass lets time pass with so many hospitals online.
func (w *watched) pass(d time.Duration, online int) (r *health.Report) {
	w.view.Online = protocol.AllOf(online)
	for range d / time.Second {
		w.now = w.now.Add(time.Second)
		r = w.Condition(w.view, w.now).Health
	}
	return r
}

func (w *watched) expectStall(what string, r *health.Report, want time.Duration) {
	w.t.Helper()
	if got := w.now.Sub(r.StalledSince); r.IsStalled() != (want > 0) || want > 0 && (got-want).Abs() > 2*saveInterval {
		w.t.Errorf("%s: stalled is %v, for %v; want %v", what, r.IsStalled(), got, want)
	}
}

func TestAStandstillOutlivesARestart(t *testing.T) {
	w := newWatched(t)
	w.expectStall("a pause", w.pass(3*time.Minute, 2), 3*time.Minute)
	w.restart(time.Minute)
	w.expectStall("just after a restart", w.pass(time.Second, 1), 4*time.Minute)

	require.NoError(t, os.Truncate(filepath.Join(w.dir, clockFile), 0))
	w.restart(time.Minute)
	w.expectStall("after a full disk", w.pass(connectGrace, 2), 5*time.Minute)

	w.finishRound()
	w.restart(0)
	w.expectStall("after a sum", w.pass(time.Second, 1), 0)
	for range 4 {
		w.pass(time.Minute, 3)
		w.restart(0)
	}
	w.expectStall("a silent member, and a restart every minute", w.pass(time.Second, 3), 4*time.Minute)
}

func TestALongStepIsNotPartOfAStandstill(t *testing.T) {
	w := newWatched(t)
	w.train()
	w.expectStall("a long step", w.pass(10*time.Minute, 3), 0)
	w.expectStall("a member restarts", w.pass(30*time.Second, 2), 30*time.Second)
	w.expectStall("it stays away", w.pass(330*time.Second, 2), 6*time.Minute)
	w.expectStall("it is back", w.pass(time.Minute, 3), 0)

	w.restart(30 * time.Second)
	w.expectStall("this node restarts", w.pass(10*time.Second, 1), 40*time.Second)

	w.restart(12 * time.Hour)
	w.train()
	w.expectStall("the step is repeated on the next day", w.pass(10*time.Minute, 3), 0)
	w.expectStall("a member restarts then", w.pass(time.Minute, 2), time.Minute)
}

func TestFailingUpdatesOutliveARestart(t *testing.T) {
	w := newWatched(t)
	began := w.now
	w.Observe(rounds.Progress{NoUpdate: "out of memory"}, w.now)
	w.pass(time.Second, 3)
	w.restart(time.Minute)
	w.Observe(rounds.Progress{Round: 7, Dealt: 1}, w.now) // it has abstained in this round
	if since := w.pass(time.Second, 3).NoUpdateSince; !since.Equal(began) {
		t.Errorf("got %v, want %v", since, began)
	}

	w.finishRound()
	w.pass(time.Second, 3)
	w.restart(time.Minute)
	if since := w.pass(time.Second, 3).NoUpdateSince; !since.IsZero() {
		t.Errorf("after an update they still fail since %v", since)
	}
}
