package formula

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

// isSpan reports whether an expression is years(a - b) or months(a - b). Where both are dates, the calendar decides the result.
func (e Expr) isSpan() bool {
	return (e.Text == "years" || e.Text == "months") && len(e.Args) == 1 && e.Args[0].Kind == Operator && e.Args[0].Text == "-" &&
		len(e.Args[0].Args) == 2
}

// span evaluates years(a - b) or months(a - b) by the calendar, so that an age reaches 18 exactly on the birthday, which dividing by
// 365.25 would miss by a day at times. ok is false unless a and b are both dates.
func (e Expr) span(rows int, columns map[string]Column) (c Column, ok bool, err error) {
	var ends [2]Column
	for i, a := range e.Args[0].Args {
		if ends[i], err = a.Evaluate(rows, columns); err != nil || !ends[i].Date {
			return c, false, err
		}
	}

	between := completedYears
	length := 365.25
	if e.Text == "months" {
		between = completedMonths
		length = 365.25 / 12
	}
	c.Values = make([]float64, rows)
	for i := range c.Values {
		to := ends[0].Values[i]
		from := ends[1].Values[i]
		sign := 1.0
		if math.IsNaN(to) || math.IsNaN(from) { // a date is missing (NaN)
			c.Values[i] = math.NaN()
			continue
		}
		if to < from {
			to, from, sign = from, to, -1
		}

		// The calendar gives the whole part, and the mean length of the unit the fraction, clamped to [whole, whole+1).
		whole := between(from, to)
		c.Values[i] = sign * min(max((to-from)/length, whole), math.Nextafter(whole+1, 0))
		if isAnniversary(from, to, e.Text) {
			c.Values[i] = sign * whole
		}
	}
	return c, true, nil
}

// moment returns the beginning of a day, which is counted from 1970.
func moment(day float64) time.Time { return time.Unix(int64(day)*86400, 0).UTC() }

func completedYears(from, to float64) float64 { return math.Floor(completedMonths(from, to) / 12) }

func completedMonths(from, to float64) float64 {
	a, b := moment(from), moment(to)
	months := 12*(b.Year()-a.Year()) + int(b.Month()-a.Month())
	if b.Day() < a.Day() {
		months--
	}
	return float64(months)
}

// isAnniversary reports whether a date is an anniversary, or the same day of another month.
func isAnniversary(from, to float64, unit string) bool {
	a, b := moment(from), moment(to)
	return a.Day() == b.Day() && (unit == "months" || a.Month() == b.Month())
}

// sameLevel returns the level that a text or number in a condition means, or -1. Codes such as 042 and 2E1 are no numbers.
func sameLevel(text string, kind Kind, levels []string) int {
	if at := slices.Index(levels, text); at >= 0 {
		return at
	}
	// Otherwise they are compared as numbers, so that 1 finds the level "1.0".
	x, err := strconv.ParseFloat(text, 64)
	if err != nil || kind == Text && isCode(text) {
		return -1
	}
	return slices.IndexFunc(levels, func(l string) bool {
		y, err := strconv.ParseFloat(l, 64)
		return err == nil && x == y && !strings.ContainsAny(l, "eE")
	})
}

func isCode(text string) bool { return len(text) > 1 && text[0] == '0' && text[1] != '.' }
