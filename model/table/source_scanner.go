package table

import (
	"bytes"
	"fmt"
	"io"
)

// scanner splits the text of a CSV file by RFC 4180, with the line ends of any system. encoding/csv makes a string of each cell,
// and takes three times as long for a million rows of fifty columns.
type scanner struct {
	data      []byte
	at        int
	separator byte
	line      int       // on which the next row begins, from 1
	cells     [][]byte  // of the row read last; valid until the next
	ends      [256]bool // the bytes at which the scan of a cell stops
}

// next reads a row into cells, and returns the line on which it begins. It returns io.EOF at the end.
func (s *scanner) next() (int, error) {
	if s.at >= len(s.data) {
		return 0, io.EOF
	}
	s.ends[s.separator] = true
	s.ends['\n'] = true
	s.ends['\r'] = true
	s.ends['"'] = true

	// Local variables keep the loop in registers.
	line := s.line
	data := s.data
	separator := s.separator
	ends := &s.ends
	cells := s.cells[:0]
	for start := s.at; ; {
		i := start
		for i < len(data) && !ends[data[i]] {
			i++
		}
		cell := data[start:i]
		if i < len(data) && data[i] == '"' {
			var err error
			if cell, i, err = s.quoted(start, i); err != nil {
				return line, err
			}
		}

		cells = append(cells, cell)
		start = i + 1
		if i < len(data) && data[i] == separator {
			continue
		}
		if i < len(data)-1 && data[i] == '\r' && data[i+1] == '\n' {
			start++
		}
		s.cells = cells
		s.at = start
		s.line++
		return line, nil
	}
}

// quoted reads a cell that has a quote at quote and begins at start. It returns the cell and its end. A quote after other text,
// as in 6'2", is text.
func (s *scanner) quoted(start, quote int) ([]byte, int, error) {
	if len(bytes.Trim(s.data[start:quote], " ")) > 0 {
		end := quote
		for end < len(s.data) && s.data[end] != s.separator && s.data[end] != '\n' && s.data[end] != '\r' {
			end++
		}
		return s.data[start:end], end, nil
	}

	line := s.line
	from := quote + 1
	var joined []byte
	for {
		length := bytes.IndexByte(s.data[from:], '"')
		if length < 0 {
			return nil, 0, fmt.Errorf("line %d: a quote is opened and never closed", line)
		}
		piece := s.data[from : from+length]
		s.line += bytes.Count(piece, []byte("\n"))
		from += length + 1
		if from < len(s.data) && s.data[from] == '"' { // a doubled quote stands for one
			joined = append(append(joined, piece...), '"')
			from++
			continue
		}
		if joined != nil {
			piece = append(joined, piece...)
		}
		for from < len(s.data) && s.data[from] == ' ' && s.separator != ' ' {
			from++
		}
		if from < len(s.data) && s.data[from] != s.separator && s.data[from] != '\n' && s.data[from] != '\r' {
			return nil, 0, fmt.Errorf("line %d: text follows a closing quote; a quote inside a quoted field must be doubled", s.line)
		}
		return piece, from, nil
	}
}

func (s *scanner) row() [][]byte { return s.cells }

func (s *scanner) position() position { return position{at: min(s.at, len(s.data)), line: s.line} }
