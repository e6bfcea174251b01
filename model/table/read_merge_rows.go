package table

import (
	"math"
	"slices"
)

// emptyCell stands for an empty cell while the rows of patients are merged. table.toml may give an empty cell a meaning, which must not
// hide a value in a later row. No cell is read as an infinity.
var emptyCell = math.Inf(-1)

// beginMerge prepares the inputs for row = "merge". The function that it returns is called when they have been read, and leaves one row
// for each patient with the first value of each input that is not missing.
func (o *loader) beginMerge() (finish func()) {
	p := o.sheet.patients
	if !p.repeats() || p.which != rowMerge {
		return func() {}
	}

	empty := make([]float64, len(o.inputs))
	for i, in := range o.inputs {
		empty[i] = in.empty
		in.empty = emptyCell
	}

	return func() {
		o.mergeLines()
		for i, in := range o.inputs {
			in.values = o.firstValues(in.values, empty[i])
		}
	}
}

// mergeLines fills rowOf, and keeps the line and the identity of each patient's first row.
func (o *loader) mergeLines() {
	rowOfPatient := map[uint64]int{}
	o.rowOf = make([]int, len(o.lines))
	for visited, line := range o.lines {
		patient := o.sheet.patients.patientAt(line)
		row, known := rowOfPatient[patient]
		if !known {
			row = len(rowOfPatient)
			rowOfPatient[patient] = row
			o.lines[row] = line
			if o.patients != nil {
				o.patients[row] = o.patients[visited]
			}
		}
		o.rowOf[visited] = row
	}

	o.lines = o.lines[:len(rowOfPatient)]
	o.patients = o.patients[:min(len(o.patients), len(o.lines))]
}

// firstValues returns each patient's first value. A patient with nothing but empty cells gets empty.
func (o *loader) firstValues(values []float64, empty float64) []float64 {
	merged := slices.Repeat([]float64{emptyCell}, len(o.lines))

	for visited, x := range values {
		// A later row replaces an empty cell or a missing value, but never a value. A gap does not hide an invalid value.
		first := &merged[o.rowOf[visited]]
		if x != emptyCell && (*first == emptyCell || math.IsNaN(*first) && !IsGap(x)) {
			*first = x
		}
	}

	for row, x := range merged {
		if x == emptyCell {
			merged[row] = empty
		}
	}
	return merged
}

// tableRow returns the row of the table to which a row that the sheet visits belongs.
func (o *loader) tableRow(visited int) int {
	if o.rowOf == nil {
		return visited
	}
	return o.rowOf[visited]
}

// identifyPatients sets Subjects and Repeats.
func (o *loader) identifyPatients(t *Table) {
	p := o.sheet.patients
	if p == nil {
		return
	}

	t.Subjects = make([]uint64, 0, t.Rows)
	for index, role := range o.sheet.roles {
		row := len(t.Subjects)
		switch {
		case role != roleCounted:
		case p.keys[index] != 0:
			t.Subjects = append(t.Subjects, p.keys[index])
		case t.Patients != nil: // no identifier: the row's hash, which does not change when rows move
			t.Subjects = append(t.Subjects, t.Patients[row])
		default:
			t.Subjects = append(t.Subjects, uint64(row))
		}
	}
	// A study that a release up to 0.2.0 began goes on counting each row as a patient.
	t.Repeats = p.patients < t.Rows && o.mapping.Stored != BegunEarlier
}
