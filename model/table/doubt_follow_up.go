package table

import (
	"fmt"
	"math"
	"slices"

	"consilium/internal/base/words"
)

// A survival analysis leaves out a patient whose time is empty or negative. That distorts all risks if it goes with the event: some exports
// have only the time to the event, and some subtract the date of death the wrong way round.

// FollowUp names the variables of Surv(time, event).
type FollowUp struct{ Time, Event string }

func (o *loader) doubtFollowUps() {
	for _, names := range slices.Compact(slices.Clone(o.mapping.Options.FollowUps)) {
		if found := o.called([]string{names.Time, names.Event}); len(found) == 2 && !slices.Contains(found, nil) {
			o.doubtEmptyTimes(found[0], found[1])
			o.doubtNegativeTimes(found[0], found[1])
		}
	}
}

// doubtEmptyTimes asks about a time that is mostly empty for one value of its event, and mostly known for the others.
func (o *loader) doubtEmptyTimes(time, event *target) {
	if time.plain == nil {
		return
	}
	gaps, texts := time.countRecordedGaps(), time.plain.gapTexts()
	isSettled := slices.ContainsFunc(texts, func(text string) bool { return o.mapping.Recode[time.name][text] != nil })
	if gaps < minSharers || !isNotable(gaps, len(time.column.Values)) || texts == nil || isSettled || !gapsFollow(time, event) {
		return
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

// noteNegative records the negative values, before any is replaced.
func (t *target) noteNegative() {
	for row, x := range t.column.Values {
		if x < 0 {
			t.negative = append(t.negative, row)
		}
	}
}

// doubtNegativeTimes asks about a time that is negative in over a tenth of the rows with some value of its event.
func (o *loader) doubtNegativeTimes(time, event *target) {
	isAsked := slices.ContainsFunc(o.report.Findings, func(f Finding) bool { return f.Variable == time.name && f.Decide })
	if isAsked || slices.Contains(o.mapping.confirmed(time.name), confirmedNegative) {
		return
	}

	negative := map[float64]int{} // by the value of the event
	for _, row := range time.negative {
		negative[event.column.Values[row]]++
	}
	for value, rows := range negative {
		if rows >= minSharers && isNotable(rows, CountValues(event.column.Values, func(x float64) bool { return x == value })) {
			o.doubt(Finding{
				Variable: time.name,
				Message:  fmt.Sprintf("is negative in %s, which a survival analysis would leave out", words.Count(len(time.negative), "row")),
				Answers: []Answer{
					{"two dates were subtracted the wrong way round", columnLine(time.name, o.report.source(o.mapping, time.name, "abs(%s)"))},
					{"they are to be left out, which may distort all risks", o.mapping.confirmLine(time.name, confirmedNegative)},
				},
			})
			return
		}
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
