package table

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"consilium/internal/base/words"
)

// Layout maps the rows of a table back to the rows of its file, so that predictions can be written beside the rows that they are for.
type Layout struct {
	sheet     *sheet
	mapping   *Mapping
	rowOf     []int // by row below the names: its row in the table, notInTable or notARow
	tableRows int

	byteOrderMark, crlf bool
}

const (
	notInTable = -1 // an empty row, units or a total
	notARow    = -2 // an empty line in a text with several columns, which R and pandas skip too
)

// ReadWithLayout is Read for a file of which every row gets a result, so it also reads the rows of a patient that row = "first" or
// "last" would leave out.
func ReadWithLayout(data []byte, m *Mapping, d *Dictionary) (*Table, *Report, *Layout, error) {
	own := *m
	if own.Row == rowFirst || own.Row == rowLast {
		own.Row = rowAll
	}

	s, err := newSheetFor(data, &own, d)
	var o *loader
	if err == nil {
		o, err = s.load(&own, d, false)
	}
	if err != nil {
		return nil, nil, nil, fmt.Errorf("%s: %w", m.Source(), err)
	}
	t := o.finish()

	l := newLayout(data, s, m, notInTable, o.tableRow)
	return t, o.report, l, nil
}

// newLayout maps each row below the names to its row in the table. tableRow does that for the n-th row that counts. Rows that do not
// count get the value of others, which is notInTable or notARow.
func newLayout(data []byte, s *sheet, m *Mapping, others int, tableRow func(visited int) int) *Layout {
	l := &Layout{sheet: s, mapping: m, rowOf: make([]int, len(s.roles))}
	l.byteOrderMark = !utf8.Valid(data) || bytes.HasPrefix(data, []byte("\ufeff"))
	l.crlf = bytes.Contains(data, []byte("\r\n"))

	visited := 0
	for index, role := range s.roles {
		switch role {
		case roleCounted, roleMerged:
			l.rowOf[index] = tableRow(visited)
			visited++
			l.tableRows = max(l.tableRows, l.rowOf[index]+1)
		case roleEmptyLine:
			l.rowOf[index] = notARow
		default:
			l.rowOf[index] = others
		}
	}
	return l
}

func (l *Layout) checkLength(values []float64) error {
	if len(values) != l.tableRows {
		return fmt.Errorf("a new column has %d values for %s: it needs one for each row", len(values), words.Count(l.tableRows, "row"))
	}
	return nil
}

// Spread takes a value for each row of the table, and returns one for each row of the file below the names, in order. A row that is
// not a patient's gets NaN.
func (l *Layout) Spread(values []float64) ([]float64, error) {
	if err := l.checkLength(values); err != nil {
		return nil, err
	}

	spread := make([]float64, 0, len(l.rowOf))
	for _, row := range l.rowOf {
		if row >= 0 {
			spread = append(spread, values[row])
		} else if row == notInTable {
			spread = append(spread, math.NaN())
		}
	}
	return spread, nil
}

// NewColumn is a column to add to a file. With Levels, each value is the index of the text to write.
type NewColumn struct {
	Name   string
	Values []float64
	Levels []string
}

func (c NewColumn) cell(row int, decimalMark string) string {
	switch {
	case row < 0 || math.IsNaN(c.Values[row]):
		return ""
	case c.Levels != nil:
		return words.Cell(c.Levels[int(c.Values[row])])
	}
	return strings.Replace(sixDigits(c.Values[row]), ".", decimalMark, 1)
}

// Extend returns the rows of the file with more columns, each of which has a value for each row of the table. Rows keep their order,
// cells, separator and decimal mark, and NaN makes an empty cell. If a column has a name already, the new name gets a number.
//
// The result is UTF-8. It has a byte order mark if the file had another encoding, so that a spreadsheet reads it correctly.
func (l *Layout) Extend(columns ...NewColumn) ([]byte, error) {
	s := l.sheet
	mark, err := s.decimalMark(l.mapping)
	if err != nil {
		return nil, err
	}

	names := slices.Clone(s.names)
	for _, c := range columns {
		if err := l.checkLength(c.Values); err != nil {
			return nil, err
		}
		name := c.Name
		for n := 2; s.columns[name] != nil; n++ {
			name = c.Name + "_" + strconv.Itoa(n)
		}
		names = append(names, name)
	}

	var out bytes.Buffer
	if l.byteOrderMark {
		out.WriteString("\ufeff")
	}
	w := csv.NewWriter(&out)
	w.Comma = rune(s.separator)
	w.UseCRLF = l.crlf
	if err := w.Write(names); err != nil {
		return nil, err
	}

	err = s.walk(func(index, _ int, cells [][]byte) {
		if l.rowOf[index] == notARow {
			return
		}
		record := recordOf(cells, len(s.names))
		for _, c := range columns {
			record = append(record, c.cell(l.rowOf[index], mark))
		}
		_ = w.Write(record) // an error stays, and Flush leaves it in Error
	})
	w.Flush()
	return out.Bytes(), cmp.Or(err, w.Error())
}

// decimalMark returns the decimal mark of the table's numbers.
func (s *sheet) decimalMark(m *Mapping) (string, error) {
	if m.Decimal != "" {
		return m.Decimal, nil
	}
	all := &cellFormats{}
	_, err := s.eachPatientRow(func(_ int, cells [][]byte) {
		for _, cell := range cells {
			all.add(cell)
		}
	}, nil)
	return string(cmp.Or(s.guessDecimalMark(all), '.')), err
}

// sixDigits writes a number for people.
func sixDigits(x float64) string {
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(x, 'g', 6, 64), 64)
	return plainNumber(rounded)
}
