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
// It also notes such a heap beyond the range, if a tolerant reading has replaced it. Only that note has Rows.
func (t *Table) Implausible(names []string) (notes []Finding) {
	for _, v := range t.Dictionary.Variables {
		measured := v.Levels == nil && v.File == nil && !v.Date && !v.Identifier && v.Value == nil
		if !measured || names != nil && !slices.Contains(names, v.Name) {
			continue
		}
		if f := t.heaps[v.Name]; f != nil {
			notes = append(notes, *f)
		}
		if v.Step > 0 && v.Range[1]-v.Range[0] < minToJudge*v.Step { // a score or an indicator, in which ties are normal
			continue
		}

		if value, rows, all := heap(t.withoutClipped(v.Name)); rows > 0 {
			text := strconv.FormatFloat(value, 'f', -1, 64)
			message := fmt.Sprintf("is %s in %s, far from all other values", text, words.Count(rows, "row"))
			if all {
				message = fmt.Sprintf("is %s in all %s that have a value", text, words.Count(rows, "row"))
			}
			notes = append(notes, Finding{
				Variable:    v.Name,
				Message:     message,
				Implausible: true,
				Hint:        t.adviseOnHeap(v.Name, text),
			})
		}
	}
	return notes
}

// adviseOnHeap says how to declare a heaped value missing.
func (t *Table) adviseOnHeap(variable, text string) string {
	if slices.Contains(t.converted, variable) {
		return fmt.Sprintf(`if %s was converted from a code for "not measured", such as 999, write recode.%s = { 999 = "" } in table.toml`,
			text, tomlKey(variable))
	}
	return fmt.Sprintf("if %s means \"not measured\", add missing = [%[1]s] to this variable in the dictionary", text)
}

// withoutClipped returns a variable's values with a gap for each that was clipped, since these form a heap which the export lacks.
func (t *Table) withoutClipped(variable string) []float64 {
	values := slices.Clone(t.Columns[variable])
	for row, fate := range t.Replaced[variable] {
		if fate == Nearest {
			values[row] = math.NaN()
		}
	}
	return values
}

// recordedNumbers returns a tolerated number as its only column has it, before any conversion, rounding or clipping, or else nil.
func (t *target) recordedNumbers() []float64 {
	in := t.plain
	if len(t.inputs) == 1 {
		in = t.inputs[t.columns()[0]]
	}
	if in == nil || in.kind != numbers || !t.toleratesNumbers() {
		return nil
	}
	return slices.Clone(in.values)
}

// findReplacedHeap returns a note on the commonest of the recorded numbers that were replaced for their range, if it stands apart.
func (o *loader) findReplacedHeap(t *target, recorded []float64) *Finding {
	if recorded == nil {
		return nil
	}

	var value float64
	rowsOf := map[float64][]int{}
	for row, fate := range t.fates {
		if x := recorded[row]; fate == Nearest || fate == Dropped {
			rowsOf[x] = append(rowsOf[x], row)
			if len(rowsOf[x]) > len(rowsOf[value]) {
				value = x
			}
		}
	}

	var patients sharers
	for _, row := range rowsOf[value] {
		patients.add(o.sheet.patients.patientAt(o.lines[row]))
	}
	if !patients.enough() {
		return nil
	}

	// A few true outliers near the heap must not hide it.
	inRange := slices.Clone(recorded)
	clipped := 0
	for row, fate := range t.fates {
		if fate == Nearest {
			inRange[row] = math.NaN()
			clipped++
		}
	}
	rows := len(rowsOf[value])
	if !standsApart(value, recorded) && (2*rows <= clipped || !standsApart(value, inRange)) {
		return nil
	}

	text := plainNumber(value)
	return &Finding{
		Variable:    t.name,
		Message:     fmt.Sprintf("is %s in %s, far from the other values", text, words.Count(rows, "row")),
		Hint:        fmt.Sprintf(`if that means "not measured", write %s in table.toml`, o.mapping.recodeLine(t.name, []string{text}, "")),
		Rows:        rows,
		Implausible: true,
	}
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

// outcomeCodes often stand for an unknown outcome.
var outcomeCodes = []float64{-9, -99, -999}

// noteCodes warns of such codes in the column of a task's label rule. That column has no range which would exclude them, so a rule such as
// "died > 0" would take them for outcomes. A code passes if the rule names it, or if other values come at least half-way to it.
func (o *loader) noteCodes(t *target) {
	if !o.mapping.Strict || t.variable != nil {
		return
	}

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
		if rows[code] == 0 || least <= code/2 || o.dictionary.comparesWith(t.name, text) {
			continue
		}

		if !patients[code].enough() {
			text = "one of -9, -99 and -999"
		}
		o.report.add(Finding{
			Variable:    t.name,
			Message:     fmt.Sprintf("is %s in %s, which the label's rule takes for a known outcome", text, words.Count(rows[code], "row")),
			Implausible: true,
			Hint:        `if that means "unknown", remove these rows from the table`,
		})
	}
}

// comparesWith reports whether a variable is defined by comparing a column with a number.
func (d *Dictionary) comparesWith(column, number string) bool {
	return slices.ContainsFunc(d.Variables, func(v Variable) bool {
		return v.Value != nil && len(v.Value.Args) == 2 && v.Value.Args[0].Text == column && v.Value.Args[1].Text == number
	})
}
