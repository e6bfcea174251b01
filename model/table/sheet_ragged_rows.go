package table

import (
	"fmt"
	"strings"

	"consilium/internal/base/words"
)

// raggedRows collects the rows with more or fewer cells than there are columns. Some programs leave out the empty cells at the end
// of a line, but two short lines can also be one row that a line end within a cell has broken.
type raggedRows struct {
	columns int
	odd     invalidCells // rows that need a decision: too long, broken in two, or a single cell
	short   invalidCells // rows that merely lack their last cells
	beside  invalidCells // rows of a workbook with values to the right of the names

	last  int // the last row of unusual length
	cells int // its cells if it is short, and otherwise 0
}

// add notes a row of unusual length.
func (l *raggedRows) add(row, line, cells int) {
	// A line end within a cell splits that cell, so two consecutive short rows have one cell more than there are columns.
	broken := l.cells > 0 && l.last == row-1 && l.cells+cells == l.columns+1
	if cells > l.columns || broken || cells == 1 && l.columns > 2 {
		l.odd.add(fmt.Sprint(cells), line)
	} else {
		l.short.add("", line)
	}
	l.last = row
	l.cells = cells
	if cells > l.columns {
		l.cells = 0
	}
}

// addOfWorkbook notes a row of a workbook, which cannot be broken: it ends with its last value.
func (l *raggedRows) addOfWorkbook(_, line, cells int) {
	if cells > l.columns {
		l.beside.addLine(line)
	}
}

// report reports the rows of unusual length.
func (l *raggedRows) report(r *Report, s *sheet) {
	if l.beside.rows > 0 {
		r.noteRows("", &l.beside, "cells to the right of the named columns are left out in "+words.Count(l.beside.rows, "row"))
	}
	// A short last row without a line end is what a truncated copy looks like.
	if l.cells > 0 && l.last == s.rows-1 && s.endsInRow() {
		r.decide("", "the table ends within a row: is the file complete?")
	}
	if l.short.rows > 0 {
		r.noteRows("", &l.short, fmt.Sprintf("%s without the last cells, which are taken as empty", words.Count(l.short.rows, "row")))
	}
	if l.odd.rows == 0 {
		return
	}

	var counts []string
	for _, one := range l.odd.texts {
		counts = append(counts, one.text)
	}
	r.add(Finding{
		Decide:  true,
		Rows:    l.odd.rows,
		Lines:   l.odd.lines,
		Message: fmt.Sprintf("%s instead of %d cells in %s", strings.Join(counts, " or "), l.columns, words.Count(l.odd.rows, "row")),
		Hint:    "a cell that contains the separator or a line break must be quoted",
	})
}
