package table

import (
	"bytes"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/xuri/excelize/v2"
)

// markup reads the XML of a sheet for what excelize does not report: whether it is well-formed to its end, which cells are numbers,
// which formulas have no result, and which rows are hidden or merged.
type markup struct {
	book    *workbookPackage
	grid    *grid
	strings int // shared by the workbook's cells
	size    int // of the grid so far, in cells

	at      cellPlace // of the current cell
	kind    string    // its attribute t
	style   int
	formula bool
	value   []byte // nil without an element v
	inValue bool

	zeros    []cellPlace  // formulas whose result is 0
	computed map[int]bool // columns in which a formula has another result
}

// errMisplacedCell is for a row or a cell that is out of order or malformed. inspect replaces it by an error that names the row.
var errMisplacedCell = errors.New("misplaced cell")

// inspect reads the markup of a sheet into a grid without texts. With a limit above 0 it stops after that many rows.
func (p *workbookPackage) inspect(sheet string, sharedStrings, limit int) (*grid, error) {
	r, err := p.open(p.sheets[sheet])
	if err != nil {
		return nil, err
	}
	defer r.Close()

	g := &grid{corrections: map[int][]correction{}, former: map[int]map[int][]byte{}}
	m := &markup{book: p, grid: g, strings: sharedStrings, computed: map[int]bool{}}
	decoder := newDecoder(r)
	begun := false
	for step := 0; limit == 0 || m.at.line <= limit; step++ {
		if err := p.options.interruption(step); err != nil {
			return nil, err
		}

		token, err := decoder.Token()
		if errors.Is(err, io.EOF) && begun {
			break
		}

		switch t := token.(type) {
		case xml.StartElement:
			begun = true
			err = m.start(t)
		case xml.CharData:
			if m.inValue {
				m.value = append(m.value, t...)
			}
		case xml.EndElement:
			m.inValue = false
			if t.Name.Local == "c" {
				err = m.endCell()
			}
		}

		// Each cell may become a value of 8 bytes. Empty cells count too, since a small file can place cells far apart.
		if m.size > MostBytes/8 {
			return nil, fmt.Errorf("sheet %s: %w", tomlText(sheet), errTooLarge(0))
		}
		if err != nil { // whose text may quote a cell
			return nil, damagedWorkbook("sheet %s cannot be read from row %d on", tomlText(sheet), max(m.at.line, 1))
		}
	}

	// Libraries that cannot compute formulas store 0 and ask Excel to recalculate. A column of nothing but such zeros has no results.
	for _, place := range m.zeros {
		if p.recalculates && !m.computed[place.column] {
			m.grid.uncomputed = append(m.grid.uncomputed, place)
		}
	}
	return m.grid, nil
}

func attribute(e xml.StartElement, name string) string {
	for _, a := range e.Attr {
		if a.Name.Local == name {
			return a.Value
		}
	}
	return ""
}

// start handles an opening tag. In SpreadsheetML, <c> is a cell, <f> its formula, <v> its value, and <is> an inline string.
func (m *markup) start(e xml.StartElement) error {
	switch e.Name.Local {
	case "row":
		if !strings.HasSuffix(e.Name.Space, "spreadsheetDrawing") { // the anchor of a control has a row too
			return m.startRow(e)
		}
	case "c":
		return m.startCell(e)
	case "f":
		m.formula = true
	case "v":
		m.value = make([]byte, 0, 24)
		m.inValue = true
	case "is":
		m.formula = false // the text stands in the cell
	case "autoFilter", "tablePart":
		m.grid.filtered = true
	case "mergeCell":
		first, last, _ := strings.Cut(attribute(e, "ref"), ":")
		if from, to := placeOf(first), placeOf(last); from.line > 0 && to.line >= from.line && to.column >= from.column {
			m.grid.merged = append(m.grid.merged, cellRange{from, to})
		}
	}
	return nil
}

// placeOf returns the place of a cell such as B7, or the zero value.
func placeOf(name string) cellPlace {
	column, line, err := excelize.CellNameToCoordinates(name)
	if err != nil {
		return cellPlace{}
	}
	return cellPlace{line, column - 1}
}

func (m *markup) startRow(e xml.StartElement) error {
	line := m.at.line + 1
	if r := attribute(e, "r"); r != "" {
		line, _ = strconv.Atoi(r)
	}
	if line <= m.at.line || line > excelize.TotalRows {
		return errMisplacedCell
	}

	m.at = cellPlace{line, -1}
	m.grid.rows = append(m.grid.rows, make([]gridRow, line-len(m.grid.rows))...)
	m.grid.rows[line-1].hidden = isTrue(attribute(e, "hidden"))
	return nil
}

func (m *markup) startCell(e xml.StartElement) error {
	place := cellPlace{m.at.line, m.at.column + 1}
	if r := attribute(e, "r"); r != "" {
		place = placeOf(r)
	}
	if place.line == 0 || m.at.line == 0 || place.column <= m.at.column || place.column >= excelize.MaxColumns {
		return errMisplacedCell
	}
	style := attribute(e, "s")
	if !allDigits(style) {
		return errMisplacedCell
	}

	m.size += place.column - m.at.column
	m.at.column = place.column
	m.kind = attribute(e, "t")
	m.style, _ = strconv.Atoi(style) // 0 without one
	m.formula = false
	m.value = nil
	return nil
}

// endCell notes whether a formula has a result, whether the cell is a number, and whether its text needs a correction. Its kind is s for
// a shared string, str for a formula's text, d for an ISO date, and n or none for a number.
func (m *markup) endCell() error {
	value := bytes.TrimSpace(m.value)
	switch {
	case !m.formula:
	// An empty value is a result only if the formula returns a text, as ="" does.
	case m.value == nil || len(value) == 0 && m.kind != "str":
		m.grid.uncomputed = append(m.grid.uncomputed, m.at)
	case string(value) == "0":
		m.zeros = append(m.zeros, m.at)
	default:
		m.computed[m.at.column] = true
	}

	switch {
	case len(value) == 0:
	case m.kind == "s":
		if index, err := strconv.Atoi(string(value)); err != nil || index < 0 || index >= m.strings {
			return errors.New("no such shared string")
		}
	case m.kind == "" || m.kind == "n":
		row := &m.grid.rows[m.at.line-1]
		row.stored = append(append(row.stored, make([]bool, m.at.column-len(row.stored))...), true)
	}

	if text := m.book.correctText(m.kind, m.style, value); text != "" {
		m.grid.corrections[m.at.line] = append(m.grid.corrections[m.at.line], correction{m.at.column, text})
	}
	return nil
}

// countStrings verifies the XML of the texts that cells share, and counts them.
func (p *workbookPackage) countStrings() (int, error) {
	if p.strings == "" {
		return 0, nil
	}
	var table struct {
		Items []struct{} `xml:"si"`
	}
	err := p.decode(p.strings, &table)
	return len(table.Items), err
}
