package record

import (
	"slices"
	"time"
)

// PredatesRestore is the Reason in the line of a proposal that is older than the home's latest restore. The line itself has only the time at
// which a peer's copy arrived.
const PredatesRestore = "it was proposed before this hospital's folder was restored"

// linesOf returns the events of a study, and those that show a break in the record, which may concern any study.
func linesOf(events []Event, isOfStudy func(Event) bool) []Event {
	return slices.DeleteFunc(slices.Clone(events), func(e Event) bool {
		return !isOfStudy(e) && e.Kind != Restored && e.Kind != Started && e.Kind != Stopped
	})
}

// findGap returns the time of the latest restore that may have erased lines of a study, or the zero time. lines comes from
// [linesOf]. After such a restore, neither a receipt nor the register may deny anything.
func findGap(lines []Event, hospital string) (found time.Time) {
	var restored time.Time // the latest so far
	var isKnown, isProposed, isOver bool

	for _, l := range lines {
		isOwn := l.Hospital == hospital
		switch {
		case l.Kind == Restored:
			restored = l.Time
			if isKnown && !isOver {
				found = restored
			}
			continue
		case l.Kind == Started, l.Kind == Stopped:
			continue
		case l.Kind == Cost, l.Kind == Stated, l.Kind == Adopted, l.Kind == Removed: // a home also writes these about a study that it has forgotten
			continue
		case l.Kind == Asked:
			isProposed = true
			if l.Reason == PredatesRestore {
				found = restored
			}
		case isProposed && isOwn && l.Answer == "yes" && l.Shown == "" && l.Counts == nil: // a peer has sent it back, which shows even if clocks are wrong
			found = restored
		case l.Kind == Ended, isOwn && l.Answer == "no":
			isOver = true
		}
		isKnown = true
	}

	// Releases up to 0.12.0 recorded no decisions that they fetched from an earlier roster.
	if !isKnown {
		return restored
	}
	return found
}
