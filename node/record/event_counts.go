package record

import "consilium/internal/base/words"

// Counts has the patients behind the rows that an approval or the start of a study records. Lines of releases up to 0.11.0 have none,
// and their rows_used includes rows that a study's questions left out.
type Counts struct {
	Patients int  `json:"patients"`          // in the table
	Used     int  `json:"used,omitempty"`    // by the study
	Program  bool `json:"program,omitempty"` // they were given to a program, which may have left some out

	Approved *Size `json:"approved,omitempty"` // the table that the approver saw, if the study reads another
}

// Describe returns a text such as "68 of 80 patients", given the rows that the study uses and those of the table.
func (c *Counts) Describe(used, rows int) string {
	switch {
	case used == rows:
		return "all " + Size{rows, c.Patients}.String()
	case c.Patients < rows:
		return words.SomeRowsOf(used, c.Used, rows, c.Patients)
	}
	return words.Thousands(used) + " of " + words.Count(rows, "patient")
}

// DescribeChange returns sentences, each after a space, if the table of so many rows is not the approved one. Otherwise it returns "".
func (c *Counts) DescribeChange(rows int) string {
	if c.Approved == nil {
		return ""
	}
	return " The table changed after the approver had seen it. The approved table had " + c.Approved.String() + ", and the new one has " +
		Size{rows, c.Patients}.String() + "."
}

// Size is that of a table, in which a patient may have several rows.
type Size struct {
	Rows     int `json:"rows"`
	Patients int `json:"patients"`
}

func (s Size) String() string {
	if s.Patients < s.Rows {
		return words.RowsOf(s.Rows, s.Patients)
	}
	return words.Count(s.Rows, "patient")
}
