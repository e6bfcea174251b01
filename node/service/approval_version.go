package service

import (
	"fmt"
	"sync"

	"consilium/node/job"
	"consilium/node/record"
	"consilium/node/study/catalogue"
)

// An approval is for the version of the table that the approver saw. A study reads the version that is current at its start, so the
// record keeps both. Only new nominations need another approval.

// tableVersion identifies a snapshot. The zero value stands for a study that reads none.
type tableVersion struct {
	Hash string `json:"hash"`
	record.Size
	Nominations []string `json:"nominations,omitzero"` // see [job.Nominations.Digests]
}

func versionOf(j *job.Job, n job.Nominations) tableVersion {
	return tableVersion{j.Table.Hash, record.Size{Rows: j.Rows, Patients: j.Counts.Patients}, n.Digests}
}

// approval returns what the record keeps of an approval of this version, beside the statement.
func (v tableVersion) approval(note string) record.Event {
	e := record.Event{Note: note, Nominations: v.Nominations}
	if v.Hash != "" {
		e.Table = v.Hash
		e.Rows = v.Rows
		e.Counts = &record.Counts{Patients: v.Patients}
	}
	return e
}

// describedVersions remembers which version each recent approval text has described, since a decision on the page names only the text.
type describedVersions struct {
	sync.Mutex
	byText map[string]tableVersion
}

func (d *describedVersions) put(text string, v tableVersion) {
	d.Lock()
	defer d.Unlock()
	if d.byText == nil || len(d.byText) > 1000 { // an approval of a forgotten text is for the current version, without nominations
		d.byText = map[string]tableVersion{}
	}
	d.byText[text] = v
}

func (d *describedVersions) get(text string) tableVersion {
	d.Lock()
	defer d.Unlock()
	return d.byText[text]
}

// versionShown returns the version that the approval text with a hash has described, or without a hash the text that was last shown.
// It returns the zero value if that is forgotten.
func (s *Service) versionShown(name, id, text string) tableVersion {
	last := s.shown[name]
	if v := s.versions.get(text); v.Hash != "" || last.Study != id || text != "" && text != last.Text {
		return v
	}
	return last.Table // which outlasts a restart
}

// describeReplaced returns sentences if this hospital has approved a study for another snapshot than the one with this hash.
func describeReplaced(e *catalogue.Entry, hash string) string {
	approval := e.History().Approval()
	if hash == "" || approval.Counts == nil || hash == approval.Table {
		return ""
	}
	return fmt.Sprintf("The table changed after the approver had seen it. The approved table had %s (%.12s).",
		record.Size{Rows: approval.Rows, Patients: approval.Counts.Patients}, approval.Table)
}
