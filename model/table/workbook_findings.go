package table

import (
	"fmt"
	"slices"

	"github.com/xuri/excelize/v2"

	"consilium/internal/base/words"
)

// Values of totals, hidden and merged in table.toml.
const (
	keepRows  = "keep"
	skipRows  = "skip"
	fillCells = "fill"
	keepCells = "keep"
)

const computeFormulas = "open the workbook in Excel or LibreOffice, and save it"

// maxFilled limits the cells that merged cells cover.
const maxFilled = 10_000_000

// asksAboutWorkbook reports whether a doubt about a workbook needs a decision. Otherwise it is a note.
func (m *Mapping) asksAboutWorkbook() bool { return !m.Lenient && !m.Stored.isEarlier() }

// clip limits a merged range to the rows and the named columns. It reports false for a range in the head of the table, or one
// without a value.
func (s *sheet) clip(r cellRange) (cellRange, bool) {
	r.last = cellPlace{min(r.last.line, len(s.grid.rows)), min(r.last.column, len(s.names)-1)}
	inside := r.first.line >= s.start.line && r.first.line <= r.last.line && r.first.column <= r.last.column
	return r, inside && r.first != r.last && len(s.grid.rows[r.first.line-1].cell(r.first.column)) > 0
}

// fillMerged gives the value of each merged cell to the rows that it covers. The columns to its right stay empty, since they are
// other variables.
func (s *sheet) fillMerged() error {
	filled := map[cellPlace]cellPlace{}
	covered := 0
	for _, r := range s.grid.merged {
		r, ok := s.clip(r)
		for line := r.first.line + 1; ok && line <= r.last.line; line++ {
			if covered++; covered > maxFilled {
				return fmt.Errorf("merged cells cover more than %s cells, which is the limit: unmerge them in the workbook",
					words.Thousands(maxFilled))
			}
			filled[cellPlace{line, r.first.column}] = r.first
		}
	}

	s.grid.filled = filled
	return nil
}

// reportWorkbook reports what a person who looks at the sheet in Excel sees differently: formulas without results, hidden rows and
// merged cells.
func (o *loader) reportWorkbook() {
	if o.sheet.grid == nil {
		return
	}

	variables := map[int][]string{} // by column
	for _, t := range o.targets {
		if t.plain != nil {
			variables[t.plain.at] = append(variables[t.plain.at], t.name)
		}
		for _, name := range sortedKeys(t.inputs) {
			at := t.inputs[name].at
			variables[at] = append(variables[at], t.name)
		}
	}
	if p := o.sheet.patients; p != nil {
		// The column that identifies patients matters to every variable, so its findings are about the table, whose name is "".
		variables[p.at] = []string{""}
	}

	o.reportRoundedPatients()
	o.reportFormulas(variables)
	o.reportHidden()
	o.reportMerged(variables)
}

// uncomputedFormulas returns the rows in which formulas have no result, by column. A row that has nothing else seems empty.
func (s *sheet) uncomputedFormulas() map[int]*invalidCells {
	columns := map[int]*invalidCells{}
	if s.grid == nil {
		return columns
	}

	for _, place := range s.grid.uncomputed {
		if role := s.roleAt(place.line); role != roleCounted && role != roleMerged && role != roleBlank {
			continue
		}
		if columns[place.column] == nil {
			columns[place.column] = &invalidCells{}
		}
		columns[place.column].addLine(place.line)
	}
	return columns
}

func (o *loader) reportFormulas(variables map[int][]string) {
	columns := o.sheet.uncomputedFormulas()
	for _, at := range sortedKeys(columns) {
		rows := columns[at]
		for _, variable := range variables[at] {
			o.report.add(Finding{
				Decide:   !o.mapping.Stored.isEarlier(),
				Variable: variable,
				Message: fmt.Sprintf("column %s has formulas that were never computed in %s (%s)", tomlText(o.sheet.names[at]),
					words.Count(rows.rows, "row"), linesText(rows.lines, rows.rows)),
				Hint: computeFormulas,
			})
		}
	}
}

func (o *loader) reportHidden() {
	s := o.sheet
	var hidden invalidCells
	for index, role := range s.roles {
		if line := int(s.lines[index]); role.isPatient() && s.grid.rows[line-1].hidden {
			hidden.addLine(line)
		}
	}
	if hidden.rows == 0 {
		return
	}

	f := Finding{Message: words.Count(hidden.rows, "hidden row counts", "hidden rows count"), Rows: hidden.rows, Lines: hidden.lines}
	if o.mapping.Hidden == "" {
		f.Answers = []Answer{setting("they count", "hidden", keepRows), setting("they do not", "hidden", skipRows)}
	}
	// Whoever has set a filter may have meant to choose the patients, so a person decides.
	if o.mapping.Hidden == "" && s.grid.filtered {
		f.Decide = o.mapping.asksAboutWorkbook()
		f.Message = fmt.Sprintf("a filter hides %s, which would count", words.Count(hidden.rows, "row"))
	}
	o.report.add(f)
}

func (o *loader) reportMerged(variables map[int][]string) {
	if o.mapping.Merged != "" {
		return
	}

	s := o.sheet
	ranges := map[string][]string{}
	columns := sortedKeys(variables)
	for _, whole := range s.grid.merged {
		r, ok := s.clip(whole)
		if !ok || !s.roleAt(r.first.line).isPatient() {
			continue
		}

		// A range is reported once, with the first variable that it touches.
		if i, _ := slices.BinarySearch(columns, r.first.column); i < len(columns) && columns[i] <= r.last.column {
			variable := variables[columns[i]][0]
			ranges[variable] = append(ranges[variable], whole.String())
		}
	}

	for _, variable := range sortedKeys(ranges) {
		names := ranges[variable]
		if len(names) > maxNamedLines {
			names = append(names[:maxNamedLines:maxNamedLines], words.Thousands(len(names)-maxNamedLines)+" more")
		}
		o.report.add(Finding{
			Decide:   o.mapping.asksAboutWorkbook(),
			Variable: variable,
			Message:  fmt.Sprintf("merged cells among the patients have a value in their first cell only (%s)", words.And(names)),
			Answers:  []Answer{setting("it holds for the rows below", "merged", fillCells), setting("they are empty", "merged", keepCells)},
		})
	}
}

// String returns the range as Excel writes it: B2:B7.
func (r cellRange) String() string {
	first, _ := excelize.CoordinatesToCellName(r.first.column+1, r.first.line) // both were parsed from such names
	last, _ := excelize.CoordinatesToCellName(r.last.column+1, r.last.line)
	return first + ":" + last
}
