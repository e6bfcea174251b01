package record

import (
	"cmp"
	"maps"
	"slices"

	"consilium/internal/base/words"
)

// This file derives from a hospital's audit record what its register of processing (GDPR, Art. 30) may state about a study. The
// page puts that into words.

// RegisterEntry has what a record shows of its hospital's part in a study.
type RegisterEntry struct {
	HasBegun      bool
	MayLackSteps  bool // a restore may have lost some
	IsInterrupted bool // a crash or a full disk may have cost the line of a step
	HasOpenStep   bool // numbers have left in a step whose total the record does not name

	Recipients []string // the hospitals of all recorded totals
	Smallest   int      // hospitals in the smallest of these totals, or 0; a round that the hospital has missed may have fewer
	Steps      Steps

	Decisions []Decision // of this hospital
}

// Decision is an answer with its meaning. The record stores a stop and a withdrawal as a no, like a rejection.
type Decision struct {
	Event
	Act Act
}

// Act is the meaning of an answer.
type Act string

const (
	ActApproved Act = "approved"
	ActRejected Act = "rejected"
	ActWithdrew Act = "withdrew"
	ActStopped  Act = "stopped"  // as its proposer
	ActFollowed Act = "followed" // the node has left by itself
)

// Register returns the entry of the study with a hash, given the whole record of a hospital.
func Register(events []Event, hospital, hash string) RegisterEntry {
	lines := linesOf(events, func(e Event) bool { return e.Hash == hash })
	entry := RegisterEntry{
		Steps:         Steps{},
		MayLackSteps:  !findGap(lines, hospital).IsZero(),
		IsInterrupted: !findInterruption(lines, hospital).IsZero(),
	}
	refusal := ActRejected
	open := map[uint64]bool{} // by round; one that was resumed has several lines

	for _, e := range events {
		switch {
		case e.Hash != hash:
		case e.Kind == Began:
			entry.HasBegun = true
		case e.Kind == Round:
			entry.addRound(e, open)
		case e.Hospital != hospital:
		case e.Kind == Asked:
			refusal = ActStopped
		case e.Answer == "yes":
			entry.Decisions = append(entry.Decisions, Decision{e, ActApproved})
			if refusal == ActRejected {
				refusal = ActWithdrew
			}
		case e.Answer == "no" && e.Follows:
			entry.Decisions = append(entry.Decisions, Decision{e, ActFollowed})
		case e.Answer == "no":
			entry.Decisions = append(entry.Decisions, Decision{e, refusal})
		}
	}

	entry.HasOpenStep = slices.Contains(slices.Collect(maps.Values(open)), true)
	return entry
}

func (entry *RegisterEntry) addRound(e Event, open map[uint64]bool) {
	entry.Steps.add(e)
	open[*cmp.Or(e.Round, new(uint64))] = len(e.Included) == 0
	entry.Recipients = words.Add(entry.Recipients, slices.Concat(e.Included, e.Helpers)...)
	if len(e.Included) > 0 && (entry.Smallest == 0 || len(e.Included) < entry.Smallest) {
		entry.Smallest = len(e.Included)
	}
}

// DeniesSending reports whether the entry may state that no number has left the hospital.
func (entry RegisterEntry) DeniesSending() bool {
	return !entry.HasBegun && !entry.MayLackSteps && !entry.HasOpenStep && entry.Smallest == 0
}
