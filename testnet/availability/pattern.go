package availability

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

const (
	minutesPerDay  = 24 * 60
	minutesPerWeek = 7 * minutesPerDay
	week           = minutesPerWeek * time.Minute
)

// aMonday is the midnight from which the minutes of a week are counted.
var aMonday = time.Date(2024, time.January, 1, 0, 0, 0, 0, time.UTC)

var weekdays = []string{"monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"}

// Pattern holds the minutes of each week, from Monday on, in which a hospital is offline.
type Pattern [minutesPerWeek]bool

// ParsePattern reads a list of days, hours, or days with hours, such as "sat,sun", "18:00-07:00" or "mon-fri 12:00-13:00, sun".
// Hours that pass midnight end on the following day.
func ParsePattern(text string) (*Pattern, error) {
	p := &Pattern{}
	for item := range strings.SplitSeq(strings.ToLower(text), ",") {
		if err := p.add(item); err != nil {
			return nil, fmt.Errorf(`pattern %q: %w; write days and hours as in "sat,sun", "18:00-07:00" or "mon-fri 12:00-13:00"`, text, err)
		}
	}

	if !slices.Contains(p[:], false) {
		return nil, fmt.Errorf("pattern %q covers the whole week: leave the hospital some time online", text)
	}
	return p, nil
}

// add marks the minutes of one item of a pattern.
func (p *Pattern) add(item string) (err error) {
	item = strings.NewReplacer("–", "-", " - ", "-").Replace(item)
	fields := strings.Fields(item)
	if len(fields) == 0 {
		return errors.New("an item is empty")
	}

	firstDay := 0
	lastDay := 6
	if !strings.Contains(fields[0], ":") {
		if firstDay, lastDay, err = parseDays(fields[0]); err != nil {
			return err
		}
		fields = fields[1:]
	}

	from, to := 0, minutesPerDay
	if len(fields) > 0 {
		if from, to, err = parseHours(strings.Join(fields, " ")); err != nil {
			return err
		}
	}

	for day := firstDay; day <= lastDay; day++ {
		for minute := from; minute < to; minute++ {
			p[(day*minutesPerDay+minute)%minutesPerWeek] = true
		}
	}
	return nil
}

// parseDays reads a day or a range of days. Monday is 0, and a range that passes Sunday ends above 6.
func parseDays(text string) (first, last int, err error) {
	var days []int
	for name := range strings.SplitSeq(text, "-") {
		day := slices.IndexFunc(weekdays, func(full string) bool { return len(name) >= 3 && strings.HasPrefix(full, name) })
		if day < 0 || len(days) == 2 {
			return 0, 0, fmt.Errorf("%q is not a day of the week", text)
		}
		days = append(days, day)
	}

	first, last = days[0], days[len(days)-1]
	if last < first {
		last += 7
	}
	return first, last, nil
}

// parseHours reads a range of hours as minutes since midnight. A range that passes midnight ends above minutesPerDay.
func parseHours(text string) (from, to int, err error) {
	fromText, toText, _ := strings.Cut(text, "-")
	from, fromOK := parseMinute(fromText)
	to, toOK := parseMinute(toText)
	if !fromOK || !toOK || from == to {
		return 0, 0, fmt.Errorf("%q is not a range of hours", text)
	}

	if to < from {
		to += minutesPerDay
	}
	return from, to, nil
}

func parseMinute(text string) (int, bool) {
	if text == "24:00" {
		return minutesPerDay, true
	}
	t, err := time.Parse("15:04", text)
	return 60*t.Hour() + t.Minute(), err == nil
}

// next returns the first run of offline minutes that ends after a time, for a study that begins at start.
func (p *Pattern) next(start time.Time, after time.Duration) (Interval, bool) {
	if p == nil || !slices.Contains(p[:], true) {
		return Interval{}, false
	}

	// Minutes are counted from the Monday before the start.
	offset := (start.Sub(aMonday)%week + week) % week
	from := int((offset + after) / time.Minute)
	for !p[from%minutesPerWeek] {
		from++
	}
	to := from
	for p[to%minutesPerWeek] {
		to++
	}
	return Interval{time.Duration(from)*time.Minute - offset, time.Duration(to)*time.Minute - offset}, true
}
