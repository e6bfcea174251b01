package condition

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"time"

	"consilium/internal/base/durable"
	"consilium/node/health"
	"consilium/node/identity"
	"consilium/node/rounds"
	"consilium/protocol"
)

const (
	// clockFile, in a study's folder, carries a standstill across restarts. It exists only while the study is slow or failing.
	clockFile    = "standstill.json"
	saveInterval = 10 * time.Second
)

// savedClock is the content of clockFile. Its fields are those of pace and Tracker.
type savedClock struct {
	At            time.Time       `json:"at"`
	Since         time.Time       `json:"since"`
	Trained       time.Duration   `json:"trained_ns"`
	Downtime      time.Duration   `json:"downtime_ns"`
	Recent        []time.Duration `json:"recent_ns"`
	StalledSince  time.Time       `json:"stalled_since,omitzero"`
	NoUpdateSince time.Time       `json:"no_update_since,omitzero"`
}

// Restore continues from what earlier runs of the node have left in a study's folder, and keeps the clock there from now on. Only the
// first call has an effect. No computation depends on these files, so damage is ignored.
func (t *Tracker) Restore(dir string, now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.dir != "" {
		return
	}
	t.dir = dir

	history, _ := os.ReadFile(filepath.Join(dir, "history.jsonl"))
	for line := range bytes.Lines(history) {
		var r rounds.RoundReport
		if json.Unmarshal(line, &r) == nil && r.Unopened == "" {
			t.pace.addSum(r.Included, health.Sum{At: r.Started.Add(time.Duration(r.Seconds * float64(time.Second)))})
		}
	}

	if text, err := os.ReadFile(filepath.Join(dir, clockFile)); err != nil || json.Unmarshal(text, &t.saved) != nil {
		t.saved = savedClock{}
	}
	c := t.saved
	if last := t.pace.lastSum; !last.Before(c.At) {
		c = savedClock{At: last, Since: last, Recent: c.Recent, NoUpdateSince: c.NoUpdateSince}
	}
	if c.Since.IsZero() || c.At.After(now) { // the study is new, or the machine's clock has been set back
		return
	}

	t.noUpdateSince = c.NoUpdateSince
	t.pace.since = c.Since
	t.pace.trained = c.Trained
	t.pace.downtime = c.Downtime + now.Sub(c.At)
	t.pace.recent = c.Recent
	t.pace.stalledSince = c.StalledSince
	t.pace.restored = now
	t.pace.interrupted = true
}

// saveClock updates clockFile after a change, and otherwise every saveInterval. If the disk is full, the next start counts from the last
// sum instead. The caller holds the lock.
func (t *Tracker) saveClock(now time.Time) {
	if t.dir == "" {
		return
	}
	file := filepath.Join(t.dir, clockFile)

	p := &t.pace
	if now.Sub(p.since) < saveInterval && p.stalledSince.IsZero() && t.noUpdateSince.IsZero() {
		if !t.saved.At.IsZero() {
			_ = os.Remove(file)
			t.saved = savedClock{}
		}
		return
	}
	if now.Sub(t.saved.At) < saveInterval && p.stalledSince.Equal(t.saved.StalledSince) && t.noUpdateSince.Equal(t.saved.NoUpdateSince) {
		return
	}

	t.saved = savedClock{
		At:            now,
		Since:         p.since,
		Trained:       p.trainingTime(now),
		Downtime:      p.downtime,
		Recent:        p.recent,
		StalledSince:  p.stalledSince,
		NoUpdateSince: t.noUpdateSince,
	}
	if text, err := json.Marshal(t.saved); err == nil && makeDir(t.dir) == nil {
		_ = os.WriteFile(file, text, 0o600) // not synced, since the status must not wait for the disk
	}
}

// waitFile, in a study's folder, carries the beginning of its wait for all hospitals across restarts.
const waitFile = "wait.json"

// WaitBegan returns when it was first called for a study and its folder. id tells apart two proposals of one text. If the file cannot be
// read or written, the wait restarts.
func WaitBegan(dir string, id protocol.Hash, now time.Time) time.Time {
	file := filepath.Join(dir, waitFile)
	var saved map[string]time.Time
	if text, err := os.ReadFile(file); err == nil && json.Unmarshal(text, &saved) == nil {
		if began, known := saved[id.String()]; known && !began.After(now) {
			return began
		}
	}

	if makeDir(dir) == nil {
		_ = durable.WriteJSON(file, map[string]time.Time{id.String(): now})
	}
	return now
}

// makeDir creates a study's folder if necessary, but not in the empty mount point of a home whose disk has gone.
func makeDir(dir string) error {
	if _, err := os.Stat(dir); err == nil {
		return nil
	}
	home := filepath.Dir(filepath.Dir(dir))
	if _, err := os.Stat(filepath.Join(home, identity.KeyFile)); err != nil {
		return err
	}
	return os.MkdirAll(dir, 0o700)
}
