package table

import (
	"bytes"
	"cmp"
	"math"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// This file recognises rows that summarise or annotate patients. A word alone proves nothing: "total" is also a gastrectomy, "SD"
// stable disease and "Max" a first name. So a row is left out only if it also differs from the patients in its cells.

var (
	// totalWords may stand beside other words, as in "Ward A total".
	totalWords = setOf(`total totals subtotal sub-total sum sums summe summen zwischensumme gesamt gesamtsumme insgesamt ergebnis
		gesamtergebnis teilergebnis totaux sous-total somme totale totales suma totaal razem celkem összesen toplam итого всего σύνολο`)
	// statisticWords make a label only with each other, as in "Mean ± SD".
	statisticWords = setOf(`mean means average avg median sd std stdev stddev standard deviation dev se sem min minimum max maximum
		range iqr n count overall all patients mittelwert mittel mw durchschnitt standardabweichung stabw anzahl alle moyenne médiane
		écart-type media mediana promedio gemiddelde среднее ø`)

	parenthesised = regexp.MustCompile(`\(.*\)|\b[nN] ?= ?\d+`)
)

func setOf(list string) map[string]bool { return asSet(strings.Fields(list)) }

func asSet[T comparable](items []T) map[T]bool {
	set := make(map[T]bool, len(items))
	for _, item := range items {
		set[item] = true
	}
	return set
}

// summaryLabel reports whether a text labels a summary. group is what stands beside a word for totals: "ward a" in "Ward A total".
func summaryLabel(text string) (group string, ok bool) {
	text = strings.ToLower(parenthesised.ReplaceAllString(text, " "))
	all := strings.FieldsFunc(text, func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(":.,/±*=", r) })
	switch n := len(all); {
	case n == 0:
		return "", false
	case !slices.ContainsFunc(all, func(word string) bool { return !statisticWords[word] && !totalWords[word] && word != "grand" }):
		return "", true
	case totalWords[all[0]]:
		return strings.Join(all[1:], " "), true
	case totalWords[all[n-1]]:
		return strings.Join(all[:n-1], " "), true
	}
	return "", false
}

// labelOf returns the first cell of a row that has a value, and its column.
func labelOf(cells [][]byte) (column int, label []byte) {
	for i, cell := range cells {
		if label = trim(cell); len(label) > 0 {
			return i, label
		}
	}
	return 0, nil
}

// isSuspect is a quick test, made for every row, of whether it may be a subtotal or a heading.
func (s *sheet) isSuspect(cells [][]byte) bool {
	column, label := labelOf(cells)
	if isBlank(cells[column+1:]) {
		return len(s.names) > 2
	}
	if last := label[len(label)-1]; len(label) > 60 || last >= '0' && last <= '9' && bytes.IndexByte(label, ' ') < 0 {
		return false // a number, a date or an identifier
	}

	first, _, _ := bytes.Cut(label, []byte(" "))
	final := label[bytes.LastIndexByte(label, ' ')+1:]
	first = bytes.TrimRight(first, ":.")
	return isWordOf(totalWords, first) || isWordOf(statisticWords, first) || isWordOf(totalWords, bytes.TrimRight(final, ":."))
}

// columnSample describes a column in the first rows that are certainly patients.
type columnSample struct {
	filled, withDigit, prose int
	texts                    map[string]bool // in lower case, other than numbers
	numbers                  moments
}

// moments accumulates the numbers of a column.
type moments struct {
	n, nonzero            int
	sum, squares, largest float64 // largest is an absolute value
}

func (m *moments) add(x float64) {
	m.n++
	m.sum += x
	m.squares += x * x
	m.largest = max(m.largest, math.Abs(x))
	if x != 0 {
		m.nonzero++
	}
}

func (m *moments) mean() float64 { return m.sum / float64(m.n) }

func (m *moments) sd() float64 { return math.Sqrt(max(0, m.squares/float64(m.n)-m.mean()*m.mean())) }

// isNumeric reports whether the column holds numbers and hardly anything else.
func (c *columnSample) isNumeric() bool { return c.numbers.n > 0 && 10*c.numbers.n >= 9*c.filled }

// needsDigits reports whether the column holds numbers, dates or identifiers, so that a word is foreign to it.
func (c *columnSample) needsDigits() bool { return c.filled > 0 && 10*c.withDigit >= 9*c.filled }

