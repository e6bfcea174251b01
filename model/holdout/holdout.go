// Package holdout draws the patients whom a hospital holds back for testing its networks.
//
// Without an identifier, a patient is recognised by the cells of the row, so equal rows fall on the same side. In a table of a few
// categories, whole cells are then missing from the training. The option split = "rows" of nnet draws each repetition of a row by itself.
package holdout

import (
	"encoding/binary"
	"slices"

	"consilium/model/analysis"
	"consilium/model/disclosure"
	"consilium/model/nnetcall"
	"consilium/model/table"
)

// Option asks that the repetitions of a row are drawn separately.
var Option = nnetcall.SplitRows

// IsAskedBy reports whether a call has [Option].
func IsAskedBy(call nnetcall.Call) bool { return call.Option(Option.Name) == "rows" }

// minChanges is the least number of a network's rows that [Option] must move to the other side, if it is to apply. With fewer, the
// sums of two studies with and without it would differ by a few patients.
const minChanges = 20

// Draw marks the rows of test patients. All networks of a study have the same ones, so [Option] applies only if each has it.
func Draw(rows *table.Table, secrets disclosure.Secrets, questions analysis.Together) []bool {
	patients := rows.Patients
	if rows.Repeats { // all rows of a patient are on one side
		patients = rows.Subjects
	}
	together := drawEach(rows.Rows, patients, secrets)

	lacksOption := func(call nnetcall.Call) bool { return !IsAskedBy(call) }
	if rows.Subjects != nil || slices.ContainsFunc(nnetcall.All(questions), lacksOption) {
		return together
	}

	apart := drawEach(rows.Rows, Numbers(rows), secrets)
	for _, used := range UsedRows(rows, questions) {
		changes := 0
		for _, row := range used {
			if apart[row] != together[row] {
				changes++
			}
		}
		if used != nil && changes < minChanges {
			return together
		}
	}
	return apart
}

func drawEach(rows int, patients []uint64, secrets disclosure.Secrets) []bool {
	marks := make([]bool, rows)
	for row, patient := range patients {
		marks[row] = secrets.HeldBack(patient)
	}
	return marks
}

// Numbers returns the table's Patients, with a number of its own for each repetition of a row if no column identifies patients. The
// first occurrence keeps its number. Equal rows are interchangeable, so the set of numbers does not depend on the rows' order.
func Numbers(rows *table.Table) []uint64 {
	if rows.Subjects != nil {
		return rows.Patients
	}

	numbers := slices.Clone(rows.Patients)
	seen := make(map[uint64]uint64, len(numbers))
	for row, patient := range rows.Patients {
		if earlier := seen[patient]; earlier > 0 {
			numbers[row] = Repetition(patient, earlier)
		}
		seen[patient]++
	}
	return numbers
}

// Repetition returns the number of a row that n equal rows precede. Homes store these numbers, so they never change.
func Repetition(patient, n uint64) uint64 {
	return disclosure.Patient([][]byte{binary.BigEndian.AppendUint64(nil, patient), binary.BigEndian.AppendUint64(nil, n)})
}

// Side returns the condition under which a home stores a network's training or test patients.
func Side(isTest bool) string {
	if isTest {
		return "patients are held back for testing"
	}
	return "patients are used for training"
}

// IsSide reports whether a condition is one of [Side].
func IsSide(condition string) bool { return condition == Side(false) || condition == Side(true) }

// UsedRows returns the indices of the rows that each question uses, or nil for one that is no network or uses none.
func UsedRows(rows *table.Table, questions analysis.Together) [][]uint64 {
	indexed := Indexed(rows)
	all := make([][]uint64, len(questions))
	for i := range questions {
		if q := questions[i : i+1]; q.Weights() > 0 && !q.Absent() {
			all[i] = q.Used(indexed)[0][0].Patients
		}
	}
	return all
}

// Indexed returns a table whose Patients are the indices of its rows, by which a selection can be traced back.
func Indexed(rows *table.Table) *table.Table {
	indexed := *rows
	indexed.Patients = make([]uint64, rows.Rows)
	for row := range indexed.Patients {
		indexed.Patients[row] = uint64(row)
	}
	return &indexed
}
