package table

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"consilium/internal/base/words"
)

// sampled is the number of rows that are read to find out what a column holds.
const sampled = 200

// namelessError says that the first row of a file holds values instead of names.
type namelessError struct{ line, columns int }

func (e *namelessError) Error() string {
	return fmt.Sprintf("line %d holds values where the columns' names are expected: write columns = [\"age\", …] in table.toml, %d names, "+
		"and pass that file in place of this one",
		e.line, e.columns)
}

// readNames finds the names of the columns, and the first row below them. If the mapping has names, the file may have them too.
func (s *sheet) readNames(m *Mapping) error {
	given := m.Columns
	var groups []string
	if given == nil {
		groups = s.skipTitles(m)
	}

	reader := s.readFrom(s.body)
	line, err := reader.next()
	if errors.Is(err, io.EOF) {
		return errors.New("it is empty")
	}
	if err != nil {
		return err
	}
	if len(reader.row()) > MostColumns && !m.Stored.isEarlier() {
		return tooManyColumns(line)
	}

	names := textsOf(reader.row())
	below := reader.position()
	if s.grid != nil && given != nil { // a workbook does not store the empty cells at the end of a row
		names = append(names, make([]string, max(0, len(given)-len(names)))...)
	}
	// The names come from the first row if it is a header, and otherwise from the mapping. A first row of values is never used as names,
	// since messages print names.
	nameless := given == nil && s.holdsValues(names, below)

	s.start = s.body
	switch {
	case nameless && len(m.Unnamed) == len(names):
		s.names = m.Unnamed
	case nameless && s.grid != nil:
		return &namelessError{line, max(len(names), s.grid.width)}
	case nameless:
		return &namelessError{line, len(names)}
	case given == nil || slices.Equal(given, names):
		s.names = inheritNames(names, groups)
		s.header = line
		s.body = below
		s.start = below
		s.skipUnits()
	case len(given) != len(names):
		return fmt.Errorf("line %d has %d columns, but `columns` in table.toml lists %d names", line, len(names), len(given))
	default:
		s.names = given
	}

	s.columns = make(map[string][]int, len(s.names))
	for i, name := range s.names {
		s.columns[name] = append(s.columns[name], i)
	}
	return nil
}

func textsOf(cells [][]byte) []string {
	texts := make([]string, len(cells))
	for i, cell := range cells {
		texts[i] = norm.NFC.String(string(trim(cell)))
	}
	return texts
}

// sample visits the first rows from a position on. An error ends it silently, since classifyRows meets the same error.
func (s *sheet) sample(from position, rows int, visit func(cells [][]byte)) {
	reader := s.readFrom(from)
	for range rows {
		if _, err := reader.next(); err != nil {
			return
		}
		visit(reader.row())
	}
}

func countFilled(cells [][]byte) (filled int) {
	for _, cell := range cells {
		if len(trim(cell)) > 0 {
			filled++
		}
	}
	return filled
}

// usualWidth returns the most common number of cells in the first rows, among those with at least two.
func (s *sheet) usualWidth() (width int) {
	rows := map[int]int{}
	s.sample(s.body, sampled, func(cells [][]byte) {
		if rows[len(cells)]++; len(cells) > 1 && rows[len(cells)] > rows[width] {
			width = len(cells)
		}
	})
	return width
}

// skipTitles moves body past the lines above the names: the title of a report, and titles of groups of columns. It returns the last
// line of group titles.
func (s *sheet) skipTitles(m *Mapping) (groups []string) {
	first := s.body.line
	width := s.usualWidth()
	reader := s.readFrom(s.body)

	// The header is the first row that is more than half filled, or has the full width and more than a single title in it.
	for range 20 {
		at := reader.position()
		if _, err := reader.next(); err != nil {
			break
		}
		if filled := countFilled(reader.row()); filled > width/2 || len(reader.row()) >= width && (filled > 1 || width < 3) {
			s.body = at
			break
		}
	}

	// Up to three rows of group titles may follow. Only those directly above the names can lend a column its name.
	for range 3 {
		titles, names, ok := s.groupTitles(m)
		if !ok {
			break
		}
		groups = nil
		if names.line == s.body.line+1 {
			groups = titles
		}
		s.body = names
	}

	if s.body.line > first {
		s.note(words.Count(s.body.line-first, "line") + " above the columns' names left out")
	}
	return groups
}

// groupTitles reports whether the row at body has titles that each span several columns, with the real names in the next row that is
// not empty. It returns the titles and the position of the names.
func (s *sheet) groupTitles(m *Mapping) (titles []string, at position, ok bool) {
	reader := s.readFrom(s.body)
	if _, err := reader.next(); err != nil || m.Stored == BegunEarlier {
		return nil, at, false
	}
	titles = textsOf(reader.row())

	var names []string
	for tries := 0; names == nil; tries++ {
		at = reader.position()
		if _, err := reader.next(); err != nil || tries == 3 {
			return nil, at, false
		}
		if !isBlank(reader.row()) {
			names = textsOf(reader.row())
		}
	}

	spanned := 0 // names below the continuation of a title
	for i, name := range names {
		if isValue(name) || isCensored(name) {
			return nil, at, false
		}
		if i > 0 && name != "" && (i >= len(titles) || titles[i] == "" || titles[i] == titles[i-1]) {
			spanned++
		}
	}

	// Real names are more varied than the titles above them.
	more := countDistinct(names) - countDistinct(titles)
	if spanned == 0 || more < 0 || more == 0 && spanned == 1 || m.usesAny(titles, names) {
		return nil, at, false
	}

	// A text that recurs further down its column is a patient's value, so its row is not the header.
	recurs, aboveValues := s.compareWithRows(names, reader.position())
	// Names stand above numbers or dates. In a table of texts alone, it takes several spanned names, all within the titles' width.
	return titles, at, !recurs && (aboveValues || spanned > 1 && len(names) <= len(titles))
}

