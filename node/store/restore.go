package store

import (
	"os"
	"path/filepath"
	"strings"
	"time"

	"consilium/internal/base/durable"
)

// This file records, for each study of a home that was restored from a backup, whether the home may have signed more in it than it
// remembers. The driver, the job and the service all ask.
//
// A backup lacks the studies that began after it, so the studies in doubt cannot be listed. Instead the home keeps the time of its latest
// restore for good, and a study is in doubt until its folder says otherwise for that very restore.

const (
	freshFile = "restored"     // in the home: see store.MarkRestored
	pastFile  = "last-restore" // replaces it once a study has completed its recall
	markFile  = "recall"       // in a study's folder: the time of a restore, and the study's State
)

// RestoreState says what a home may have forgotten of a study.
type RestoreState string

const (
	Intact      RestoreState = "intact"       // nothing
	InDoubt     RestoreState = "in doubt"     // anything since the backup
	PresumedNew RestoreState = "presumed new" // probably nothing: no proposal dates the study, but the home has no trace of it
)

// RestoreMark is a study's state with respect to the latest restore of its home.
type RestoreMark struct {
	State RestoreState

	home, dir string
	time      string // of the restore
	isFresh   bool   // no study has completed a recall since then
	isSaved   bool
}

// ReadRestoreMark returns the mark of the study with the folder dir, which need not exist.
func ReadRestoreMark(home, dir string) (*RestoreMark, error) {
	m := &RestoreMark{State: Intact, home: home, dir: dir}
	at, isFresh, err := readTime(home)
	if err != nil || at == nil {
		return m, err
	}
	m.isFresh = isFresh
	m.time = strings.TrimSpace(string(at))

	saved, err := durable.ReadFile(filepath.Join(dir, markFile))
	m.State = InDoubt
	for _, state := range []RestoreState{Intact, InDoubt, PresumedNew} {
		if string(saved) == m.line(state) {
			m.State = state
			m.isSaved = true
		}
	}
	return m, err
}

// readTime returns the time of the latest restore as it is stored, or nil.
func readTime(home string) (at []byte, isFresh bool, err error) {
	if at, err = durable.ReadFile(filepath.Join(home, freshFile)); err != nil || at != nil {
		return at, true, err
	}
	at, err = durable.ReadFile(filepath.Join(home, pastFile))
	return at, false, err
}

// LatestRestore returns the second in which a home was last restored, if it has a legible mark of that.
func LatestRestore(home string) (at time.Time, found bool) {
	text, _, _ := readTime(home)
	at, err := time.Parse(time.RFC3339, strings.TrimSpace(string(text)))
	return at.Truncate(time.Second), err == nil
}

func (m *RestoreMark) line(state RestoreState) string { return m.time + " " + string(state) + "\n" }

func (m *RestoreMark) save(state RestoreState) error {
	if err := os.MkdirAll(m.dir, 0o700); err != nil {
		return err
	}
	m.State = state
	m.isSaved = true
	return durable.WriteFile(filepath.Join(m.dir, markFile), []byte(m.line(state)), 0o600)
}

// Approve is called before the home's first approval of a proposal. If that is younger than the restore, nothing of it can have been
// forgotten. An older one may have been approved before.
func (m *RestoreMark) Approve(proposed time.Time) error {
	restored, err := time.Parse(time.RFC3339, m.time)
	if m.State == Intact || m.isSaved || err != nil || proposed.Before(restored.Truncate(time.Second)) {
		return nil
	}
	return m.save(Intact)
}

// Begin fixes the state at the study's first start since the restore. mayBeNew says that neither a proposal nor the study's folder shows it
// to be older. The first study after a restore stays in doubt even so, since it is most likely the one that the loss has interrupted.
func (m *RestoreMark) Begin(mayBeNew bool) error {
	switch {
	case m.State == Intact || m.isSaved:
		return nil
	case mayBeNew && !m.isFresh:
		return m.save(PresumedNew)
	}
	return m.save(InDoubt)
}

// Clear records that the study has completed its recall. The other studies keep their marks.
func (m *RestoreMark) Clear() error {
	if err := m.save(Intact); err != nil || !m.isFresh {
		return err
	}
	if err := durable.WriteFile(filepath.Join(m.home, pastFile), []byte(m.time+"\n"), 0o600); err != nil {
		return err
	}
	return ForgetRestored(m.home)
}
