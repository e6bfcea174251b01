package page

import (
	"fmt"
	"slices"

	"consilium/internal/base/words"
	"consilium/model/report"
	"consilium/node/driver/attendance"
	"consilium/node/record"
	"consilium/node/service"
	"consilium/node/study/catalogue"
)

// extent is what a hospital knows of a study's totals beyond its own record, which lacks the rounds that it has missed.
type extent struct {
	floor      int      // the study allows no total over fewer hospitals; 0 if that is not known
	hospitals  []string // with patients
	hasResult  bool     // and with it the attendance, on which all hospitals agree
	attendance *report.Attendance
}

// extentOf reads what the home knows of a study. Its listing is empty if no book has it.
func (p *Server) extentOf(all *catalogue.Catalogue, l service.Listed) (x extent) {
	at := slices.IndexFunc(all.Entries, func(e *catalogue.Entry) bool { return e.Hash == l.Hash })
	if at < 0 {
		return x
	}

	spec := all.Entries[at].Study.Spec
	if spec.Retired() == nil { // otherwise this release does not know its rules
		x.floor = spec.Exposure(all.Entries[at].Roster.Thresholds(), 0).Aggregate
	}
	for _, d := range l.Decisions {
		if d.HasApproved() && !spec.Helps(d.Hospital) {
			x.hospitals = append(x.hospitals, d.Hospital)
		}
	}

	var err error
	x.attendance, err = attendance.Read(p.hospital.Home, spec)
	x.hasResult = err == nil && l.HasFinishedHere() && l.Results != "" && !l.Deleted
	return x
}

// cover returns a number of hospitals that the totals of the whole study have covered, and sentences on the rounds that the record lacks.
func (x extent) cover(part record.RegisterEntry, own string) (smallest int, notes []string) {
	smallest = part.Smallest
	skipped := part.Steps.Skipped()

	if !x.hasResult {
		if skipped != "" {
			notes = append(notes, fmt.Sprintf("%s missed %s.", own, skipped))
		}
		if x.floor == 0 {
			return smallest, append(notes, "That holds for the steps in this record. Any others may have covered fewer hospitals.")
		}
		return min(smallest, x.floor), notes
	}

	if x.attendance == nil {
		return smallest, nil
	}
	smallest = min(smallest, x.fewestPresent())
	notes = x.attendance.Sentences()
	if uint64(len(part.Steps)) < x.attendance.Rounds && 0 < x.floor && x.floor < smallest { // to abstain from a sum is not to be absent
		notes = append(notes, fmt.Sprintf("A vote or a test that %s missed may have covered as few as %d.", own, x.floor))
	}
	return smallest, notes
}

// fewestPresent returns the smallest number of hospitals in a round. It is reached where an absence begins.
func (x extent) fewestPresent() int {
	fewest := len(x.hospitals)
	for _, first := range x.attendance.Missing {
		present := slices.DeleteFunc(slices.Clone(x.hospitals), func(hospital string) bool {
			return slices.ContainsFunc(x.attendance.Missing, func(a report.Absence) bool {
				return a.Hospital == hospital && a.From <= first.From && first.From <= a.To
			})
		})
		fewest = min(fewest, len(present))
	}
	return fewest
}

// describeSent returns sentences, each after a space, on what a hospital has sent, and on the totals of the whole study.
func describeSent(part record.RegisterEntry, x extent, own string) (text string) {
	if values := part.Steps.Values(); values > 0 {
		text = fmt.Sprintf(" %s sent %s in %s.", own, words.Count(values, "protected number"), words.Count(len(part.Steps), "step"))
	}
	if part.Smallest == 0 {
		return text
	}

	smallest, notes := x.cover(part, own)
	text += fmt.Sprintf(" The hospitals saw totals over %d or more hospitals.", smallest)
	for _, note := range notes {
		text += " " + note
	}
	return text
}
