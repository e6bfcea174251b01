package table

import (
	"bytes"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Times reads some columns as dates, in any form that a date variable takes, with the time of day where a cell has one. The result
// has a row for each of l.Rows. A time with a zone is converted to UTC, and any other is taken as UTC.
//
// Dates such as 05/07/2026 are refused unless another cell of these columns shows whether the day or the month comes first.
func (l *Lines) Times(columns ...int) ([][]time.Time, error) {
	var formats cellFormats
	for _, row := range l.Rows {
		for _, column := range columns {
			formats.addDate(bytes.TrimSpace(row.Cells[column]))
		}
	}

	times := make([][]time.Time, len(l.Rows))
	for i, row := range l.Rows {
		for _, column := range columns {
			cell := bytes.TrimSpace(row.Cells[column])
			t, fault := parseTime(cell, formats.dateOrder())
			if fault != "" {
				return nil, fmt.Errorf("line %d, column %s: %q %s: write it as 2027-01-31 18:00", row.Number, l.Names[column], cell, fault)
			}
			times[i] = append(times[i], t)
		}
	}
	return times, nil
}

// parseTime returns the moment in a cell, or what is wrong with the cell.
func parseTime(cell []byte, order byte) (t time.Time, fault string) {
	date, ok := splitDate(cell)
	if !ok {
		return t, "is not a date"
	}
	if date.begin == 0 && order == 0 && date.part[0] != date.part[1] {
		return t, "may begin with the day or with the month"
	}
	days, ok := date.days(order)
	if !ok {
		return t, "is not a day of the calendar"
	}

	sinceMidnight, ok := parseClock(date.clockText)
	if !ok {
		return t, "has no valid time of day"
	}
	return time.Unix(int64(days)*24*3600, 0).UTC().Add(sinceMidnight), ""
}

// clockForm matches hours, minutes, seconds, AM or PM, and the sign, hours and minutes of a zone.
var clockForm = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(\d\d?):?(\d\d)(?::?(\d\d(?:[.,]\d+)?))? ?(AM|PM)? ?(?:Z|UTC)? ?(?:([-+])(\d\d):?(\d\d)?)?$`)
})

// parseClock returns the time since midnight in UTC. An empty text is midnight.
func parseClock(text string) (time.Duration, bool) {
	if text == "" {
		return 0, true
	}
	found := clockForm().FindStringSubmatch(strings.ToUpper(text))
	if found == nil {
		return 0, false
	}

	number := func(group int) float64 {
		x, _ := strconv.ParseFloat(strings.Replace(found[group], ",", ".", 1), 64) // an empty group is 0
		return x
	}
	hours := number(1)
	if half := found[4]; half != "" {
		if hours < 1 || hours > 12 {
			return 0, false
		}
		if hours == 12 {
			hours = 0
		}
		if half == "PM" {
			hours += 12
		}
	}

	seconds := 3600*hours + 60*number(2) + number(3)
	if number(2) >= 60 || number(3) >= 60 || seconds > 24*3600 {
		return 0, false
	}

	offset := 3600*number(6) + 60*number(7)
	if found[5] == "-" {
		offset = -offset
	}
	return time.Duration((seconds - offset) * float64(time.Second)), true
}
