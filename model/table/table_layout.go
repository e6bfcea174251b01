package table

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"unicode/utf8"

	"consilium/internal/base/words"
)

// Layout maps the rows of a table back to the rows of its file, so that predictions can be written beside the rows that they are for.
type Layout struct {
	sheet     *sheet
	mapping   *Mapping
	rowOf     []int32 // by row below the names: its row in the table, notInTable or notARow
	tableRows int

	dictionary *Dictionary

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

	l := newLayout(data, s, &own, notInTable, o.tableRow)
	l.dictionary = d
	return t, o.report, l, nil
}

// ReadNew is ReadWithLayout for new patients, who enter no study. Their table therefore lacks [Table.Patients].
func ReadNew(ctx context.Context, data []byte, m *Mapping, d *Dictionary) (*Table, *Report, *Layout, error) {
	own := *m
	own.Options.isNew = true
	own.Options.ctx = ctx
	return ReadWithLayout(data, &own, d)
}

// ReadAlso returns a table of one more variable, for the same rows. The variables that have been read keep their columns. Of m, only
// the columns and recodings count. If v is an identifier, Files has its distinct texts.
func (l *Layout) ReadAlso(m *Mapping, v Variable) (*Table, *Report, error) {
	own := *l.mapping
	own.Column, own.Recode = m.Column, m.Recode
	own.Options.Clip, own.Options.Tolerance = false, nil
	own.Options.only = v.Name
	d := &Dictionary{Variables: append(slices.Clone(l.dictionary.Variables), v), Missing: l.dictionary.Missing}

	o, err := l.sheet.load(&own, d, false)
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", own.Source(), err)
	}
	t := o.finish()
	if in := o.byName[v.Name].plain; v.Identifier && in != nil {
		t.Files = map[string][]string{v.Name: in.levels}
	}
	return t, o.report, nil
}

// newLayout maps each row below the names to its row in the table. tableRow does that for the n-th row that counts. Rows that do not
// count get the value of others, which is notInTable or notARow.
func newLayout(data []byte, s *sheet, m *Mapping, others int32, tableRow func(visited int) int) *Layout {
	l := &Layout{sheet: s, mapping: m, rowOf: make([]int32, len(s.roles))}
	l.byteOrderMark = !utf8.Valid(data) || bytes.HasPrefix(data, []byte("\ufeff"))
	l.crlf = bytes.Contains(data, []byte("\r\n"))

	visited := 0
	for index, role := range s.roles {
		switch role {
		case roleCounted, roleMerged:
			row := tableRow(visited)
			visited++
			l.rowOf[index] = int32(row)
			l.tableRows = max(l.tableRows, row+1)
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

// Rows yields, for each row of the file below the names, its row in the table. That is negative for a row that is not a patient's.
func (l *Layout) Rows(yield func(row int) bool) {
	for _, row := range l.rowOf {
		if row != notARow && !yield(int(row)) {
			return
		}
	}
}

// Spread takes a value for each row of the table, and returns one for each of [Layout.Rows]. A row that is not a patient's gets NaN.
func (l *Layout) Spread(values []float64) ([]float64, error) {
	if err := l.checkLength(values); err != nil {
		return nil, err
	}

	spread := make([]float64, 0, len(l.rowOf))
	for row := range l.Rows {
		if row >= 0 {
			spread = append(spread, values[row])
		} else {
			spread = append(spread, math.NaN())
		}
	}
	return spread, nil
}

// decimalMark returns the decimal mark of the table's numbers.
func (s *sheet) decimalMark(m *Mapping) (string, error) {
	if m.Decimal != "" {
		return m.Decimal, nil
	}

	all := &cellFormats{}
	_, err := s.eachPatientRow(func(_ int, cells [][]byte) {
		if all.isSettled() {
			return
		}
		for _, cell := range cells {
			all.add(cell)
		}
	}, nil)
	return string(cmp.Or(s.guessDecimalMark(all), '.')), err
}
