package table

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/xuri/excelize/v2"

	"consilium/internal/base/words"
)

// Parts that excelize looks for under these names only.
const (
	stylesPart  = "xl/styles.xml"
	stringsPart = "xl/sharedStrings.xml"
)

// workbook is an open Excel workbook.
type workbook struct {
	*workbookPackage
	file          *excelize.File
	sharedStrings int
	isUncorrected bool // its cells are read as by releases up to 0.13.0
}

// openWorkbook reads a sheet of a workbook as far as the names of its columns. Dates look like 2026-05-31 and numbers have a decimal
// point, whatever Excel shows.
func openWorkbook(data []byte, m *Mapping, d *Dictionary) (s *sheet, err error) {
	defer func() {
		if recover() != nil { // in excelize; the value may quote a cell
			s = nil
			err = errUnreadableWorkbook
		}
	}()

	book, err := loadWorkbook(data)
	if err != nil {
		return nil, err
	}
	defer book.file.Close()
	book.options = m.Options
	book.isUncorrected = m.Options.Rules.Lack(Corrections) || m.Stored == BegunEarlier

	name, findings, err := book.chooseSheet(m, d)
	if err != nil {
		return nil, err
	}
	g, err := book.read(name, 0)
	if err != nil {
		return nil, err
	}
	g.exactTexts = m.Stored == BegunEarlier

	s = g.sheet()
	s.encoding = "Excel workbook, sheet " + OneLine(name)
	s.findings = findings
	if err := s.readNames(m); err != nil && len(g.uncomputed) > 0 {
		return nil, fmt.Errorf("%w; its formulas were never computed: %s", err, computeFormulas)
	} else if err != nil {
		return nil, err
	}

	if m.Merged == fillCells {
		return s, s.fillMerged()
	}
	return s, nil
}

var errUnreadableWorkbook = errors.New("the Excel workbook cannot be read: open it in Excel, and save it again or as CSV")

func (g *grid) sheet() *sheet { return &sheet{grid: g, separator: ',', body: position{line: 1}} }

func loadWorkbook(data []byte) (*workbook, error) {
	p, err := openPackage(data)
	if err != nil {
		return nil, err
	}
	book := &workbook{workbookPackage: p}
	if book.sharedStrings, err = p.countStrings(); err != nil {
		return nil, err
	}

	styles, err := p.plainStyles()
	if err != nil {
		return nil, err
	}

	book.file, err = excelize.OpenReader(bytes.NewReader(data), excelize.Options{UnzipSizeLimit: MostBytes, UnzipXMLSizeLimit: MostBytes})
	if err != nil {
		return nil, errUnreadableWorkbook
	}

	// excelize formats each cell by its style. With the plain styles, dates come out in ISO form and numbers unrounded.
	book.file.Pkg.Store(stylesPart, styles)
	book.file.Styles = nil // so that it reads them again

	// Copy shared strings with an unusual name to where excelize looks for them.
	if p.strings != "" && p.strings != stringsPart {
		r, err := p.open(p.strings)
		if err != nil {
			return nil, err
		}
		defer r.Close()
		text, err := io.ReadAll(r)
		if err != nil {
			return nil, errUnreadableWorkbook
		}
		book.file.Pkg.Store(stringsPart, text)
	}
	return book, nil
}

// read returns the cells of a sheet. With a limit above 0 it reads only that many rows.
func (b *workbook) read(sheet string, limit int) (*grid, error) {
	g, err := b.inspect(sheet, b.sharedStrings, limit)
	if err != nil {
		return nil, err
	}
	if limit > 0 {
		g.rows = g.rows[:min(len(g.rows), limit)]
	}
	if len(g.rows) == 0 { // a chart, for example
		return g, nil
	}

	rows, err := b.file.Rows(sheet)
	if err != nil {
		return nil, errUnreadableWorkbook
	}
	defer rows.Close()

	size := 0
	end := 0
	for i := range g.rows {
		if err := b.options.interruption(i); err != nil {
			return nil, err
		}

		var cells []string
		more := rows.Next()
		if more {
			cells, err = rows.Columns()
		}
		if !more || err != nil || len(cells) < len(g.rows[i].stored) {
			return nil, damagedWorkbook("sheet %s cannot be read from row %d on", tomlText(sheet), i+1)
		}

		for j, cell := range cells {
			// A date that is formatted with a time has midnight if no time was entered.
			cells[j] = strings.TrimSuffix(cell, " 00:00:00")
			size += len(cell)
		}
		if size > MostBytes {
			return nil, errTooLarge(0)
		}
		if !b.isUncorrected {
			g.correct(i+1, cells)
		}
		g.rows[i].set(cells)
		if len(cells) > 0 {
			g.width = max(g.width, len(cells))
			end = i + 1
		}
	}

	g.rows = g.rows[:end]
	g.corrections = nil
	return g, nil
}

// preview describes a visible sheet by its first rows.
type preview struct {
	name    string
	cells   int             // with a value, in rows that have several
	columns map[string]bool // names, in lower case; nil unless it has a table with rows
}

