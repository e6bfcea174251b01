package table

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"
	"sync"

	"golang.org/x/text/unicode/norm"

	"consilium/internal/words"
)

// sheet is the text of a table, and the places of its columns.
type sheet struct {
	data      []byte
	separator byte
	names     []string // of the columns; "" where there is none
	start     int      // of the first row in data
	line      int      // on which that is

	encoding string
	exact    bool     // numbers have a decimal point, as an Excel workbook stores them
	notes    []string // lines that were skipped around the rows
	rowNames bool     // the first column has no name, and those of the rows
	damaged  int      // characters that could not be read
	blank    int      // rows without any value that stand between others
	repeated int      // rows that hold the columns' names again, as in files put together

	patients *repeated // that have several rows
	left     []bool    // rows that do not count, among all rows that each visits

	columns map[string][]int     // by name
	visited func(cells [][]byte) // called with every row, unless nil
	looked  map[int]*look        // results of the first reading, by column
	rows    int                  // that it has counted
	lengths *lengths             // and of what length
}

// separators are in the order of preference. Others are tried if none of these fits.
const (
	separators      = "\t;|,"
	otherSeparators = "^~ "
)

// newSheet finds out how a file is written, as far as the mapping does not say it.
func newSheet(data []byte, m *Mapping) (*sheet, error) {
	m = m.forListing()
	data, err := unpack(data)
	if err != nil {
		return nil, err
	}
	s := &sheet{line: 1}
	if isWorkbook(data) {
		var from string
		if s.data, from, err = workbook(data, m.Sheet); err != nil {
			return nil, err
		}
		s.encoding, s.separator, s.exact = "Excel workbook, sheet "+from, ',', true
		return s, s.readNames(m)
	}
	if s.data, s.encoding, err = decode(data, m.Encoding); err != nil {
		return nil, err
	}
	if m.Encoding == "" && s.encoding != "UTF-8" && s.encoding != "UTF-16" && s.encoding != "windows-1252" {
		s.notes = append(s.notes, fmt.Sprintf("letters are read as %s; encoding = \"…\" in table.toml says otherwise", s.encoding))
	}
	if err := notRows(s.data); err != nil {
		return nil, err
	}
	s.data, s.damaged = withoutEnd(s.data), bytes.Count(s.data, []byte("\ufffd"))
	s.readSeparatorLine()
	switch {
	case m.Separator != "":
		s.separator = m.Separator[0]
	case s.separator == 0:
		s.separator = guessSeparator(s.data[s.start:], len(m.Columns))
	}
	return s, s.readNames(m)
}

// readSeparatorLine reads the line "sep=;", which tells Excel the separator.
func (s *sheet) readSeparatorLine() {
	line, _, _ := bytes.Cut(s.data, []byte("\n"))
	text := strings.Trim(strings.TrimRight(string(line), "\r"), `"`)
	if rest, ok := strings.CutPrefix(strings.ToLower(text), "sep="); ok && len(rest) == 1 {
		s.separator, s.start, s.line = rest[0], min(len(line)+1, len(s.data)), 2
	}
}

// guessSeparator returns the separator that splits the most rows into equally many cells. These are at least two, or as many as
// the known columns. A comma comes last: it may be the decimal mark, or part of names.
func guessSeparator(data []byte, columns int) byte {
	best, most := separators[0], 0
	for _, separator := range []byte(separators) {
		c := cutRows(data, separator)
		if columns > 1 && c.cells == columns {
			return separator
		}
		if c.rows > most && (c.named || c.first) {
			best, most = separator, c.rows
		}
	}
	for _, separator := range []byte(otherSeparators) {
		if c := cutRows(data, separator); most == 0 && c.rows > 0 && c.first && 10*c.rows >= 9*c.all {
			return separator
		}
	}
	return best
}

