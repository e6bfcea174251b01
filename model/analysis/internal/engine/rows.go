package engine

import (
	"slices"

	"consilium/model/table"
)

// RowRange returns a view of the rows [from, to) of a table's columns, so that blocks of rows can be processed in parallel.
func RowRange(t *table.Table, from, to int) *table.Table {
	some := &table.Table{Dictionary: t.Dictionary, Rows: to - from, Columns: make(map[string][]float64, len(t.Columns))}
	for name, values := range t.Columns {
		some.Columns[name] = values[from:to]
	}
	return some
}

// RowsByPatient returns the rows of each patient, in the order of their first rows. Where no column identifies patients, each row is
// one.
func RowsByPatient(t *table.Table) (patients [][]int) {
	index := map[uint64]int{}
	for row := range t.Rows {
		if t.Subjects != nil {
			if known, again := index[t.Subjects[row]]; again {
				patients[known] = append(patients[known], row)
				continue
			}
			index[t.Subjects[row]] = len(patients)
		}
		patients = append(patients, []int{row})
	}
	return patients
}

// CountPatients returns the number of patients that [RowsByPatient] finds.
func CountPatients(t *table.Table) int {
	if t.Subjects == nil {
		return t.Rows
	}
	return len(slices.Compact(slices.Sorted(slices.Values(t.Subjects))))
}
