package service

import (
	"fmt"
	"slices"
	"sync"

	"consilium/node/job"
	"consilium/node/record"
	"consilium/node/study/catalogue"
)

// An approval is for the version of the table that the approver saw. A study reads the version that is current at its start, so the
// record keeps both.

// tableVersion identifies a snapshot. The zero value stands for a study that reads none.
type tableVersion struct {
	Hash string `json:"hash"`
	record.Size
}

func versionOf(j *job.Job) tableVersion {
	return tableVersion{j.Table.Hash, record.Size{Rows: j.Rows, Patients: j.Counts.Patients}}
}

// approval returns what the record keeps of an approval of this version, beside the statement.
func (v tableVersion) approval(note string) record.Event {
	e := record.Event{Note: note}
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
	if d.byText == nil || len(d.byText) > 1000 { // an approval of a forgotten text is for the current version
		d.byText = map[string]tableVersion{}
	}
	d.byText[text] = v
}

func (d *describedVersions) get(text string) tableVersion {
	d.Lock()
	defer d.Unlock()
	return d.byText[text]
}

// describeReplaced returns sentences if this hospital has approved a study for another snapshot than the one with this hash.
func describeReplaced(e *catalogue.Entry, hash string) string {
	for _, approval := range slices.Backward(e.History().Events) {
		if approval.Kind != record.Answered || approval.Counts == nil { // only this hospital's approvals have them
			continue
		}
		if hash == "" || hash == approval.Table {
			return ""
		}
		return fmt.Sprintf("The table changed after the approver had seen it. The approved table had %s (%.12s).",
			record.Size{Rows: approval.Rows, Patients: approval.Counts.Patients}, approval.Table)
	}
	return ""
}
