package tables

import (
	"slices"

	"consilium/model/table"
)

// This file matches the patients of two tables of a hospital, and counts those who differ.
//
// Tables grow daily. A caller who asks the same question before and after a patient was added can work out that patient's values.
// Studies read each table whole, and people are warned when few patients differ. A patient keeps the same number when values
// change.

// fewChanges is the smallest number of patients that may differ between two tables, unless none differ. It is a custom, not a proof.
const fewChanges = 10

// numberedRows is a snapshot: a table as studies have read it.
type numberedRows struct {
	Lines *table.Lines
	// Known maps the hash of a row (table.Line.Patient) to the patient's number, for patients whose row has changed since they first
	// appeared. The number of any other patient is the hash of the row. Secret draws, such as that of the test patients, depend on this
	// number, and so survive a corrected value.
	Known map[uint64]uint64
}

// Changes counts patients who differ between a snapshot and the table as it is now.
type Changes struct {
	All     int  // new, changed or gone
	Columns bool // the table has other columns
	Another bool // it is another table: most patients of the smaller one are not in the other
}

// Few reports whether a caller with answers over both tables could work out values of the patients who differ.
func (c Changes) Few() bool { return c.All > 0 && c.All < fewChanges && !c.Columns }

// matchPatients compares the present table with the last snapshot. It returns the [numberedRows.Known] of the next snapshot, and what has changed.
func matchPatients(last numberedRows, now *table.Lines) (known map[uint64]uint64, c Changes) {
	c.Columns = !slices.Equal(last.Lines.Names, now.Names)
	known = map[uint64]uint64{}
	stayed := 0
	for _, change := range compare(last.Lines, now) {
		if change.differs {
			c.All++
		}
		if change.before < 0 || change.now < 0 {
			continue
		}
		stayed++
		row := now.Rows[change.now].Patient
		patient := last.patient(last.Lines.Rows[change.before])
		if row != patient {
			known[row] = patient
		}
	}
	c.Another = 2*stayed < min(len(last.Lines.Rows), len(now.Rows))
	return known, c
}

// patient returns the number that a row's patient has in a snapshot.
func (c numberedRows) patient(line table.Line) uint64 {
	if known, ok := c.Known[line.Patient]; ok {
		return known
	}
	return line.Patient
}
