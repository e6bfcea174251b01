package table

import (
	"bytes"
	"encoding/csv"
	"errors"
	"math"
	"slices"
	"strconv"

	"consilium/model/disclosure"
)

// Lines are the patients' rows of a table as the file has them, without any dictionary. They serve callers that compare two snapshots or
// deal a file's rows out to several hospitals. For a workbook, Head and Text are CSV.
type Lines struct {
	Head      []byte // what stands above the rows, in UTF-8
	Separator byte
	Names     []string // of the columns; numbers where the file has none
	Rows      []Line

	GuessedPatient string // the column that identifies patients, if neither table.toml nor a known header names it
}

// Line is a row of a file.
type Line struct {
	Text    []byte   // with its end, in UTF-8
	Cells   [][]byte // of each name
	Patient uint64   // [disclosure.Patient]
	Number  int      // of its first line in the file, from 1
}

// ReadLines splits a table into the rows of its patients, including those that row in table.toml leaves out. m says how the file is
// written, and ReadLines guesses the rest. Columns need no names.
func ReadLines(data []byte, m *Mapping) (*Lines, error) { return ReadFirstLines(data, m, math.MaxInt) }

// ReadFirstLines is ReadLines for at most that many rows.
func ReadFirstLines(data []byte, m *Mapping, rows int) (*Lines, error) {
	s, err := newSheet(data, m)
	if nameless := (*namelessError)(nil); errors.As(err, &nameless) {
		numbered := *m
		for i := range nameless.columns {
			numbered.Columns = append(numbered.Columns, strconv.Itoa(i+1))
		}
		s, err = newSheet(data, &numbered)
	}
	if err != nil {
		return nil, err
	}

	l := &Lines{Head: s.textBetween(position{line: 1}, s.start), Separator: s.separator, Names: s.names, GuessedPatient: s.patients.guessed()}
	reader := s.readFrom(s.body)
	for _, role := range s.roles[:min(len(s.roles), rows)] {
		from := reader.position()
		if _, err := reader.next(); err != nil {
			return nil, err
		}
		if role.isPatient() {
			cells := pad(slices.Clone(reader.row()), len(s.names))
			patient := disclosure.Patient(s.formerCells(from.line, cells))
			l.Rows = append(l.Rows, Line{s.textBetween(from, reader.position()), cells, patient, from.line})
		}
	}
	return l, nil
}

// textBetween returns the rows from one position up to another as text.
func (s *sheet) textBetween(from, to position) []byte {
	if s.grid == nil {
		return s.text[from.at:to.at]
	}

	var out bytes.Buffer
	w := csv.NewWriter(&out)
	s.sample(from, to.at-from.at, func(cells [][]byte) {
		_ = w.Write(recordOf(cells, len(cells))) // a buffer takes everything
	})
	w.Flush()
	return out.Bytes()
}

// recordOf returns the first n cells as texts. Those that the row lacks are empty.
func recordOf(cells [][]byte, n int) []string {
	record := make([]string, n, n+1)
	for i, cell := range cells[:min(len(cells), n)] {
		record[i] = string(cell)
	}
	return record
}
