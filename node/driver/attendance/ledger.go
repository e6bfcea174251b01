package attendance

import (
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"consilium/internal/base/durable"
	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/health"
	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/node/trainer"
	"consilium/protocol"
)

const (
	waitsFile = "waits.json"     // in the folder of a study: a health.Waits
	saveEvery = 10 * time.Second // a crash loses the waits since then

	// A connected hospital is left out once it has missed this many sums, over this long. One that returns needs a moment to catch up.
	minMissedSums = 3
	minMissedTime = 10 * time.Second
)

// Ledger follows the rounds of a running study, and keeps this hospital's health.Lag. It is not safe for concurrent use.
type Ledger struct {
	hospital *node.Hospital
	study    *study.Study
	approved func(protocol.Party) bool

	report  health.Lag
	streaks []streak // by party
	next    uint64   // the round after the latest that has ended here

	hasNoUpdate bool // this hospital has failed to compute that of the running round

	saved   *health.Waits
	savedAt time.Time
}

// streak is a run of sums without one hospital, up to the latest.
type streak struct {
	sums      int
	connected int       // the latest of them, at whose ends it was connected
	since     time.Time // the first of those ends
	logged    int       // sums, when the log last named it
}

// NewLedger continues from the waits that an earlier run has saved. approved reports whether a hospital has approved the study.
func NewLedger(h *node.Hospital, s *study.Study, approved func(protocol.Party) bool) *Ledger {
	waits := ReadWaits(h.Home, s)
	return &Ledger{
		hospital: h,
		study:    s,
		approved: approved,
		report:   health.Lag{Waited: waits},
		streaks:  make([]streak, h.Parties()+1),
		saved:    waits,
		savedAt:  time.Now(),
	}
}

// Observe records a step of the study, and returns the report as it stands.
func (l *Ledger) Observe(p rounds.Progress) health.Lag {
	l.hasNoUpdate = l.hasNoUpdate || p.NoUpdate != ""
	if p.Finished != nil {
		l.addWaits(p)
		l.countSum(p.Finished)
		l.hasNoUpdate = false
	}
	if p.Complete || p.Ended != nil || time.Since(l.savedAt) >= saveEvery {
		l.Save()
	}
	return l.report
}

func (l *Ledger) addWaits(p rounds.Progress) {
	waits := &health.Waits{Total: p.Finished.Seconds, For: map[string]float64{}}
	if earlier := l.report.Waited; earlier != nil {
		waits.Total += earlier.Total
		maps.Copy(waits.For, earlier.For)
	}
	for party, waited := range p.Waited {
		waits.For[l.hospital.Name(party)] += waited.Seconds()
	}
	l.report.Waited = waits
}

// countSum extends or ends the streaks, and logs a hospital that is left out each time its streak has grown tenfold.
func (l *Ledger) countSum(r *rounds.RoundReport) {
	if r.Round != l.next { // this hospital has skipped rounds, and does not know who was in them
		clear(l.streaks)
		l.report = health.Lag{Waited: l.report.Waited}
	}
	l.next = r.Round + 1
	if r.Unopened != "" || trainer.SumsMetrics(r.Step) { // hospitals may abstain from a sum of metrics
		return
	}

	h := l.hospital
	included := protocol.NewSet(r.Included...)
	l.report.LeftOut = nil
	l.report.LeftOutHere = l.countOwn(r)
	for _, party := range h.Others() {
		s := &l.streaks[party]
		if included.Has(party) {
			if s.logged > 0 {
				h.Logger.Info("study " + l.study.Name + ": " + h.Name(party) + " is in the sums again")
			}
			*s = streak{}
			continue
		}

		if !s.extend(h.IsConnected(party) && l.contributes(party), time.Now()) {
			continue
		}
		out := health.LeftOut{Hospital: h.Name(party), Sums: s.sums}
		l.report.LeftOut = append(l.report.LeftOut, out)
		if s.sums >= 10*s.logged {
			s.logged = s.sums
			h.Logger.Warn("study " + l.study.Name + ": " + out.Warning())
		}
	}
}

// countOwn extends or ends this hospital's own streak, and returns health.Lag.LeftOutHere.
func (l *Ledger) countOwn(r *rounds.RoundReport) string {
	self := l.hospital.Self
	s := &l.streaks[self]
	if s.sums++; slices.Contains(r.Included, self) || !l.contributes(self) {
		s.sums = 0
	}
	if s.sums < minMissedSums {
		return ""
	}

	why := "Its updates have not reached the others in time: check this machine's load and its connections, or raise `training` in " +
		"[deadlines] of the next study."
	if r.Barred.Has(self) {
		why = "An earlier sum at the same model lacked it, and comparing the two would reveal its own totals. It takes part again once " +
			"the study reaches a new model."
	} else if l.hasNoUpdate {
		why = "It cannot compute its updates, and the node's log has the error."
	}
	return fmt.Sprintf("This hospital has been left out of the last %s sums. %s", words.Thousands(s.sums), why)
}

// contributes reports whether a hospital is meant to be in the sums.
func (l *Ledger) contributes(party protocol.Party) bool {
	return l.approved(party) && !slices.Contains(l.study.Helpers, l.hospital.Name(party))
}

// extend adds a sum to the streak, and reports whether the hospital now counts as left out.
func (s *streak) extend(connected bool, now time.Time) bool {
	s.sums++
	if !connected {
		s.connected = 0
		return false
	}

	if s.connected++; s.connected == 1 {
		s.since = now
	}
	return s.connected >= minMissedSums && now.Sub(s.since) >= minMissedTime
}

// Save stores the waits for ReadWaits, if they have changed. Nothing depends on them, so a failure does not stop the study.
func (l *Ledger) Save() {
	if l.report.Waited == l.saved {
		return
	}
	l.saved = l.report.Waited
	l.savedAt = time.Now()

	data, _ := json.Marshal(l.saved) // names and finite numbers
	if err := durable.WriteFile(waitsPath(l.hospital.Home, l.study), data, 0o600); err != nil {
		l.hospital.Logger.Debug("save how long each hospital was waited for", "error", err)
	}
}

// ReadWaits returns how long the rounds of a study have waited at this hospital, or nil if that is not known.
func ReadWaits(home string, s *study.Study) *health.Waits {
	waits := &health.Waits{}
	if data, err := durable.ReadFile(waitsPath(home, s)); err != nil || json.Unmarshal(data, waits) != nil {
		return nil
	}
	return waits
}

func waitsPath(home string, s *study.Study) string {
	return filepath.Join(node.StudyDir(home, s.Hash()), waitsFile)
}
