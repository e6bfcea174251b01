package record

import "time"

// PredatesRestore is the Reason in the line of a proposal that is older than the home's latest restore. The line itself has only the time at
// which a peer's copy arrived.
const PredatesRestore = "it was proposed before this hospital's folder was restored"

// timedLine has what matters here of a record.Event, whose package imports this one.
type timedLine struct {
	Time             time.Time
	Kind             string
	Hospital, Answer string
	Reason           string
	Round            *uint64
	WasRead          bool // an approval names the text or the table that its approver saw
}

// IsOfNode reports whether a kind of line shows a break in the record, which may concern any study.
func IsOfNode(kind string) bool { return kind == Restored || kind == "started" || kind == "stopped" }

// FindGap returns the time of the latest restore that may have erased lines of a study, or the zero time. lines has those of the study and
// those for which IsOfNode holds, in the order of a hospital's record. After such a restore, neither a receipt nor the register may deny
// anything.
func FindGap(lines []timedLine, hospital string) (found time.Time) {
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
		case l.Kind == "started", l.Kind == "stopped":
			continue
		case l.Kind == "cost", l.Kind == "adopted", l.Kind == "removed": // a home also writes these about a study that it has forgotten
			continue
		case l.Kind == "asked":
			isProposed = true
			if l.Reason == PredatesRestore {
				found = restored
			}
		case isProposed && isOwn && l.Answer == "yes" && !l.WasRead: // a peer has sent it back, which shows even if clocks are wrong
			found = restored
		case l.Kind == "ended", isOwn && l.Answer == "no":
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
