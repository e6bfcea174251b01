package table

import (
	"bytes"
	"slices"
	"strings"
)

// separators are the usual ones, in the order of preference. otherSeparators are tried if none of them fits.
const (
	separators      = "\t;|,"
	otherSeparators = "^~ "
)

// openDelimited reads a text table as far as the names of its columns.
func openDelimited(data []byte, m *Mapping) (*sheet, error) {
	s := &sheet{body: position{line: 1}}
	if err := s.decode(data, m); err != nil {
		return nil, err
	}
	if err := refuseMarkup(s.text, m); err != nil {
		return nil, err
	}
	s.text, s.damaged = trimEOFMark(s.text), bytes.Count(s.text, []byte("\ufffd"))

	s.readSeparatorLine()
	switch {
	case m.Separator != "":
		s.separator = m.Separator[0]
	case s.separator == 0:
		s.separator = guessSeparator(s.text[s.body.at:], len(m.Columns))
	}

	return s, s.readNames(m)
}

// decode turns the file into UTF-8.
func (s *sheet) decode(data []byte, m *Mapping) (err error) {
	s.encoding, _ = describeEncoding(data, m.Encoding)
	if m.Options.IsUnchecked {
		s.text, err = decodeUnchecked(data, m.Encoding)
	} else {
		s.text, err = decode(data, m.Encoding)
	}
	return err
}

// trimEOFMark drops the mark that ends a text in DOS.
func trimEOFMark(text []byte) []byte {
	rest := text[len(bytes.TrimRight(text, "\r\n\x00\x1a")):]
	if at := bytes.IndexAny(rest, "\x00\x1a"); at >= 0 {
		return text[:len(text)-len(rest)+at]
	}
	return text
}

// readSeparatorLine reads the line "sep=;", which tells Excel the separator.
func (s *sheet) readSeparatorLine() {
	line, _, _ := bytes.Cut(s.text, []byte("\n"))
	text := strings.Trim(strings.TrimRight(string(line), "\r"), `"`)
	if rest, ok := strings.CutPrefix(strings.ToLower(text), "sep="); ok && len(rest) == 1 {
		s.separator = rest[0]
		s.body = position{at: min(len(line)+1, len(s.text)), line: 2}
	}
}

// guessSeparator returns the separator that splits the most rows into equally many cells. These are at least two, or as many as
// the known columns. A comma comes last: it may be the decimal mark, or part of names.
func guessSeparator(data []byte, columns int) byte {
	best := separators[0]
	most := 0
	for _, separator := range []byte(separators) {
		c := trySeparator(data, separator)
		if columns > 1 && c.cells == columns {
			return separator
		}
		if c.rows > most && (c.named || c.first) {
			best = separator
			most = c.rows
		}
	}

	// An unusual separator is taken only if no usual one fits, and it splits nine in ten rows alike.
	for _, separator := range []byte(otherSeparators) {
		if c := trySeparator(data, separator); most == 0 && c.rows > 0 && c.first && 10*c.rows >= 9*c.all {
			return separator
		}
	}
	return best
}

// separatorFit says how a separator splits the first rows of a file.
type separatorFit struct {
	cells, rows int  // the most common number of cells, at least 2, and how many rows have it
	all         int  // rows that were looked at
	first       bool // the first row has that many, apart from a separator at its end, or the rows' names
	named       bool // the first such row has no numbers, so the separator has not merely split a 6,5
}

// trySeparator splits the first rows of a file with a separator, and says how regular the result is.
func trySeparator(data []byte, separator byte) separatorFit {
	scan := &scanner{data: data, separator: separator}

	// By the number of cells: how many rows have it, and whether the first of them has no numbers, and ends with an empty cell.
	rows := map[int]int{}
	named := map[int]bool{}
	open := map[int]bool{}
	c := separatorFit{}
	first := 0
	for range 200 {
		if _, err := scan.next(); err != nil {
			break
		}
		cells := len(scan.cells)
		c.all++
		if first == 0 {
			first = cells
		}
		if rows[cells]++; rows[cells] == 1 {
			open[cells] = len(scan.cells[cells-1]) == 0
			named[cells] = !slices.ContainsFunc(scan.cells, func(cell []byte) bool { _, ok := parseNumber(trim(cell), '.'); return ok })
		}
		if cells > 1 && rows[cells] > c.rows {
			c.cells = cells
			c.rows = rows[cells]
		}
	}
	// The header may have one cell fewer: if the rows end with a separator, or if they begin with R's row names.
	c.first = first == c.cells || first == c.cells-1 && (open[c.cells] || first > 1)
	c.named = named[c.cells]
	return c
}
