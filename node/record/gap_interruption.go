package record

import "time"

// findInterruption returns the time of the latest start of a node before which the line of a study's round may have been lost, or the zero
// time. lines is as for findGap.
//
// A round is recorded when it ends here, and so after its numbers have left. A node writes the line of its own stop only after all
// others, so a start without that line before it shows a crash, or a disk that was full until the stop. Nothing is missing if the record
// continues with the round that was due.
func findInterruption(lines []Event, hospital string) (found time.Time) {
	var isRunning, isComputing bool // the node, and this hospital in the study
	var hasLeft bool                // it has said no, which may be recorded before its last round
	var due uint64                  // the round after the latest that is recorded
	var suspect time.Time           // a start that no line of a round has followed yet

	for _, l := range lines {
		switch {
		case l.Kind == Started:
			if isRunning && isComputing {
				suspect = l.Time
			}
			isRunning = true
			isComputing = isComputing && !hasLeft
		case l.Kind == Stopped, l.Kind == Restored: // findGap accounts for a restore
			isRunning = false
		case l.Kind == Began:
			isComputing = true
		case l.Kind == Round && l.Round != nil && *l.Round >= due:
			if *l.Round > due && !suspect.IsZero() {
				found = suspect
			}
			suspect = time.Time{}
			due = *l.Round + 1
		case l.Hospital == hospital && l.Answer == "no":
			hasLeft = true
		case l.Kind == Ended:
			isComputing = false
		}
	}

	if !suspect.IsZero() {
		return suspect
	}
	return found
}