func countDistinct(texts []string) int {
	set := map[string]bool{"": true}
	for _, text := range texts {
		set[text] = true
	}
	return len(set) - 1
}

// usesAny reports whether table.toml takes one of the titles for the name of a column, although no name is the same. Such a table.toml
// was written when releases up to 0.2.0 read the titles as names.
func (m *Mapping) usesAny(titles, names []string) bool {
	only := map[string]bool{}
	for _, title := range titles {
		only[title] = title != ""
	}
	for i, name := range names {
		delete(only, name)
		if name == "" && i < len(titles) {
			delete(only, titles[i])
		}
	}

	for _, column := range m.Column {
		if only[column] {
			return true
		}
	}
	return only[m.Patient]
}

// inheritNames gives a column without a name the title above it, which is a cell merged over both rows.
func inheritNames(names, titles []string) []string {
	for i, title := range titles {
		if i == len(names) {
			names = append(names, "")
		}
		if names[i] == "" {
			names[i] = title
		}
	}
	return names
}

// compareWithRows reports whether one of the texts recurs in its column below, and whether one stands above numbers or dates.
func (s *sheet) compareWithRows(texts []string, below position) (recurs, aboveValues bool) {
	values := make([]int, len(texts))
	filled := make([]int, len(texts))
	s.sample(below, sampled, func(cells [][]byte) {
		if isHeader(cells, texts) {
			return
		}
		for i, cell := range cells[:min(len(cells), len(texts))] {
			text := string(trim(cell))
			if text == "" || texts[i] == "" || recurs {
				continue
			}
			recurs = text == texts[i] && !meansMissing(text)
			filled[i]++
			if isValue(text) {
				values[i]++
			}
		}
	})

	for i, text := range texts {
		aboveValues = aboveValues || !meansMissing(text) && filled[i] > 2 && 10*values[i] > 9*filled[i]
	}
	return recurs, aboveValues
}

// holdsValues reports whether most of the supposed names are numbers, dates, or texts that recur in their column. They are then a
// patient's values, and must not be printed as names.
func (s *sheet) holdsValues(names []string, below position) bool {
	values := make([]bool, len(names))
	for i, name := range names {
		_, isNumber := parseNumber([]byte(name), '.')
		_, isDate := splitDate([]byte(name))
		values[i] = isNumber || isDate || name == "?"
	}

	s.sample(below, 1000, func(cells [][]byte) {
		if isHeader(cells, names) {
			return
		}
		for i, cell := range cells[:min(len(cells), len(names))] {
			values[i] = values[i] || names[i] != "" && string(trim(cell)) == names[i]
		}
	})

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

// skipUnits moves start past units or dashes below the names, and finds a column of row names.
func (s *sheet) skipUnits() {
	if s.grid == nil && s.hasRowNames() {
		s.names = append([]string{""}, s.names...)
		s.rowNames = true
		s.note("the first column has no name, and holds the names of the rows")
	}

	for range 3 {
		reader := s.readFrom(s.start)
		if _, err := reader.next(); err != nil || !isRule(reader.row()) && !s.holdsUnits(reader.row(), reader.position()) {
			return
		}
		s.note(fmt.Sprintf("line %d is left out: it holds units or other remarks on the columns", s.start.line))
		s.start = reader.position()
	}
}

// hasRowNames reports whether a text looks like the output of R's write.table, which has one name fewer than cells.
func (s *sheet) hasRowNames() bool {
	rows := 0
	named := 0
	s.sample(s.body, sampled, func(cells [][]byte) {
		if isBlank(cells) {
			return
		}
		rows++
		if len(cells) == len(s.names)+1 && len(trim(cells[0])) > 0 && len(trim(cells[len(s.names)])) > 0 {
			named++
		}
	})
	return rows > 0 && 2*named > rows
}

// isRule reports whether a row consists of dashes.
func isRule(cells [][]byte) bool {
	dashes := 0
	for _, cell := range cells {
		if len(bytes.Trim(cell, "-=_+| ")) > 0 {
			return false
		}
		dashes += len(trim(cell))
	}
	return dashes > 1
}

// holdsUnits reports whether a row has units or descriptions: no number and no date, a text where its column has numbers, and no text
// that patients have.
func (s *sheet) holdsUnits(cells [][]byte, below position) bool {
	texts := make([]string, min(len(cells), len(s.names)))
	for i := range texts {
		texts[i] = string(trim(cells[i]))
		// A text such as <5 or ~70 is a patient's value, too.
		if isValue(texts[i]) || texts[i] != "" && strings.ContainsAny(texts[i][:1], "<>~=") {
			return false
		}
	}

	recurs, aboveValues := s.compareWithRows(texts, below)
	return aboveValues && !recurs
}

// isValue reports whether a text is a number or a date.
func isValue(text string) bool {
	if _, ok := parseAnyNumber([]byte(text), '.'); ok {
		return true
	}
	_, ok := splitDate([]byte(text))
	return ok
}

// parseAnyNumber reads a number with the expected decimal mark or, failing that, with the other one.
func parseAnyNumber(cell []byte, mark byte) (float64, bool) {
	if x, ok := parseNumber(cell, mark); ok {
		return x, true
	}
	return parseNumber(cell, '.'+','-mark) // turns '.' into ',' and the reverse
}
