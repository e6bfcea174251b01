package table

import (
	"fmt"
	"math"
	"slices"

	"consilium/internal/base/words"
)

// Some exports have the time to the event, and nothing for the other patients. A survival analysis would then use only the events.

// FollowUp names the variables of Surv(time, event).
type FollowUp struct{ Time, Event string }

// doubtFollowUps asks about each time that is mostly empty for one value of its event, and mostly known for the others.
func (o *loader) doubtFollowUps() {
	for _, names := range slices.Compact(slices.Clone(o.mapping.Options.FollowUps)) {
		found := o.called([]string{names.Time, names.Event})
		if len(found) < 2 || slices.Contains(found, nil) || found[0].plain == nil {
			continue
		}

		time, event := found[0], found[1]
		gaps, texts := time.countRecordedGaps(), time.plain.gapTexts()
		isSettled := slices.ContainsFunc(texts, func(text string) bool { return o.mapping.Recode[time.name][text] != nil })
		if gaps < minSharers || !isNotable(gaps, len(time.column.Values)) || texts == nil || isSettled || !gapsFollow(time, event) {
			continue
		}

		o.doubt(Finding{
			Variable: time.name,
			Message: fmt.Sprintf("is empty in %s, among them most of those with one value of %s. A survival analysis needs the time of "+
				"follow-up of every patient, also of those without the event", words.Count(gaps, "row"), event.name),
			Answers: []Answer{
				{"they were all followed for the same time", o.mapping.recodeLine(time.name, texts, "…")},
				{"it is unknown, and they are left out, which distorts all risks", o.mapping.recodeLine(time.name, texts, "")},
			},
		})
	}
}

// gapsFollow reports whether a time is missing in most rows with some value of an event, but not in most of the other rows.
func gapsFollow(time, event *target) bool {
	rows, gaps := map[float64]int{}, map[float64]int{}
	var allRows, allGaps int
	for row, value := range event.column.Values {
		if math.IsNaN(value) {
			continue
		}
		rows[value]++
		allRows++
		if IsGap(time.column.Values[row]) {
			gaps[value]++
			allGaps++
		}
	}

	for value, count := range gaps {
		if count >= minSharers && 2*count > rows[value] && 2*(allGaps-count) < allRows-rows[value] {
			return true
		}
	}
	return false
}
