package availability

import (
	"fmt"
	"slices"
	"time"
)

// minTrueOutage is the mean length below which an outage's cost depends mostly on how it is noticed. Nodes need half a second if its
// connections close, as in a sweep, and 7 s or more if packets vanish.
const minTrueOutage = time.Minute

// Cautions returns a sentence for each way in which the model may misrepresent a study that began at start and took so long.
func (m Model) Cautions(start time.Time, length time.Duration) (cautions []string) {
	if m.Rate > 0 && m.Outage < minTrueOutage {
		cautions = append(cautions, "Outages of less than a minute are too short to be simulated faithfully: real nodes can take several "+
			"times as long, and the model suffers less than from long outages. Set --outage, or the key outage, to 5m or more")
	}

	t := m.Trace
	followsClock := m.Pattern != nil || t != nil && t.dated && !slices.Contains(t.remarks, zonesRemark)
	if _, offset := start.Zone(); offset != 0 && followsClock {
		cautions = append(cautions, "The key start has a time zone, but weekly patterns and times without a zone were taken as UTC. "+
			"If all of them are local times, leave the zone out of start")
	}

	if t == nil {
		return cautions
	}
	cautions = append(cautions, t.remarks...)

	var begins time.Duration // the trace, counted from the start of the study
	if t.dated {
		begins = t.shift(start)
	}
	period := t.first.Format(minuteLayout) + " to " + t.last.Format(minuteLayout)
	switch {
	case t.length == 0:
		cautions = append(cautions, fmt.Sprintf("The trace %s has no absences", t.file))
	case t.dated && (begins+t.length <= 0 || begins >= length):
		cautions = append(cautions, fmt.Sprintf("The study lies outside the trace %s, which covers %s, so none of its absences applied. "+
			"Set start to a time within it", t.file, period))
	case begins+t.length < length:
		cautions = append(cautions, fmt.Sprintf("The study outlasts the trace %s. No absences were assumed after its last row, so the "+
			"duration may be too short: extend the trace, or describe recurring absences by a weekly pattern", t.file))
	case begins > max(length/10, t.longestGap):
		cautions = append(cautions, fmt.Sprintf("The study starts before the trace %s, which covers %s. No absences were assumed "+
			"before its first row", t.file, period))
	}
	return cautions
}
