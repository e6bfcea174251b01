package table

import (
	"context"
	"errors"
	"io"
	"runtime"
	"slices"
	"sync"

	"consilium/model/table/internal/folder"
)

// position is the place of a row in a file.
type position struct {
	at   int // offset in a text, or index of a workbook's row
	line int // as an editor or Excel shows it, from 1
}

// rowReader reads the rows of a delimited text or of a workbook as cells.
type rowReader interface {
	// next advances to the next row and returns the line on which it begins, or io.EOF.
	next() (line int, err error)
	// row returns the cells of the current row. The next call of next reuses the slice, but not the cells' bytes.
	row() [][]byte
	// position returns the place of the row that next would read.
	position() position
}

// sheet is a file as rows of cells, with the names of its columns and the role of each row.
type sheet struct {
	text      []byte // of a delimited file, in UTF-8
	grid      *grid  // of a workbook; nil for text
	separator byte
	encoding  string
	damaged   int // characters that could not be decoded

	names    []string         // of the columns; "" where a column has none
	columns  map[string][]int // by name
	rowNames bool             // the first column has no name, and holds the names of the rows
	header   int              // line of the names; 0 if the file has none
	body     position         // of the first row below the names
	start    position         // of the first row below any units

	roles    []role  // of the rows from body on
	lines    []int32 // of the same rows
	rows     int     // that eachPatientRow visits
	patients *patientIndex
	sharers  *patientIndex // counts the patients who share a text; it differs from patients only in a listing
	findings []Finding     // about the file as a whole

	declined *patientIndex // the guess that a snapshot does without: see [Options.PredatesGuess]

	classes  []*class        // of a listing
	doubtful map[string]bool // folded names of those classes that could be patients
	listing  *folder.Listing // nil unless a folder has just been listed
	ctx      context.Context // of the call that loaded the file, which ends the search for its images; nil for [Read]

	interruption func(step int) error // see [Options.interruption]; may be nil

	visited    func(cells [][]byte) // called with every row that eachPatientRow visits, unless nil
	formats    map[int]*cellFormats // results of the first reading, by column
	allFormats *cellFormats         // see formatsOfAll
	ragged     *raggedRows          // found in the first reading
}

// newSheet finds out how a file is written and which of its rows are patients, as far as the mapping does not say so.
func newSheet(data []byte, m *Mapping) (*sheet, error) { return newSheetFor(data, m, nil) }

// newSheetFor is newSheet with a dictionary, which may be nil, to choose among a workbook's sheets and to find the patients' column.
func newSheetFor(data []byte, m *Mapping, d *Dictionary) (*sheet, error) {
	// forListing drops the file's name and the layout, which the classes below need.
	given := m
	m = m.forListing()
	data, err := unpack(data, m)
	if err != nil {
		return nil, err
	}

	var s *sheet
	if isWorkbook(data) {
		s, err = openWorkbook(data, m, d)
	} else {
		s, err = openDelimited(data, m)
	}
	if err != nil {
		return nil, err
	}

	s.interruption = given.Options.interruption
	err = s.classifyRows(m, d)
	s.sharers = s.patients
	if err == nil && given.IsListing() {
		err = s.findClasses(given)
	}
	return s, err
}

func (s *sheet) context() context.Context {
	if s.ctx == nil {
		return context.Background()
	}
	return s.ctx
}

func (s *sheet) readFrom(p position) rowReader {
	if s.grid != nil {
		return &gridReader{grid: s.grid, at: p.at}
	}
	return &scanner{data: s.text, separator: s.separator, at: p.at, line: p.line}
}

func (s *sheet) note(message string) { s.findings = append(s.findings, Finding{Message: message}) }

// walk visits all rows below the names with their index into roles.
func (s *sheet) walk(visit func(index, line int, cells [][]byte)) error {
	reader := s.readFrom(s.body)
	for index := 0; ; index++ {
		line, err := reader.next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil && s.interruption != nil {
			err = s.interruption(index)
		}
		if err != nil {
			return err
		}
		visit(index, line, reader.row())
	}
}

// eachPatientRow visits the rows that count, with a cell for every name, and returns their number. It calls ragged, unless that is nil, for
// a patient's row with fewer cells than names, or with values beyond them.
func (s *sheet) eachPatientRow(visit func(line int, cells [][]byte), ragged func(row, line, cells int)) (rows int, err error) {
	var padded [][]byte
	err = s.walk(func(index, line int, cells [][]byte) {
		role := s.roles[index]
		if !role.isPatient() {
			return
		}

		if ragged != nil && (len(cells) < len(s.names) || !isBlank(cells[len(s.names):])) {
			ragged(rows, line, len(cells))
		}
		if role == roleDuplicate {
			return
		}

		if len(cells) < len(s.names) {
			padded = pad(append(padded[:0], cells...), len(s.names))
			cells = padded
		}
		if s.visited != nil {
			s.visited(s.formerCells(line, cells))
		}
		visit(line, cells)
		rows++
	})
	return rows, err
}

// pad appends empty cells until there are n.
func pad(cells [][]byte, n int) [][]byte {
	for len(cells) < n {
		cells = append(cells, nil)
	}
	return cells
}

// rowsPerBatch is the number of rows that byColumn holds in memory.
const rowsPerBatch = 512

// byColumn visits the cells of some columns, a batch of rows at a time and column by column, which is quicker than row by row and
// gives each processor its own columns. lines has the line of each cell; the first cell belongs to row.
func (s *sheet) byColumn(columns []int, visit func(i, row int, lines []int, cells [][]byte), ragged func(row, line, cells int)) error {
	lines := make([]int, 0, rowsPerBatch)
	held := make([][][]byte, len(columns))
	for i := range held {
		held[i] = make([][]byte, min(rowsPerBatch, s.rows))
	}

	first := 0
	workers := min(runtime.GOMAXPROCS(0), len(columns))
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
		first += len(lines)
		lines = lines[:0]
	}

	_, err := s.eachPatientRow(func(line int, cells [][]byte) {
		for i, at := range columns {
			held[i][len(lines)] = cells[at]
		}
		if lines = append(lines, line); len(lines) == rowsPerBatch {
			flush()
		}
	}, ragged)
	flush()
	return err
}

// scanFormats is the first reading of some columns. It also finds the rows of a text that have the wrong number of cells.
func (s *sheet) scanFormats(columns []int, visit func(i int, lines []int, cells [][]byte)) error {
	s.ragged = &raggedRows{columns: len(s.names)}
	if s.formats == nil {
		s.formats = map[int]*cellFormats{}
	}

	ragged := s.ragged.add
	if s.grid != nil {
		ragged = s.ragged.addOfWorkbook
	}
	return s.byColumn(columns, func(i, _ int, lines []int, cells [][]byte) { visit(i, lines, cells) }, ragged)
}

// isStored reports whether a cell is one that a workbook stores as a number. Such a cell has a decimal point, whatever the texts
// around it have.
func (s *sheet) isStored(line, column int) bool {
	return s.grid != nil && s.grid.isStored(line, column)
}

func isBlank(cells [][]byte) bool {
	return !slices.ContainsFunc(cells, func(cell []byte) bool { return len(trim(cell)) > 0 })
}

// find returns the first column of that name, and how many columns have it.
func (s *sheet) find(name string) (at, count int) {
	if all := s.columns[name]; len(all) > 0 {
		return all[0], len(all)
	}
	return -1, 0
}