func hasDigit(cell []byte) bool { return bytes.ContainsAny(cell, "0123456789") }

func isProse(cell []byte) bool { return bytes.ContainsAny(cell, " :") }

// summaries examines the suspect rows of a sheet.
type summaries struct {
	*sheet
	samples []columnSample // by column
	sampled int            // rows
	mark    byte           // decimal
	// levels has the columns in which a word for summaries is a patient's value.
	levels map[int]bool
}

// markSummaries finds totals, headings and remarks among the suspects, which may stand anywhere, and among the last rows.
func (s *sheet) markSummaries(suspects, last []surveyedRow) {
	if len(last) == 0 {
		return
	}
	e := s.sampleColumns(suspects, last[len(last)-1].index)

	// With fewer patients, nothing shows what a patient's row looks like.
	if e.sampled < 3 {
		return
	}

	// If a row with such a word otherwise resembles a patient, the word is a level of its column.
	for _, row := range suspects {
		column, label := labelOf(row.cells)
		if _, ok := summaryLabel(string(label)); ok && e.resemblesPatient(row.cells, column+1) {
			e.levels[column] = true
		}
	}

	for _, row := range suspects {
		switch {
		case s.roles[row.index] != roleCounted:
		case e.isSubtotal(row.cells):
			s.roles[row.index] = roleTotal
		case e.isHeading(row.cells):
			s.roles[row.index] = roleRemark
		}
	}

	// The block below the table ends at the last row that looks like a patient.
	from := len(last)
	for from > 0 && (s.roles[last[from-1].index] != roleCounted || e.mayFollowTable(last[from-1].cells)) {
		from--
	}
	e.markBlock(last[from:])
}

// sampleColumns describes the columns from the first rows that are neither suspects nor the last one.
func (s *sheet) sampleColumns(suspects []surveyedRow, lastIndex int) *summaries {
	e := &summaries{sheet: s, samples: make([]columnSample, len(s.names)), levels: map[int]bool{}}
	var rows [][][]byte
	index := -1
	s.sample(s.body, sampled, func(cells [][]byte) {
		index++
		_, suspect := slices.BinarySearchFunc(suspects, index, func(row surveyedRow, index int) int { return row.index - index })
		if s.roles[index] == roleCounted && !suspect && index != lastIndex {
			rows = append(rows, slices.Clone(cells[:min(len(cells), len(s.names))]))
		}
	})

	all := &cellFormats{}
	for _, cells := range rows {
		for _, cell := range cells {
			// Only cells that could be decimals show the mark. A date such as 31.05.2026 has two points.
			if len(cell) < 16 && bytes.ContainsAny(cell, ".,") && bytes.Count(cell, []byte(".")) < 2 {
				all.add(cell)
			}
		}
	}
	e.mark = cmp.Or(s.guessDecimalMark(all), '.')
	e.sampled = len(rows)

	for _, cells := range rows {
		for i, cell := range cells {
			e.samples[i].add(trim(cell), e.mark)
		}
	}
	return e
}

func (c *columnSample) add(cell []byte, mark byte) {
	if len(cell) == 0 || isMissingWord(cell) {
		return
	}

	c.filled++
	if hasDigit(cell) {
		c.withDigit++
		if x, ok := parseAnyNumber(cell, mark); ok {
			c.numbers.add(x)
			return
		}
	}
	if isProse(cell) {
		c.prose++
	}
	if c.texts == nil {
		c.texts = map[string]bool{}
	}
	c.texts[strings.ToLower(string(cell))] = true
}

// resemblesPatient reports whether a row has, from a column on, a category's level, a date or an identifier.
func (e *summaries) resemblesPatient(cells [][]byte, from int) bool {
	for i := from; i < min(len(cells), len(e.samples)); i++ {
		cell := trim(cells[i])
		c := &e.samples[i]
		if len(cell) == 0 || c.isNumeric() {
			continue
		}
		if _, isNumber := parseAnyNumber(cell, e.mark); isNumber {
			continue // a count of the column's values
		}
		// The cell is a level that patients have, or has the form of the column's dates or identifiers: digits, and blanks or colons
		// exactly if most of them do.
		if c.texts[strings.ToLower(string(cell))] || c.needsDigits() && hasDigit(cell) && isProse(cell) == (2*c.prose > c.filled) {
			return true
		}
	}
	return false
}

