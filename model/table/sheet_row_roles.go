package table

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"

	"consilium/internal/base/words"
)

// role says what a row below the names is.
type role uint8

const (
	roleCounted   role = iota // a patient, or the first of a patient's merged rows
	roleMerged                // a further row of a patient, which fills the gaps of the first
	roleDuplicate             // a further row of a patient that does not count
	roleEmptyLine             // a line of a text without a single character
	roleBlank                 // cells without values
	roleNames                 // the names again, as in files that were concatenated
	roleUnits
	roleTotal // totals, means and other summaries
	roleRemark
	roleHidden
)

func (r role) isPatient() bool { return r <= roleDuplicate }

// surveyedRow is a row that may not be a patient's.
type surveyedRow struct {
	index int // into roles
	cells [][]byte
}

const (
	tailRows    = 16      // at the end of a table, among which totals and remarks are sought
	maxSuspects = 100_000 // rows within a table that are examined as subtotals or headings
)

// classifyRows reads all rows once and gives each its role.
func (s *sheet) classifyRows(m *Mapping, d *Dictionary) error {
	candidates, err := s.patientCandidates(m)
	if err != nil {
		return err
	}
	for _, c := range candidates {
		c.isRounded = s.roundsPatients(m, c.at)
	}

	// Whether a row is a total or a remark shows only in comparison with the others. So this pass gives provisional roles, and keeps the
	// suspects and the positions of the last rows for markSummaries.
	var suspects []surveyedRow
	var tail [tailRows]position // a ring of the last rows with values
	var tailIndex [tailRows]int
	filled := 0
	reader := s.readFrom(s.body)
	for {
		at := reader.position()
		line, err := reader.next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err == nil {
			err = m.Options.interruption(len(s.roles))
		}
		if err != nil {
			return err
		}

		cells := reader.row()
		index := len(s.roles)
		role := s.plainRole(m, line, cells)
		s.roles = append(s.roles, role)
		s.lines = append(s.lines, int32(line))
		for _, c := range candidates {
			if c.isRounded {
				c.add(s.formerCells(line, cells))
			} else {
				c.add(cells)
			}
		}
		if role != roleCounted {
			continue
		}

		tail[filled%tailRows] = at
		tailIndex[filled%tailRows] = index
		if filled++; filled*len(s.names) > MostBytes {
			return fmt.Errorf("it has more than %s cells, which is the limit: export only the rows and columns of the study",
				words.Thousands(MostBytes))
		}
		if len(suspects) < maxSuspects && s.isSuspect(cells) {
			suspects = append(suspects, surveyedRow{index, slices.Clone(cells)})
		}
	}

	// Read the last rows again: that is where footnotes and totals stand.
	var last []surveyedRow
	for i := max(0, filled-tailRows); i < filled; i++ {
		s.sample(tail[i%tailRows], 1, func(cells [][]byte) { last = append(last, surveyedRow{tailIndex[i%tailRows], cells}) })
	}

	last = s.markFootnotes(m, last)
	if m.Totals != keepRows && m.Stored != BegunEarlier {
		s.markSummaries(suspects, last)
	}

	s.patients = s.choosePatients(m, candidates)
	switch guess, tolerance := s.guessPatients(m, d), m.Options.Tolerance; {
	case guess == nil:
	case m.Options.PredatesGuess && (tolerance == nil || !tolerance.IsPrivate):
		s.declined = guess
	default:
		s.patients = guess
	}
	s.markRepeats(m)
	s.rows = s.count(roleCounted) + s.count(roleMerged)
	return nil
}

// plainRole returns the role of a row as far as the row alone shows it.
func (s *sheet) plainRole(m *Mapping, line int, cells [][]byte) role {
	switch {
	case line < s.start.line:
		return roleUnits
	case s.grid == nil && len(cells) == 1 && len(s.names) > 1 && isBlank(cells):
		return roleEmptyLine
	case isBlank(cells):
		return roleBlank
	case isHeader(cells, s.names):
		return roleNames
	case m.Hidden == skipRows && s.grid != nil && s.grid.rows[line-1].hidden:
		return roleHidden
	}
	return roleCounted
}

// markFootnotes marks the last lines of a text that have no separator, such as "(60 rows)", and returns the rows above them. Releases up
// to 0.2.0 applied this rule to workbooks as well, where it also takes a patient who has nothing but a number such as P-17.
func (s *sheet) markFootnotes(m *Mapping, last []surveyedRow) []surveyedRow {
	if len(s.names) < 3 || s.grid != nil && !m.Stored.isEarlier() {
		return last
	}
	if s.grid == nil && len(bytes.TrimRight(s.text, "\r\n ")) == len(s.text) { // the file may have been cut off
		return last
	}

	for len(last) > 1 {
		row := last[len(last)-1]
		// A footnote is a single cell with a blank or punctuation in it. A lone value or word may be the beginning of a patient's row.
		if len(row.cells) > 1 || isValue(string(row.cells[0])) || !bytes.ContainsAny(bytes.TrimRight(row.cells[0], " "), " :*-=") {
			break
		}
		s.roles[row.index] = roleRemark
		last = last[:len(last)-1]
	}
	return last
}

func (s *sheet) count(of role) (rows int) {
	for _, r := range s.roles {
		if r == of {
			rows++
		}
	}
	return rows
}

// roleAt returns the role of the row that begins on a line. It returns roleNames for a line above the rows, and roleBlank below them.
func (s *sheet) roleAt(line int) role {
	index, found := slices.BinarySearch(s.lines, int32(line))
	switch {
	case line < s.body.line:
		return roleNames
	case !found:
		return roleBlank
	}
	return s.roles[index]
}

// endsInRow reports whether a text ends with a patient's row that has no line end.
func (s *sheet) endsInRow() bool {
	return s.grid == nil && len(s.roles) > 0 && s.roles[len(s.roles)-1].isPatient() && !bytes.HasSuffix(s.text, []byte("\n"))
}
