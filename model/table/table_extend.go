package table

import (
	"bytes"
	"iter"
	"math"
	"slices"
	"strconv"
	"strings"

	"consilium/internal/base/words"
)

// NewColumn is a column to add to a file. It has either Values or Text.
type NewColumn struct {
	Name   string
	Values []float64 // by row of the table; NaN makes an empty cell
	Levels []string  // if it is set, each value is the index of the text to write
	Text   func(row int) string
}

// Extend returns the rows of the file with more columns. Rows keep their order, cells, separator and decimal mark. If a column has a
// name already, the new name gets a number.
//
// The result is UTF-8. It has a byte order mark if the file had another encoding, so that a spreadsheet reads it correctly.
func (l *Layout) Extend(columns ...NewColumn) (text []byte, err error) {
	w, err := l.newWriter(columns)
	if err != nil {
		return nil, err
	}
	for piece := range w.pieces {
		text = append(text, piece...)
	}
	return text, nil
}

// ExtendForSpreadsheet is Extend in pieces, each of which is valid until the next. It also keeps a spreadsheet from evaluating what was
// text in a workbook.
func (l *Layout) ExtendForSpreadsheet(columns ...NewColumn) (iter.Seq[[]byte], error) {
	w, err := l.newWriter(columns)
	if err != nil {
		return nil, err
	}
	w.guardsCells = l.sheet.grid != nil
	return w.pieces, nil
}

// rowWriter writes the rows of a file with more columns. encoding/csv would need a string for each cell.
type rowWriter struct {
	*Layout
	columns     []NewColumn // with their levels as they are written
	mark        byte        // decimal
	guardsCells bool
}

func (l *Layout) newWriter(columns []NewColumn) (*rowWriter, error) {
	mark, err := l.markOfNewColumns()
	if err != nil {
		return nil, err
	}

	w := &rowWriter{Layout: l, mark: mark[0]}
	for _, c := range columns {
		if err := l.checkLength(c.Values); err != nil && c.Text == nil {
			return nil, err
		}
		if c.Levels, err = l.sheet.spell(c.Levels); err != nil {
			return nil, err
		}
		for n, name := 2, c.Name; l.sheet.columns[c.Name] != nil; n++ {
			c.Name = name + "_" + strconv.Itoa(n)
		}
		w.columns = append(w.columns, c)
	}
	return w, nil
}

// markOfNewColumns returns the decimal mark of the columns that have been read, or else that of all.
func (l *Layout) markOfNewColumns() (string, error) {
	read := &cellFormats{}
	for _, formats := range l.sheet.formats {
		read.addEvidence(formats)
	}
	if mark := read.decimalMark(); mark != 0 && l.mapping.Decimal == "" {
		return string(mark), nil
	}
	return l.sheet.decimalMark(l.mapping)
}

// spell guards the levels that a spreadsheet would evaluate, since another hospital may have chosen them. A level that a text file has
// in its own cells stays as it is there, so that it has one spelling.
func (s *sheet) spell(levels []string) (spelt []string, err error) {
	guarded := map[string]int{}
	for i, level := range levels {
		if spelt = append(spelt, words.Cell(level)); spelt[i] != level {
			guarded[level] = i
		}
	}
	if len(guarded) == 0 || s.grid != nil {
		return spelt, nil
	}

	err = s.walk(func(_, _ int, cells [][]byte) {
		for _, cell := range cells[:min(len(cells), len(s.names))] {
			if i, found := guarded[string(cell)]; found {
				spelt[i] = levels[i]
			}
		}
	})
	return spelt, err
}

func (w *rowWriter) pieces(yield func([]byte) bool) {
	const pieceSize = 256 << 10

	s := w.sheet
	out := w.appendNames(make([]byte, 0, 2*pieceSize))
	reader := s.readFrom(s.body)
	for _, row := range w.rowOf {
		from := reader.position()
		_, _ = reader.next() // all rows have been read before
		if row == notARow {
			continue
		}

		// Most lines can be copied.
		cells := reader.row()
		if line := s.lineBetween(from, reader.position()); line != nil && len(cells) == len(s.names) && bytes.IndexByte(line, '"') < 0 {
			out = append(append(out, line...), s.separator)
		} else {
			out = w.appendOwnCells(out, cells)
		}
		for i := range w.columns {
			out = w.appendNewCell(out, &w.columns[i], int(row))
		}

		if out = w.endLine(out); len(out) >= pieceSize {
			if !yield(out) {
				return
			}
			out = out[:0]
		}
	}
	yield(out)
}

// lineBetween returns a row of a text without its line end, and nil for a workbook.
func (s *sheet) lineBetween(from, to position) []byte {
	if s.grid != nil {
		return nil
	}
	return bytes.TrimSuffix(bytes.TrimSuffix(s.text[from.at:to.at], []byte("\n")), []byte("\r"))
}

// The following methods append a separator after each cell, and endLine drops the last one.

func (w *rowWriter) appendNames(out []byte) []byte {
	if w.byteOrderMark {
		out = append(out, "\ufeff"...)
	}

	var names [][]byte
	for _, name := range w.sheet.names {
		names = append(names, []byte(name))
	}
	out = w.appendOwnCells(out, names)
	for _, c := range w.columns {
		out = w.endCell(append(out, c.Name...), len(out))
	}
	return w.endLine(out)
}

func (w *rowWriter) appendOwnCells(out []byte, cells [][]byte) []byte {
	for i := range w.sheet.names {
		start := len(out)
		if i < len(cells) && w.guardsCells {
			out = append(out, words.Cell(string(cells[i]))...)
		} else if i < len(cells) {
			out = append(out, cells[i]...)
		}
		out = w.endCell(out, start)
	}
	return out
}

func (w *rowWriter) appendNewCell(out []byte, c *NewColumn, row int) []byte {
	start := len(out)
	switch {
	case row < 0:
	case c.Text != nil:
		out = append(out, words.Cell(c.Text(row))...)
	case math.IsNaN(c.Values[row]):
	case c.Levels != nil:
		out = append(out, c.Levels[int(c.Values[row])]...)
	default:
		out = appendSixDigits(out, c.Values[row])
		if at := bytes.IndexByte(out[start:], '.'); at >= 0 {
			out[start+at] = w.mark
		}
	}
	return w.endCell(out, start)
}

// endCell quotes the cell that begins at start, if it needs that.
func (w *rowWriter) endCell(out []byte, start int) []byte {
	separator := w.sheet.separator
	if slices.ContainsFunc(out[start:], func(c byte) bool { return c == separator || c == '"' || c == '\n' || c == '\r' }) {
		out = append(out[:start], `"`+strings.ReplaceAll(string(out[start:]), `"`, `""`)+`"`...)
	}
	return append(out, separator)
}

func (w *rowWriter) endLine(out []byte) []byte {
	if out = out[:len(out)-1]; w.crlf {
		out = append(out, '\r')
	}
	return append(out, '\n')
}

// appendSixDigits writes a number for people.
func appendSixDigits(out []byte, x float64) []byte {
	start := len(out)
	if out = strconv.AppendFloat(out, x, 'g', 6, 64); bytes.IndexByte(out[start:], 'e') < 0 {
		return out
	}
	rounded, _ := strconv.ParseFloat(string(out[start:]), 64)
	return append(out[:start], plainNumber(rounded)...)
}
