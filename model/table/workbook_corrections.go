package table

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/xuri/excelize/v2"
)

// excelize misreads three kinds of cell: ISO dates under the 1904 system, dates with fractions of a second, and numbers of more than 15
// digits. This file reads them from the sheet's markup instead. Releases up to 0.13.0 took excelize's texts, which remain the rows'
// identities, since another hash would move a patient between training and test, and give the patient a fresh privacy budget.

// maxDigits is the number of significant digits that Excel and excelize keep.
const maxDigits = 15

// isoLayouts are the forms of a cell of type d that excelize converts. It passes any other on as a text.
var isoLayouts = []string{"2006-01-02T15:04:05Z", "20060102T150405Z", "20060102T150405"}

// correctText returns the text of a cell that excelize would misread, and otherwise "". kind is the cell's attribute t.
func (p *workbookPackage) correctText(kind string, style int, value []byte) string {
	format := asNumber
	if style > 0 && style < len(p.formats) { // excelize applies no format for the first style
		format = p.formats[style]
	}

	isNumber := kind == "" || kind == "n"
	switch {
	case kind == "d" && format != asTime && (p.is1904 || format == asNumber || format == asInstant):
		return isoDateText(string(value), format)
	case isNumber && format == asInstant:
		return p.serialDateText(string(value))
	case isNumber && format == asNumber && len(value) > maxDigits:
		return longNumberText(string(value))
	}
	return ""
}

func isoDateText(value string, format shown) string {
	for _, layout := range isoLayouts {
		t, err := time.Parse(layout, value)
		switch {
		case err != nil:
		case format == asDate:
			return t.Format(time.DateOnly)
		default:
			return instantText(t)
		}
	}
	return ""
}

// maxSerialDate is the day after the year 9999, where Excel's calendar ends.
const maxSerialDate = 2958466

func (p *workbookPackage) serialDateText(value string) string {
	serial, err := strconv.ParseFloat(value, 64)
	if err != nil || !(serial >= 0 && serial < maxSerialDate) {
		return ""
	}

	// excelize would round the time to seconds, which makes 23:59:59.997 the next day.
	days, fraction := math.Modf(serial)
	midnight, _ := excelize.ExcelDateToTime(days, p.is1904) // it refuses only negative days
	return instantText(midnight.Add(time.Duration(math.Round(fraction*secondsOfDay*1000)) * time.Millisecond))
}

func instantText(t time.Time) string {
	return strings.TrimSuffix(t.Format("2006-01-02 15:04:05.999"), " 00:00:00")
}

// longNumberText returns all digits of a whole number that has more than maxDigits, or "".
func longNumberText(value string) string {
	x, err := strconv.ParseFloat(value, 64)
	switch digits := strings.TrimSuffix(value, ".0"); {
	case err != nil || !(x >= 1e15):
		return ""
	case allDigits(digits):
		return digits
	case x < 1e21: // it has an exponent
		return strconv.FormatFloat(x, 'f', 0, 64)
	}
	return ""
}

// correction is the right text of one of a row's cells.
type correction struct {
	column int
	text   string
}

// correct applies the corrections of a line to the cells that excelize has read, and keeps those in g.former.
func (g *grid) correct(line int, cells []string) {
	for _, c := range g.corrections[line] {
		if c.column >= len(cells) {
			continue
		}
		if g.former[c.column] == nil {
			g.former[c.column] = map[int][]byte{}
		}
		g.former[c.column][line] = []byte(cells[c.column])
		cells[c.column] = c.text
	}
}

// formerCell returns a cell as releases up to 0.13.0 read it.
func (s *sheet) formerCell(line, column int, cell []byte) []byte {
	if s.grid == nil || s.grid.former[column] == nil {
		return cell
	}

	if from, isMerged := s.grid.filled[cellPlace{line, column}]; isMerged {
		line = from.line
	}
	if former, isCorrected := s.grid.former[column][line]; isCorrected {
		return former
	}
	return cell
}

// formerCells is formerCell for a whole row.
func (s *sheet) formerCells(line int, cells [][]byte) [][]byte {
	if s.grid == nil || len(s.grid.former) == 0 {
		return cells
	}

	cells = slices.Clone(cells)
	for column, cell := range cells {
		cells[column] = s.formerCell(line, column, cell)
	}
	return cells
}

// roundsPatients reports whether a column identifies patients by its former texts. A home decides that once for all of its tables, since
// a later export may be the first in which rounding merges two patients.
func (s *sheet) roundsPatients(m *Mapping, column int) bool {
	switch {
	case s.grid == nil || s.grid.former[column] == nil:
		return false
	case m.Options.RoundsPatients != nil:
		return m.Options.RoundsPatients()
	}

	rounded, exact := map[string]bool{}, map[string]bool{}
	for line, former := range s.grid.former[column] {
		rounded[string(former)] = true
		exact[string(s.grid.rows[line-1].cell(column))] = true
	}
	return len(rounded) >= len(exact)
}

// reportRoundedPatients refuses a table in which a home's rounding merges patients. It warns if numbers beyond maxDigits repeat,
// since Excel may have rounded them before they were stored.
func (o *loader) reportRoundedPatients() {
	s := o.sheet
	p := s.patients
	if s.grid == nil || !p.repeats() || s.grid.former[p.at] == nil {
		return
	}

	var merges, repeats bool
	numberOf := map[uint64][]byte{}
	_ = s.walk(func(index, line int, cells [][]byte) { // a grid has no error
		if !s.roles[index].isPatient() || p.keys[index] == 0 || longNumberText(string(cells[p.at])) == "" {
			return
		}
		earlier, again := numberOf[p.keys[index]]
		repeats = repeats || again
		merges = merges || again && !bytes.Equal(earlier, cells[p.at])
		numberOf[p.keys[index]] = cells[p.at]
	})

	f := Finding{
		Message: fmt.Sprintf("the patients' numbers in column %s have more than the %d digits that a workbook keeps", tomlText(p.column), maxDigits),
		Hint:    "export that column as text, or the table as CSV",
	}
	switch {
	case o.report.lenient && !o.drafting && p.which != rowMerge: // each new patient's row is scored by itself
	case merges:
		f.Decide = true
		f.Message += ", so different patients count as one, as they would have in this home's earlier studies"
		o.report.add(f)
	case repeats && !p.named:
		f.Message += ", so those that repeat may be of different patients"
		f.Answers = []Answer{setting("they are right", "patient", p.column)}
		f.Hint += "; " + describeAnswers(f.Answers)
		o.doubt(f)
	}
}
