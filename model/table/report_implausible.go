package table

import (
	"fmt"
	"math"
	"slices"
	"strconv"

	"consilium/internal/base/words"
)

// minToJudge is the number of values from which on a pattern in them is unlikely to be chance.
const minToJudge = 20

// Implausible returns a note for each of the named variables, or for each of all if names is nil, whose numbers are within range
// and yet look like a code for "not measured": one value in all rows, or a heap at one end that is far from all other values.
// Such values bias every estimate without any error. A note quotes only a value that at least minSharers rows have.
func (t *Table) Implausible(names []string) (notes []Finding) {
	for _, v := range t.Dictionary.Variables {
		measured := v.Levels == nil && v.File == nil && !v.Date && !v.Identifier && v.Value == nil
		if !measured || names != nil && !slices.Contains(names, v.Name) {
			continue
		}
		if v.Step > 0 && v.Range[1]-v.Range[0] < minToJudge*v.Step { // a score or an indicator, in which ties are normal
			continue
		}

		if value, rows, all := heap(t.Columns[v.Name]); rows > 0 {
			text := strconv.FormatFloat(value, 'f', -1, 64)
			message := fmt.Sprintf("is %s in %s, far from all other values", text, words.Count(rows, "row"))
			if all {
				message = fmt.Sprintf("is %s in all %s that have a value", text, words.Count(rows, "row"))
			}
			notes = append(notes, Finding{
				Variable:    v.Name,
				Message:     message,
				Implausible: true,
				Hint:        fmt.Sprintf("if %s means \"not measured\", add missing = [%[1]s] to this variable in the dictionary", text),
			})
		}
	}
	return notes
}

// heap finds a value that all rows have, or a smallest or largest value that many rows share and that stands apart. rows is 0 if
// there is none.
func heap(column []float64) (value float64, rows int, all bool) {
	low, high, atLow, atHigh, present := extremes(column)
	if present < minToJudge {
		return 0, 0, false
	}
	if low == high {
		return low, present, true
	}

	for _, end := range []struct {
		value float64
		rows  int
	}{{low, atLow}, {high, atHigh}} {
		if end.rows >= max(minSharers, present/100) && standsApart(end.value, column) {
			return end.value, end.rows, false
		}
	}
	return 0, 0, false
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

// standsApart reports whether a value is more than 2.5 interquartile ranges from the median of all other values, with a gap of at
// least one such range to the nearest of them. The zeros of a dose or of pack-years lie next to the other values, and pass.
func standsApart(value float64, column []float64) bool {
	others := slices.DeleteFunc(slices.Clone(column), func(x float64) bool { return math.IsNaN(x) || x == value })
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
