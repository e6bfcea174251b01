package table

import (
	"fmt"
	"math"
	"slices"
	"strconv"

	"consilium/internal/base/words"
)

// This file doubts the numbers that may be codes for "not measured". Within the range they bias every estimate, and beyond it a tolerant
// network may take them for the most extreme values.

// codeLike has the numbers that exports use as such codes. A heap of any other number, such as 365 days of follow-up, is usually real.
var codeLike = asSet(UsualCodes)

// doubtNumbers asks about a computed target's codes and its unit. values has its numbers before any rounding or replacement.
func (o *loader) doubtNumbers(t *target, values []float64) {
	if t.variable != nil && (t.variable.Date || t.variable.Value != nil) {
		return
	}

	// A conversion hides a code, and table.toml recodes the export's own numbers.
	recorded := values
	if len(t.inputs) == 1 && t.inputs[t.columns()[0]].kind == numbers {
		recorded = t.inputs[t.columns()[0]].values
	}

	var used []float64
	for row, x := range recorded {
		fate := Valid
		if t.fates != nil {
			fate = t.fates[row]
		}
		if fate == Dropped || fate != AtLimit && !math.IsNaN(t.column.Values[row]) {
			used = append(used, x)
		}
	}
	o.doubtCodes(t, used)
	if t.variable != nil {
		o.doubtUnit(t, values)
		o.doubtOneOrTwo(t, values)
	}
}

// isCodedAs reports whether two codes are common, and any other number is stray.
func isCodedAs(values []float64, first, second float64) bool {
	rowsOf := func(code float64) int { return CountValues(values, func(x float64) bool { return x == code }) }
	a, b := rowsOf(first), rowsOf(second)
	return min(a, b) >= minSharers && len(values)-CountValues(values, math.IsNaN)-a-b < minSharers
}

// doubtOneOrTwo asks about a column of 1 and 2 that is 0 and 1 in another table. Their draft has pooled them as a number.
func (o *loader) doubtOneOrTwo(t *target, values []float64) {
	if t.variable.isZeroOrOne && isCodedAs(values, 1, 2) && !slices.Contains(values, 0) && !slices.Contains(o.mapping.confirmed(t.name), "2") {
		o.doubt(Finding{
			Variable: t.name,
			Message:  "is 1 or 2, but 0 or 1 in another table, so this table may have another coding",
			Answers: []Answer{
				{"they are other codes", o.mapping.recodeLine(t.name, []string{"1", "2"}, "…")},
				{"they are counts", o.mapping.confirmLine(t.name, "2")},
			},
		})
	}
}

func (o *loader) doubtCodes(t *target, values []float64) {
	if t.variable != nil && t.variable.IsNumbering() {
		return
	}

	rows := map[float64]int{}
	var others []float64 // with the zeros, which are mostly real
	for _, x := range values {
		if codeLike[x] {
			rows[x]++
		}
		if x == 0 || !codeLike[x] && !math.IsNaN(x) {
			others = append(others, x)
		}
	}

	var codes, counts []string
	for _, code := range sortedKeys(rows) {
		text := plainNumber(code + 0) // which turns −0 into 0
		h := heap{value: code, rows: rows[code], all: len(values), others: others}
		if o.isDoubtful(t, h) && !slices.Contains(o.mapping.confirmed(t.name), text) {
			codes = append(codes, text)
			counts = append(counts, text+" in "+words.Count(h.rows, "row"))
		}
	}
	if codes != nil {
		o.doubt(Finding{
			Variable: t.name,
			Message:  fmt.Sprintf("is %s, which looks like a code", words.And(counts)),
			Answers: []Answer{
				{`that means "not measured"`, o.mapping.recodeLine(t.name, codes, "")},
				{"it is a real value", o.mapping.confirmLine(t.name, codes...)},
			},
		})
	}
}

// isDoubtful reports whether a heap in a target may be a code that would spoil the result.
func (o *loader) isDoubtful(t *target, h heap) bool {
	if o.isPrivateInput(t) {
		return h.needsIndicator(t.variable) && !o.isSureOfIndicator(h)
	}
	return h.isCode(t.variable)
}

// heap is a number of codeLike in a column.
type heap struct {
	value     float64
	rows, all int       // with that number, and with any
	others    []float64 // the column without all such numbers but 0
}

