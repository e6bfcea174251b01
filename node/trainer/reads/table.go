package reads

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/csv"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"consilium/model/table"
)

// Column says how the author's file writes one column. It is empty unless it has a variable or is serial.
type Column struct {
	Header   string `toml:"header"`
	Variable string `toml:"variable,omitempty"`
	Serial   string `toml:"serial,omitempty"` // byPatient or byRow, for a number that replaces an identifier

	Missing string            `toml:"missing,omitempty"` // the text of a missing value
	Decimal string            `toml:"decimal,omitempty"` // the decimal mark, unless it is a point
	Whole   string            `toml:"whole,omitempty"`   // follows a whole number, such as ".0"; pandas infers the type from it
	Date    string            `toml:"date,omitempty"`    // a layout of package time
	Levels  map[string]string `toml:"levels,omitempty"`  // the spellings that differ from the dictionary's
}

const (
	byPatient = "patient"
	byRow     = "row"

	maxSpelling = 100 // bytes
)

// areBounded reports whether the file stays in proportion to the table, whatever a proposer has written.
func areBounded(columns []Column) bool {
	for _, c := range columns {
		longest := max(len(c.Missing), len(c.Decimal), len(c.Whole), len(c.Date))
		for _, spelling := range c.Levels {
			longest = max(longest, len(spelling))
		}
		if longest > maxSpelling {
			return false
		}
	}
	return len(columns) <= table.MostColumns
}

// variableIn returns the column's variable, or nil. A study's dictionary may spell it differently from the draft that packing used.
func (c Column) variableIn(d *table.Dictionary) *table.Variable {
	if c.Variable == "" {
		return nil
	}
	if v := d.Called(c.Variable); v != nil {
		return v
	}
	return d.Called(c.Header)
}

// CheckDictionary refuses a study's dictionary, or the lack of one, if it contradicts what the program reads. Both may be nil.
func (s *Spec) CheckDictionary(d *table.Dictionary) error {
	switch {
	case s.IsFolder() && d != nil:
		return fmt.Errorf("the program reads a folder at %s, to which no dictionary applies: leave the dictionary out of the study", s.Path)
	case !s.IsTable():
		return nil
	case d == nil:
		return fmt.Errorf("the program reads a table at %s: name its dictionary in the study", s.Path)
	}

	for _, c := range s.Columns {
		if c.Variable != "" && c.variableIn(d) == nil {
			return fmt.Errorf("the dictionary has no variable for the column %q of %s: pack the program with --dictionary", c.Header, s.Path)
		}
	}
	return nil
}

// Render returns the content of the file at Path. rows is the CSV text that the program gets from the node, so the file has no value that
// the program would not have anyway. patients numbers each row's patient from 0, and is nil if every row is another patient.
func (s *Spec) Render(rows []byte, patients []int, d *table.Dictionary) ([]byte, error) {
	if err := s.CheckDictionary(d); err != nil {
		return nil, err
	}
	records, err := csv.NewReader(bytes.NewReader(rows)).ReadAll()
	if err != nil || len(records) == 0 {
		return nil, errors.New("the program's rows are not a table")
	}

	cells := make([]string, len(s.Columns))
	sources := slices.Repeat([]int{-1}, len(s.Columns))
	for i, c := range s.Columns {
		cells[i] = c.Header
		if v := c.variableIn(d); v != nil {
			sources[i] = slices.Index(records[0], v.Name)
		}
	}

	var text bytes.Buffer
	if !s.NoHeader {
		s.writeRecord(&text, cells)
	}
	for row, record := range records[1:] {
		for i, c := range s.Columns {
			switch {
			case sources[i] >= 0:
				cells[i] = c.format(record[sources[i]])
			case c.Serial == byPatient && row < len(patients):
				cells[i] = strconv.Itoa(patients[row] + 1)
			case c.Serial == byPatient:
				cells[i] = strconv.Itoa(row + 1)
			case c.Serial == byRow: // from 0, like the index of a data frame
				cells[i] = strconv.Itoa(row)
			default:
				cells[i] = ""
			}
		}
		if s.writeRecord(&text, cells); text.Len() > table.MostBytes {
			return nil, fmt.Errorf("%s would be larger than a table may be: pack the program with fewer columns", s.Path)
		}
	}

	if strings.HasSuffix(s.Path, ".gz") {
		return Compress(text.Bytes()), nil
	}
	return text.Bytes(), nil
}

// writeRecord differs from package csv in leaving a leading space unquoted, as files with ", " between their cells have it.
func (s *Spec) writeRecord(out *bytes.Buffer, cells []string) {
	for i, cell := range cells {
		if i > 0 {
			out.WriteString(s.Delimiter)
		}
		if strings.ContainsAny(cell, s.Delimiter+"\"\r\n") {
			cell = `"` + strings.ReplaceAll(cell, `"`, `""`) + `"`
		}
		out.WriteString(cell)
	}
	out.WriteByte('\n')
}

// format converts a cell of the node's rows to the author's spelling.
func (c Column) format(cell string) string {
	if cell == "" {
		return c.Missing
	}
	if spelling, has := c.Levels[cell]; has {
		return spelling
	}
	if c.Date != "" {
		if day, err := time.Parse(time.DateOnly, cell); err == nil {
			return day.Format(c.Date)
		}
	}

	x, err := strconv.ParseFloat(cell, 64)
	if err != nil || cell != strconv.FormatFloat(x, 'g', -1, 64) { // a level such as 007 is no number
		return cell
	}
	whole, fraction, hasFraction := strings.Cut(strconv.FormatFloat(x, 'f', -1, 64), ".")
	if !hasFraction {
		return whole + c.Whole
	}
	return whole + cmp.Or(c.Decimal, ".") + fraction
}

// Compress returns a text in the format of gzip.
func Compress(text []byte) []byte {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_, _ = w.Write(text) // into memory
	_ = w.Close()
	return b.Bytes()
}