// labelled returns the column and the group of a row's label, if the row is labelled as a summary and does not resemble a patient.
func (e *summaries) labelled(cells [][]byte) (c *columnSample, group string, ok bool) {
	column, label := labelOf(cells)
	if column >= len(e.samples) {
		return nil, "", false
	}
	c = &e.samples[column]
	if group, ok = summaryLabel(string(label)); !ok || c.texts[strings.ToLower(string(label))] {
		return nil, "", false
	}

	if group == "" && c.needsDigits() && !hasDigit(label) { // whatever follows, such as the earliest date beside "Min"
		return c, group, true
	}
	return c, group, !e.levels[column] && !e.resemblesPatient(cells, column+1)
}

// isSubtotal reports whether a row is a summary by its label alone, wherever it stands. The label must be foreign to a column of
// numbers or identifiers, or name one of the column's levels, as "Ward A total" does.
func (e *summaries) isSubtotal(cells [][]byte) bool {
	c, group, ok := e.labelled(cells)
	return ok && (c.needsDigits() && (group == "" || c.prose == 0) || c.texts[group])
}

// isHeading reports whether a row has nothing but a text that is foreign to the first column, such as "Ward A" above that ward's
// patients. A line of a text without any separator is not a heading, since it may be the rest of a broken row.
func (e *summaries) isHeading(cells [][]byte) bool {
	column, label := labelOf(cells)
	first := slices.IndexFunc(e.samples, func(c columnSample) bool { return c.filled > 0 })
	if column > first || !isBlank(cells[column+1:]) || e.grid == nil && len(cells) < len(e.names) {
		return false
	}
	if text := string(label); isValue(text) || isCensored(text) || meansMissing(text) {
		return false
	}

	c := &e.samples[column]
	startsWithDigit := label[0] >= '0' && label[0] <= '9'
	// The text is prose in an otherwise empty column, or it is unlike the numbers or identifiers of its column: it has no digit, or is
	// prose as "Ward 3" is.
	return c.filled == 0 && isProse(label) || c.needsDigits() && !startsWithDigit && (!hasDigit(label) || isProse(label) && c.prose == 0)
}

// isRemark reports whether a row below the table is a note, such as "Source: registry" or "Exported:" beside a date.
func (e *summaries) isRemark(cells [][]byte) bool {
	column, label := labelOf(cells)
	switch filled := countFilled(cells); {
	case len(e.names) < 3 || e.grid == nil && len(cells) == 1 || isValue(string(label)) || isCensored(string(label)):
		return false
	case column >= len(e.samples):
		return true
	case filled == 2:
		return bytes.HasSuffix(label, []byte(":"))
	case filled == 1:
		c := &e.samples[column]
		sentence := bytes.Contains(label, []byte(": ")) || len(bytes.Fields(label)) > 3
		// In a column that most patients fill, prose is a remark if their texts are single words, or if it is a whole sentence.
		return isProse(label) && 2*c.filled > e.sampled && (c.prose == 0 && !c.isNumeric() || sentence)
	}
	return false
}

// mayFollowTable reports whether a row may be a summary or a remark below the last patient.
func (e *summaries) mayFollowTable(cells [][]byte) bool {
	if _, _, ok := e.labelled(cells); ok || e.isRemark(cells) {
		return true
	}
	return !e.resemblesPatient(cells, 0) && e.mayAggregate(cells)
}

// numbersOf visits the numbers that a row has in numeric columns.
func (e *summaries) numbersOf(cells [][]byte, visit func(column int, x float64)) {
	for i, cell := range cells[:min(len(cells), len(e.samples))] {
		if !e.samples[i].isNumeric() {
			continue
		}
		if x, ok := parseAnyNumber(trim(cell), e.mark); ok {
			visit(i, x)
		}
	}
}

// mayAggregate reports from the sample alone whether a row could have sums or means. It spares most tables the exact test, which
// reads all rows.
func (e *summaries) mayAggregate(cells [][]byte) bool {
	numbers := 0
	central := 0
	large := false
	e.numbersOf(cells, func(column int, x float64) {
		m := &e.samples[column].numbers

		// A sum is far above every sampled value. A mean lies within half a standard deviation of the sample's mean.
		large = large || math.Abs(x) > 2*m.largest && math.Abs(x) >= math.Abs(m.sum)/2
		numbers++
		if math.Abs(x-m.mean()) <= m.sd()/2 {
			central++
		}
	})
	return large || numbers > 1 && central == numbers
}