// isCode reports whether the heap is unlikely among the other values of a variable, which may be nil.
func (h heap) isCode(v *Variable) bool {
	low, high, atLow, _, others := extremes(h.others)
	isCommon := 100*h.rows >= h.all

	switch {
	case h.rows < minSharers:
		return false
	case h.value == 0 && h.rows == h.all: // as is normal for a flag or a small count
		return h.all >= minToJudge && v != nil &&
			(v.NinthDecile > 0 || v.usualSize() >= 10 || v.Step > 0 && v.Range[1]-v.Range[0] >= 100*v.Step && v.usualSize() == 0)
	case h.value == 0:
		return isCommon && h.standsApart() && isMeasured(h.others)
	case others == 0:
		return h.all >= minToJudge && math.Abs(h.value) >= 99
	case h.value == -1: // it may be the end of a scale, or the other level of a flag
		return high > low && (low > 0 || low == 0 && isCommon && h.rows > atLow && isMeasured(h.others))
	case h.value < 0:
		return low >= 0 || h.value <= -99 && h.value < 1.5*low
	case h.value >= 777:
		return h.value > 1.5*high || isCommon && h.rows > 4*mostFrequentAbove(h.value/2, h.others)
	}
	return high > 0 && h.value > 5*high || isCommon && h.standsApart()
}

// isMeasured reports whether a column has more distinct values than a score or a list of doses.
func isMeasured(values []float64) bool {
	distinct := map[float64]bool{}
	for _, x := range values {
		if distinct[x] = true; len(distinct) > maxNumberedCodes {
			return true
		}
	}
	return false
}

// mostFrequentAbove returns how often the commonest of the values above a limit occurs.
func mostFrequentAbove(limit float64, values []float64) (most int) {
	rows := map[float64]int{}
	for _, x := range values {
		if x > limit {
			rows[x]++
			most = max(most, rows[x])
		}
	}
	return most
}

// extremes returns the smallest and the largest value, how many rows have each, and how many have any.
func extremes(column []float64) (low, high float64, atLow, atHigh, present int) {
	for _, x := range column {
		if math.IsNaN(x) {
			continue
		}
		if present++; present == 1 || x < low {
			low = x
			atLow = 0
		}
		if present == 1 || x > high {
			high = x
			atHigh = 0
		}
		if x == low {
			atLow++
		}
		if x == high {
			atHigh++
		}
	}
	return low, high, atLow, atHigh, present
}

// standsApart reports whether the heap is more than 2.5 interquartile ranges from the median of all other values, with a gap of at
// least one such range to the nearest of them. The zeros of a dose or of pack-years lie next to the other values, and pass.
func (h heap) standsApart() bool {
	value := h.value
	others := slices.DeleteFunc(slices.Clone(h.others), func(x float64) bool { return x == value })
	if len(others) < minToJudge/2 {
		return false
	}
	slices.Sort(others)

	n := len(others)
	median := others[n/2]
	spread := others[3*n/4] - others[n/4]
	gap := max(others[0]-value, value-others[n-1])
	return spread > 0 && gap >= spread && max(median-value, value-median) > 2.5*spread
}

// outcomeCodes often stand for an unknown outcome.
var outcomeCodes = []float64{-9, -99, -999}

// doubtLabel asks about such codes in the column of a task's label rule. That column has no range which would exclude them, so a rule such as
// "died > 0" would take them for outcomes. A code passes if the rule names it, or if other values come at least half-way to it.
func (o *loader) doubtLabel(t *target) {
	least := 0.0
	rows := map[float64]int{}
	patients := map[float64]*sharers{}
	for _, code := range outcomeCodes {
		patients[code] = &sharers{}
	}
	for row, x := range t.column.Values {
		if t.column.Levels != nil && !math.IsNaN(x) {
			x, _ = strconv.ParseFloat(t.column.Levels[int(x)], 64) // other texts count as 0
		}
		if sharers := patients[x]; sharers != nil {
			rows[x]++
			sharers.add(o.sheet.patients.patientAt(o.lines[row]))
		} else if x < least {
			least = x
		}
	}

	for _, code := range outcomeCodes {
		text := strconv.FormatFloat(code, 'f', -1, 64)
		if rows[code] == 0 || least <= code/2 || o.dictionary.comparesWith(t.name, text) ||
			slices.Contains(o.mapping.confirmed(t.name), text) {
			continue
		}

		hint := `if that means "unknown", remove these rows from the table`
		var answers []Answer
		if patients[code].enough() {
			answers = []Answer{{"it is a real value", o.mapping.confirmLine(t.name, text)}}
			hint += "; " + describeAnswers(answers)
		} else {
			text = "one of -9, -99 and -999"
		}
		o.doubt(Finding{
			Variable: t.name,
			Message:  fmt.Sprintf("is %s in %s, which the label's rule takes for a known outcome", text, words.Count(rows[code], "row")),
			Hint:     hint,
			Answers:  answers,
		})
	}
}

// comparesWith reports whether a variable is defined by comparing a column with a number.
func (d *Dictionary) comparesWith(column, number string) bool {
	return slices.ContainsFunc(d.Variables, func(v Variable) bool {
		return v.Value != nil && len(v.Value.Args) == 2 && v.Value.Args[0].Text == column && v.Value.Args[1].Text == number
	})
}