// cut says how a separator splits the first rows of a file.
type cut struct {
	cells, rows int  // the most common number of cells, at least 2, and how many rows have it
	all         int  // rows that were looked at
	first       bool // the first row has that many, apart from a separator at its end, or the rows' names
	named       bool // the first of them are names: not the halves of 6,5
}

func cutRows(data []byte, separator byte) cut {
	scan := &scanner{data: data, separator: separator}
	rows, named, open := map[int]int{}, map[int]bool{}, map[int]bool{}
	c, first := cut{}, 0
	for range 200 {
		if _, err := scan.next(); err != nil {
			break
		}
		cells := len(scan.cells)
		if c.all++; first == 0 {
			first = cells
		}
		if rows[cells]++; rows[cells] == 1 {
			open[cells] = len(scan.cells[cells-1]) == 0
			named[cells] = !slices.ContainsFunc(scan.cells, func(cell []byte) bool { _, ok := number(trim(cell), '.'); return ok })
		}
		if cells > 1 && rows[cells] > c.rows {
			c.cells, c.rows = cells, rows[cells]
		}
	}
	c.first, c.named = first == c.cells || first == c.cells-1 && (open[c.cells] || first > 1), named[c.cells]
	return c
}

// skipTitles skips lines above the columns' names, such as the name of a report.
func (s *sheet) skipTitles() {
	c := cutRows(s.data[s.start:], s.separator)
	scan := s.scan()
	for range 20 {
		start, line := scan.at, scan.line
		if _, err := scan.next(); err != nil {
			return
		}
		filled := 0
		for _, cell := range scan.cells {
			if len(trim(cell)) > 0 {
				filled++
			}
		}
		if filled > c.cells/2 || len(scan.cells) >= c.cells && (filled > 1 || c.cells < 3) {
			if line > s.line {
				s.notes = append(s.notes, words.Count(line-s.line, "line")+" above the columns' names left out")
			}
			s.start, s.line = start, line
			return
		}
	}
}

// readNames reads the columns' names from the first row, unless the mapping has them. A file may have names even so.
func (s *sheet) readNames(m *Mapping) error {
	given := m.Columns
	if given == nil {
		s.skipTitles()
	}
	scan := s.scan()
	_, err := scan.next()
	if errors.Is(err, io.EOF) {
		return errors.New("it is empty")
	}
	if err != nil {
		return err
	}
	var names []string
	for _, cell := range scan.cells {
		names = append(names, norm.NFC.String(string(trim(cell))))
	}
	switch {
	case given == nil && len(m.Unnamed) == len(names) && s.holdsValues(names, *scan):
		s.names = m.Unnamed
	case given == nil && s.holdsValues(names, *scan):
		return fmt.Errorf("line %d holds values where the columns' names are expected: write columns = [\"age\", …] in table.toml, "+
			"%d names", s.line, len(names))
	case given == nil || slices.Equal(given, names):
		s.names, s.start, s.line = names, min(scan.at, len(s.data)), scan.line
		s.skipBelow()
	case len(given) != len(names):
		return fmt.Errorf("line %d has %d columns, and columns in table.toml has %d names", s.line, len(names), len(given))
	default:
		s.names = given
	}
	s.skipEnd()
	s.columns = make(map[string][]int, len(s.names))
	for i, name := range s.names {
		s.columns[name] = append(s.columns[name], i)
	}
	return s.choosePatients(m)
}

// holdsValues reports whether most of the supposed names are numbers, dates, or texts that occur again in the same column. Then
// they are patients' values, and must not be printed as names.
func (s *sheet) holdsValues(names []string, scan scanner) bool {
	values := make([]bool, len(names))
	for i, name := range names {
		_, isNumber := number([]byte(name), '.')
		_, isDate := parts([]byte(name))
		values[i] = isNumber || isDate || name == "?"
	}
	scan.cells = nil
	for range 1000 {
		if _, err := scan.next(); err != nil {
			break
		}
		if isHeader(scan.cells, names) {
			continue
		}
		for i, cell := range scan.cells[:min(len(scan.cells), len(names))] {
			values[i] = values[i] || names[i] != "" && string(trim(cell)) == names[i]
		}
	}
	count := 0
	for _, is := range values {
		if is {
			count++
		}
	}
	return count > len(names)/2
}