func (b *workbook) previews() (all []preview, err error) {
	for _, name := range b.file.GetSheetList() {
		if visible, err := b.file.GetSheetVisible(name); err == nil && !visible || b.sheets[name] == "" {
			continue
		}
		g, err := b.read(name, sampled)
		if err != nil {
			return nil, err
		}
		if len(g.rows) == 0 {
			continue
		}

		p := preview{name: name}
		s := g.sheet()
		s.sample(s.body, sampled, func(cells [][]byte) {
			if filled := countFilled(cells); filled > 1 {
				p.cells += filled
			}
		})
		if s.readNames(&Mapping{}) == nil && s.start.at < len(g.rows) {
			p.columns = map[string]bool{}
			for _, column := range s.names {
				p.columns[strings.ToLower(column)] = true
			}
			delete(p.columns, "")
		}
		all = append(all, p)
	}
	return all, nil
}

// has counts the names that are columns of the sheet.
func (p preview) has(names map[string]bool) (count int) {
	for name := range names {
		if p.columns[name] {
			count++
		}
	}
	return count
}

// chooseSheet returns the sheet that the mapping names. Otherwise it takes the first that looks like a table, unless another one has
// more of the columns that the dictionary needs.
func (b *workbook) chooseSheet(m *Mapping, d *Dictionary) (string, []Finding, error) {
	names := b.file.GetSheetList()
	if m.Sheet != "" {
		at := slices.IndexFunc(names, func(name string) bool { return strings.EqualFold(name, m.Sheet) })
		if at < 0 {
			return "", nil, fmt.Errorf("sheet = %q: the workbook has no such sheet%s", m.Sheet, didYouMean(m.Sheet, names))
		}
		return names[at], nil, nil
	}

	if len(names) == 0 {
		return "", nil, errors.New("the Excel workbook has no sheet")
	}
	if len(names) == 1 {
		return names[0], nil, nil
	}

	all, err := b.previews()
	if err != nil || len(all) == 0 {
		return names[0], nil, err
	}

	// likely is the first sheet that is at least half as full as the fullest, and best the one with the most expected columns.
	most := slices.MaxFunc(all, func(a, b preview) int { return a.cells - b.cells }).cells
	likely := all[slices.IndexFunc(all, func(p preview) bool { return 2*p.cells >= most })]
	wanted := expectedColumns(m, d)
	best := slices.MaxFunc(all, func(a, b preview) int { return a.has(wanted) - b.has(wanted) })

	// Tables that were stored earlier keep their sheet as long as it has any of the columns.
	if best.has(wanted) <= likely.has(wanted) || m.Stored.isEarlier() && likely.has(wanted) > 0 {
		return likely.name, otherSheets(m, likely, all, nil), nil
	}
	chosen := Finding{
		Decide:  m.Stored == Snapshot, // snapshots are compared without a dictionary
		Message: fmt.Sprintf("sheet %s is read, since it has the dictionary's columns", tomlText(best.name)),
		Hint:    "sheet = " + tomlText(best.name),

		proposed: proposal{sheet: best.name},
	}
	findings := otherSheets(m, best, all, []Finding{chosen})
	// A last finding that needs a decision says that other sheets have the same columns, and may hold further patients. A draft would
	// adopt the proposed sheet and so hide that question.
	if findings[len(findings)-1].Decide && len(findings) > 1 { // a draft must not answer that question
		findings[0].proposed = proposal{}
	}
	return best.name, findings, nil
}

// expectedColumns returns the names, in lower case, under which a table would have the dictionary's variables. d may be nil.
func expectedColumns(m *Mapping, d *Dictionary) map[string]bool {
	names := map[string]bool{}
	if d == nil {
		return names
	}

	m = m.KeyedBy(d)
	for _, v := range d.Variables {
		column, mapped := m.Column[v.Name]
		if !mapped {
			column = v.Name
		}
		names[strings.ToLower(column)] = true
	}
	return names
}

// otherSheets appends findings about the sheets that are not read. Those with the same columns may hold further patients.
func otherSheets(m *Mapping, chosen preview, all []preview, findings []Finding) []Finding {
	var same, other []string
	for _, p := range all {
		switch common := p.has(chosen.columns); {
		case p.name == chosen.name:
		case common > 0 && 4*common >= 3*min(len(p.columns), len(chosen.columns)): // three quarters of the narrower sheet's columns
			same = append(same, p.name)
		default:
			other = append(other, p.name)
		}
	}

	list := func(names []string) string {
		return words.Plural(len(names), "sheet") + " " + words.And(tomlTexts(names))
	}
	if other != nil {
		findings = append(findings, Finding{Message: list(other) + " left out"})
	}
	if same != nil {
		findings = append(findings, Finding{
			Decide:  m.asksAboutWorkbook(),
			Message: fmt.Sprintf("only sheet %s is read, and %s with the same columns left out", tomlText(chosen.name), list(same)),
			Hint:    fmt.Sprintf("sheet = %s if that one alone counts; otherwise copy all patients into one sheet", tomlText(chosen.name)),
		})
	}
	return findings
}