// markBlock gives their roles to the rows below the last one that is certainly a patient. A summary that is proven, by its cells or by
// arithmetic, vouches for the labelled rows beside it, such as "SD" below "Mean".
func (e *summaries) markBlock(block []surveyedRow) {
	var undecided []surveyedRow
	proven := false
	for _, row := range block {
		c, group, isLabelled := e.labelled(row.cells)
		switch {
		case e.roles[row.index] != roleCounted:
		// The label stands in a column that patients leave empty, or the row lacks a text that every patient has.
		case isLabelled && (c.filled == 0 || (group == "" || c.prose == 0) && e.lacksText(row.cells)):
			e.roles[row.index] = roleTotal
		case e.isRemark(row.cells):
			e.roles[row.index] = roleRemark
		default:
			undecided = append(undecided, row)
		}
		proven = proven || e.roles[row.index] == roleTotal
	}
	if undecided == nil {
		return
	}

	// The exact test: sum the columns over all patients above, and compare each undecided row with these sums and means.
	all := make([]moments, len(e.samples))
	accumulate := func(cells [][]byte) { e.numbersOf(cells, func(column int, x float64) { all[column].add(x) }) }
	_ = e.walk(func(index, _ int, cells [][]byte) { // classifyRows has read all rows without an error
		if index < undecided[0].index && e.roles[index] == roleCounted {
			accumulate(cells)
		}
	})

	for _, row := range undecided {
		_, _, isLabelled := e.labelled(row.cells)
		if e.aggregates(row.cells, all, isLabelled) {
			e.roles[row.index] = roleTotal
			proven = true
		} else if !isLabelled {
			accumulate(row.cells)
		}
	}

	for _, row := range undecided {
		if _, _, isLabelled := e.labelled(row.cells); isLabelled && proven {
			e.roles[row.index] = roleTotal
		}
	}
}

// lacksText reports whether a row lacks a text that all sampled patients have.
func (e *summaries) lacksText(cells [][]byte) bool {
	for i := range e.samples {
		if c := &e.samples[i]; c.filled == e.sampled && !c.isNumeric() && (i >= len(cells) || len(trim(cells[i])) == 0) {
			return true
		}
	}
	return false
}

// maxCoincidence is the greatest probability with which a patient's numbers may equal the means, if they are to prove a row of means.
const maxCoincidence = 1e-4

// aggregates reports whether the numbers of a row are the sums or means of their columns, to the digits that the row shows.
func (e *summaries) aggregates(cells [][]byte, all []moments, isLabelled bool) bool {
	// coincidence estimates the probability that a patient's values all hit the means: for each column, the width of the rounding
	// interval over the standard deviation.
	numbers := 0
	sums := 0
	means := 0
	coincidence := 1.0
	e.numbersOf(cells, func(column int, x float64) {
		m := &all[column]
		unit := lastDigit(trim(cells[column]), e.mark)
		slack := unit/2 + 1e-9*math.Abs(x)
		roundings := slack // the summands of an export may be rounded, and their sum not
		if unit < 1 {
			// The errors of n rounded summands grow like √n.
			roundings *= 1 + math.Sqrt(float64(m.n))
		}

		numbers++
		switch {
		// In a column of mostly zeros a patient's value can equal the sum, so a row without a label needs stronger evidence.
		case math.Abs(x-m.sum) <= roundings && (isLabelled && m.nonzero > 1 || m.nonzero >= 5 && math.Abs(x) >= 3*m.largest):
			sums++
		case m.n > 2 && m.sd() > 0 && math.Abs(x-m.mean()) <= slack:
			means++
			coincidence *= min(1, 2*slack/m.sd())
		}
	})

	// A row of totals may have other figures too, so half of its numbers suffice. A row of means needs all, and a label or odds against
	// chance.
	if sums > 0 {
		return 2*(sums+means) >= numbers
	}
	return means == numbers && (isLabelled && means > 0 || means > 1 && coincidence <= maxCoincidence)
}

// lastDigit returns the place value of a number's last digit: 0.1 for 26.8.
func lastDigit(cell []byte, mark byte) float64 {
	at := bytes.LastIndexAny(cell, ".,")
	if at < 0 || cell[at] != mark && len(cell)-at == 4 { // an integer, perhaps with a separator of thousands
		return 1
	}
	return math.Pow(10, -float64(len(cell)-at-1))
}
