package job

import (
	"slices"

	"consilium/model/table"
)

// ownersOf returns the patient of each row of a table that has just been read, by the number that the row keeps across snapshots. It
// returns nil if every patient has one row.
func (j *Job) ownersOf(rows *table.Table) map[uint64]uint64 {
	if !rows.Repeats {
		return nil
	}

	numbers := slices.Clone(rows.Patients)
	j.Table.Cut.Renumber(numbers)

	owners := make(map[uint64]uint64, len(numbers))
	for row, number := range numbers {
		owners[number] = rows.Subjects[row]
	}
	return owners
}