func isHeader(cells [][]byte, names []string) bool {
	return slices.EqualFunc(cells, names, func(cell []byte, name string) bool { return string(trim(cell)) == name })
}

func (s *sheet) scan() *scanner {
	return &scanner{
		data:      s.data,
		at:        s.start,
		separator: s.separator,
		line:      s.line,
	}
}

// each visits the rows that are not empty, and returns their number. Cells that a row lacks are empty. It calls ragged for a row
// whose number of cells differs from that of the columns.
func (s *sheet) each(visit func(line int, cells [][]byte), ragged func(row, line, cells int)) (rows int, err error) {
	scan, blank, at := s.scan(), 0, 0
	s.blank, s.repeated = 0, 0
	for {
		line, err := scan.next()
		if errors.Is(err, io.EOF) {
			return rows, nil
		}
		if err != nil {
			return rows, err
		}
		cells := scan.cells
		if isBlank(cells) {
			blank++
			continue
		}
		s.blank, blank = s.blank+blank, 0
		if isHeader(cells, s.names) {
			s.repeated++
			continue
		}
		if len(cells) != len(s.names) {
			if ragged != nil && (len(cells) < len(s.names) || !isBlank(cells[len(s.names):])) {
				ragged(rows, line, len(cells))
			}
			for len(cells) < len(s.names) {
				cells = append(cells, nil)
			}
			scan.cells = cells
		}
		if at++; at <= len(s.left) && s.left[at-1] {
			continue
		}
		if s.visited != nil {
			s.visited(cells)
		}
		visit(line, cells)
		rows++
	}
}

// stretch is the number of rows that byColumn holds in memory.
const stretch = 512

// byColumn visits the cells of some columns, a stretch of rows at a time, column by column. That is quicker than row by row, and
// each processor has its own columns. lines has the line of each cell; the first belongs to row.
func (s *sheet) byColumn(columns []int, visit func(i, row int, lines []int, cells [][]byte),
	ragged func(row, line, cells int)) (rows int, err error) {
	lines, held := make([]int, 0, stretch), make([][][]byte, len(columns))
	for i := range held {
		held[i] = make([][]byte, stretch)
	}
	first, workers := 0, runtime.GOMAXPROCS(0)
	flush := func() {
		var group sync.WaitGroup
		for w := range workers {
			group.Go(func() {
				for i := w; i < len(columns); i += workers {
					visit(i, first, lines, held[i][:len(lines)])
				}
			})
		}
		group.Wait()
		first, lines = first+len(lines), lines[:0]
	}
	rows, err = s.each(func(line int, cells [][]byte) {
		for i, at := range columns {
			held[i][len(lines)] = cells[at]
		}
		if lines = append(lines, line); len(lines) == stretch {
			flush()
		}
	}, ragged)
	flush()
	return rows, err
}

// look visits the cells of some columns for the first time, and counts the rows.
func (s *sheet) look(columns []int, visit func(i int, cell []byte)) (err error) {
	s.lengths = &lengths{columns: len(s.names)}
	if s.looked == nil {
		s.looked = map[int]*look{}
	}
	s.rows, err = s.byColumn(columns, func(i, _ int, _ []int, cells [][]byte) {
		for _, cell := range cells {
			visit(i, cell)
		}
	}, s.lengths.add)
	return err
}

func isBlank(cells [][]byte) bool {
	return !slices.ContainsFunc(cells, func(cell []byte) bool { return len(trim(cell)) > 0 })
}

// find returns the column of that name, and how many columns have it.
func (s *sheet) find(name string) (at, count int) {
	if all := s.columns[name]; len(all) > 0 {
		return all[0], len(all)
	}
	return -1, 0
}
