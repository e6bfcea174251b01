// Package register derives from a hospital's audit record what its register of processing (GDPR, Art. 30) may state about a study. The
// page puts that into words.
package register

import (
	"cmp"
	"maps"
	"slices"

	"consilium/internal/base/words"
	"consilium/node/record"
	"consilium/node/record/auditlog"
)

// Entry has what a record shows of its hospital's part in a study.
type Entry struct {
	HasBegun      bool
	MayLackSteps  bool // a restore may have lost some
	IsInterrupted bool // a crash or a full disk may have cost the line of a step
	HasOpenStep   bool // numbers have left in a step whose total the record does not name

	Recipients []string // the hospitals of all recorded totals
	Smallest   int      // hospitals in the smallest of these totals, or 0

	Decisions []Decision // of this hospital
}

// Decision is an answer with its meaning. The record stores a stop and a withdrawal as a no, like a rejection.
type Decision struct {
	record.Event
	Act Act
}

// Act is the meaning of an answer.
type Act string

const (
	Approved Act = "approved"
	Rejected Act = "rejected"
	Withdrew Act = "withdrew"
	Stopped  Act = "stopped"  // as its proposer
	Followed Act = "followed" // the node has left by itself
)

// Read returns the entry of the study with a hash, given the whole record of a hospital.
func Read(events []record.Event, hospital, hash string) Entry {
	lines := linesOf(events, hash)
	entry := Entry{
		MayLackSteps:  !auditlog.FindGap(lines, hospital).IsZero(),
		IsInterrupted: !auditlog.FindInterruption(lines, hospital).IsZero(),
	}
	refusal := Rejected
	open := map[uint64]bool{} // by round; one that was resumed has several lines

	for _, e := range events {
		switch {
		case e.Hash != hash:
		case e.Kind == record.Began:
			entry.HasBegun = true
		case e.Kind == record.Round:
			entry.addRound(e, open)
		case e.Hospital != hospital:
		case e.Kind == record.Asked:
			refusal = Stopped
		case e.Answer == "yes":
			entry.Decisions = append(entry.Decisions, Decision{e, Approved})
			if refusal == Rejected {
				refusal = Withdrew
			}
		case e.Answer == "no" && e.Follows:
			entry.Decisions = append(entry.Decisions, Decision{e, Followed})
		case e.Answer == "no":
			entry.Decisions = append(entry.Decisions, Decision{e, refusal})
		}
	}

	entry.HasOpenStep = slices.Contains(slices.Collect(maps.Values(open)), true)
	return entry
}

func (entry *Entry) addRound(e record.Event, open map[uint64]bool) {
	open[*cmp.Or(e.Round, new(uint64))] = len(e.Included) == 0
	entry.Recipients = words.Add(entry.Recipients, slices.Concat(e.Included, e.Helpers)...)
	if len(e.Included) > 0 && (entry.Smallest == 0 || len(e.Included) < entry.Smallest) {
		entry.Smallest = len(e.Included)
	}
}

// DeniesSending reports whether the entry may state that no number has left the hospital.
func (entry Entry) DeniesSending() bool {
	return !entry.HasBegun && !entry.MayLackSteps && !entry.HasOpenStep && entry.Smallest == 0
}

func linesOf(events []record.Event, hash string) (lines []auditlog.Line) {
	for _, e := range events {
		if e.Hash == hash || auditlog.IsOfNode(string(e.Kind)) {
			lines = append(lines, auditlog.Line{
				Time:     e.Time,
				Kind:     string(e.Kind),
				Hospital: e.Hospital,
				Answer:   e.Answer,
				Reason:   e.Reason,
				Round:    e.Round,
				WasRead:  e.Shown != "" || e.Counts != nil,
			})
		}
	}
	return lines
}
