package table

import (
	"fmt"
	"slices"
	"strings"

	"consilium/internal/base/words"
)

// Account says what became of every row of a file. Rows is the sum of Used and of the rows of Others.
type Account struct {
	Rows     int         `json:"rows"`             // in the file, from its first line to its last row
	Used     int         `json:"used"`             // rows of the table
	Patients int         `json:"patients"`         // fewer than Used where several rows of a patient count
	Column   string      `json:"column,omitempty"` // that identifies patients; empty if none was found
	Others   []OtherRows `json:"others"`

	IsGuessed bool `json:"guessed,omitempty"` // neither table.toml nor a known header names Column
}

// OtherRows are the rows of a file that are left out for one reason.
type OtherRows struct {
	Why   string `json:"why"`
	Rows  int    `json:"rows"`
	Lines []int  `json:"lines"` // the first ones
}

// reasons says why rows of each role are not rows of the table.
var reasons = [...]string{
	roleMerged:    "merged into the patient's first row",
	roleDuplicate: "of a patient of whom another row counts",
	roleBlank:     "empty",
	roleNames:     "with the columns' names",
	roleUnits:     "with units",
	roleTotal:     "with totals or means",
	roleRemark:    "with a heading or remark",
	roleHidden:    "hidden",
}

// IsRoutine reports whether the account holds no surprise: every row below the names is one patient, and no column was guessed.
func (a *Account) IsRoutine() bool {
	return a.Used == a.Patients && !a.IsGuessed && !slices.ContainsFunc(a.Others, func(o OtherRows) bool { return o.Why != reasons[roleNames] })
}

// String returns the account as one sentence.
func (a *Account) String() string {
	used := words.Count(a.Patients, "patient")
	if a.Used > a.Patients {
		used = words.Count(a.Used, "row") + " of " + used
	}
	if a.Column != "" {
		used += " (by column " + OneLine(a.Column) + ")"
	} else {
		used += " (no column identifies them)"
	}

	parts := []string{used}
	for _, other := range a.Others {
		parts = append(parts, fmt.Sprintf("%s %s (%s)", words.Thousands(other.Rows), other.Why, linesText(other.Lines, other.Rows)))
	}
	return words.Count(a.Rows, "row") + " in the file: " + strings.Join(parts, ", ")
}

// rowsByRole groups the rows of the file. Empty lines at its end are not rows.
func (s *sheet) rowsByRole() (all [len(reasons)]invalidCells) {
	if s.header > 0 {
		all[roleNames].addLine(s.header)
	}

	end := len(s.roles)
	for end > 0 && s.roles[end-1] == roleEmptyLine {
		end--
	}
	for index, r := range s.roles[:end] {
		if r == roleEmptyLine {
			r = roleBlank
		}
		all[r].addLine(int(s.lines[index]))
	}
	return all
}

// reportRows accounts for the rows of the file, and notes those that were left out by a guess.
func (o *loader) reportRows() {
	s := o.sheet
	r := o.report
	byRole := s.rowsByRole()
	a := &Account{Rows: byRole[roleCounted].rows, Used: r.Rows, Patients: r.Rows, Others: []OtherRows{}}
	if p := s.patients; p != nil {
		a.Patients = p.patients
		a.Column, a.IsGuessed = p.column, p.isGuessed
	}

	var above invalidCells
	// Titles stand above the names or, in a file without names, above the first row.
	for line := 1; line < s.header || s.header == 0 && line < s.body.line; line++ {
		above.addLine(line)
	}
	add := func(why string, rows *invalidCells) {
		// roleCounted has no reason, and its rows are in a.Rows already.
		if why != "" && rows.rows > 0 {
			a.Rows += rows.rows
			a.Others = append(a.Others, OtherRows{Why: why, Rows: rows.rows, Lines: rows.lines})
		}
	}
	add("above the names", &above)
	for i := range byRole {
		add(reasons[i], &byRole[i])
	}
	slices.SortStableFunc(a.Others, func(x, y OtherRows) int { return x.Lines[0] - y.Lines[0] })
	r.Account = a

	s.noteOmissions(r, &byRole)
}

// noteOmissions adds a note for each kind of row that was left out by a guess, so that a person can notice a wrong one.
func (s *sheet) noteOmissions(r *Report, byRole *[len(reasons)]invalidCells) {
	last := len(s.roles) - 1 // of the patients
	for last >= 0 && !s.roles[last].isPatient() {
		last--
	}
	// Count what stands above the last patient: empty rows there are unusual, and a remark there is a heading and no footnote.
	between := 0
	repeated := s.count(roleNames)
	headings := 0
	for _, role := range s.roles[:last+1] {
		switch role {
		case roleBlank, roleEmptyLine:
			between++
		case roleRemark:
			headings++
		}
	}

	if totals := &byRole[roleTotal]; totals.rows > 0 {
		r.add(Finding{
			Message: words.Count(totals.rows, "row") + " with totals, means or the like left out",
			Hint:    `totals = "keep" in table.toml takes such rows for patients`,
			Rows:    totals.rows,
			Lines:   totals.lines,
		})
	}
	if headings > 0 {
		r.noteRows("", &byRole[roleRemark], words.Count(byRole[roleRemark].rows, "row")+" with only a heading or remark left out")
	} else if remarks := byRole[roleRemark].rows; remarks > 0 {
		r.note("", words.Count(remarks, "line")+" below the table left out")
	}
	if repeated > 0 {
		r.note("", fmt.Sprintf("the columns' names are repeated in %s, which are left out", words.Count(repeated, "row")))
	}
	if between > 0 {
		r.note("", fmt.Sprintf("%s without any value left out, between others", words.Count(between, "row")))
	}
}
